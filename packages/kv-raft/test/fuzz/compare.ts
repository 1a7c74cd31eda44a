// Sends the same request to two servers and reports where their responses differ.
import { Agent, request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { RawRequest } from '../support/api/exchange.js';

export type FuzzResponse = {
  readonly status: number;
  readonly index: string | undefined;
  readonly type: string | undefined;
  /** The response body. It is undefined for a watch, of which only the headers are read. */
  readonly body: string | undefined;
};

/** Longer than any response takes, except a watch. */
const responseTimeoutMs = 30_000;

export class Connection implements Disposable {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  readonly #url: URL;

  constructor(url: string) {
    this.#url = new URL(url);
  }

  async send(spec: RawRequest): Promise<FuzzResponse> {
    const response = await this.#open(spec);
    const head = {
      status: response.statusCode ?? 0,
      index: response.headers['x-etcd-index'] as string | undefined,
      type: response.headers['content-type'],
    };
    if (isWatch(spec, response)) {
      response.destroy();
      return { ...head, body: undefined };
    }
    const chunks: Buffer[] = [];
    for await (const chunk of response) chunks.push(chunk as Buffer);
    return { ...head, body: Buffer.concat(chunks).toString('utf8') };
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }

  #open({ method, path, headers, body }: RawRequest): Promise<IncomingMessage> {
    const { hostname, port } = this.#url;
    const length = body === undefined ? {} : { 'Content-Length': Buffer.byteLength(body) };
    return new Promise((resolve, reject) => {
      const request = httpRequest({
        host: hostname,
        port,
        method,
        path,
        agent: this.#agent,
        headers: { ...headers, ...length },
        timeout: responseTimeoutMs,
      });
      request.on('response', resolve);
      request.on('timeout', () =>
        request.destroy(new Error(`no response within ${responseTimeoutMs} ms`)),
      );
      request.on('error', reject);
      request.end(body);
    });
  }
}

/** Describes how two responses differ, or returns undefined if they are equivalent. */
export function describeDifference(
  spec: RawRequest,
  corralResponse: FuzzResponse,
  etcdResponse: FuzzResponse,
): string | undefined {
  const [corralText = '', etcdText = ''] = [corralResponse, etcdResponse].map((response) =>
    JSON.stringify(toComparable(spec, response)),
  );
  if (corralText === etcdText) return undefined;
  const body = spec.body === undefined ? '' : ` ${spec.body.toString().slice(0, 200)}`;
  const sentHeaders = JSON.stringify(spec.headers).slice(0, 200);
  let commonLength = 0;
  while (corralText[commonLength] === etcdText[commonLength]) commonLength += 1;
  const excerpt = (text: string): string =>
    text.slice(Math.max(0, commonLength - 100), commonLength + 100);
  return `${spec.method} ${spec.path} ${sentHeaders}${body}\n  ours: ${excerpt(corralText)}\n  etcd: ${excerpt(etcdText)}`;
}

/**
 * Reduces a response to the parts that are compared. For /v2/keys, that is everything
 * deterministic. For other paths, it is at most the status and content type.
 */
function toComparable(spec: RawRequest, { status, index, type, body }: FuzzResponse): unknown {
  if (!spec.path.startsWith('/v2/keys')) {
    const isServerSpecific = /^\/(metrics|debug|health)/.test(spec.path);
    return isServerSpecific ? { status } : { status, type };
  }
  const masked = maskVariableParts(body ?? '');
  return { status, index, type, body: masked.includes('"nodes":') ? sortNodes(masked) : masked };
}

/** Sorts the nodes of a listing, because etcd returns them in hash order unless `sorted` is set. */
function sortNodes(listing: string): unknown {
  return JSON.parse(listing, (name, value: unknown) => {
    return name === 'nodes' && Array.isArray(value)
      ? value.map((node) => JSON.stringify(node)).sort()
      : value;
  });
}

function maskVariableParts(body: string): string {
  return body
    // In a redirect URL, Corral has replaced the invalid byte %FF with U+FFFD, and etcd has not.
    .replaceAll('%EF%BF%BD', '%FF')
    .replace(/"expiration":"[^"]*"/g, '"expiration":"*"')
    .replace(/"ttl":-?\d+/g, '"ttl":"*"');
}

function isWatch(spec: RawRequest, response: IncomingMessage): boolean {
  const mayWait = spec.method === 'GET' && spec.path.includes('wait=');
  return mayWait && response.statusCode === 200;
}
