// Rewrites the member URLs in responses from `/v2/members` and `/v2/machines`.
import type { Disguise } from './disguise.js';
import type { Exchange } from './exchange.js';

type Members = { readonly members: readonly { readonly clientURLs: readonly string[] }[] };

export class V2Members implements Exchange {
  readonly rewrite: ((body: string) => string) | undefined = undefined;

  constructor(path: string, disguise: Disguise) {
    if (disguise.isNone) return;
    this.rewrite =
      path === '/v2/machines'
        ? (body) => machines(body, disguise)
        : (body) => members(body, disguise);
  }

  request(): undefined {
    return undefined;
  }

  response(): undefined {
    return undefined;
  }
}

function machines(body: string, disguise: Disguise): string {
  const urls = body.split(',').map((url) => [url.trim()]);
  return disguise.addresses(urls).flat().join(', ');
}

function members(body: string, disguise: Disguise): string {
  const { members: all } = JSON.parse(body) as Members;
  const addresses = disguise.addresses(all.map(({ clientURLs }) => clientURLs));
  const changed = all.map((member, index) => ({ ...member, clientURLs: addresses[index] }));
  return `${JSON.stringify({ members: changed })}\n`;
}
