// Rewrites the member URLs in responses from `/v2/members` and `/v2/machines`.
import type { MemberUrlRewriter } from './member-url-rewriter.js';
import type { Exchange } from './exchange.js';

type MembersResponse = { readonly members: readonly { readonly clientURLs: readonly string[] }[] };

export class V2MembersExchange implements Exchange {
  readonly rewrite: ((body: string) => string) | undefined = undefined;

  constructor(path: string, urlRewriter: MemberUrlRewriter) {
    if (urlRewriter.isDisabled) return;
    this.rewrite =
      path === '/v2/machines'
        ? (body) => rewriteMachines(body, urlRewriter)
        : (body) => rewriteMembers(body, urlRewriter);
  }

  onRequest(): undefined {
    return undefined;
  }

  onResponse(): undefined {
    return undefined;
  }
}

function rewriteMachines(body: string, urlRewriter: MemberUrlRewriter): string {
  const urls = body.split(',').map((url) => [url.trim()]);
  return urlRewriter.rewriteUrls(urls).flat().join(', ');
}

function rewriteMembers(body: string, urlRewriter: MemberUrlRewriter): string {
  const { members } = JSON.parse(body) as MembersResponse;
  const addresses = urlRewriter.rewriteUrls(members.map(({ clientURLs }) => clientURLs));
  const rewritten = members.map((member, index) => ({ ...member, clientURLs: addresses[index] }));
  return `${JSON.stringify({ members: rewritten })}\n`;
}
