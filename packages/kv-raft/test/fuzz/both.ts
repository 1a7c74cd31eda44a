// Sends the same request to two servers and reports where their responses differ.
import { Agent, request as httpRequest } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { Asked } from '../support/exchange.js';

export type Reply = {
  readonly status: number;
  readonly index: string | undefined;
  readonly type: string | undefined;
  /** Undefined for a watch, of which only the head is read. */
  readonly body: string | undefined;
};

/** Longer than any response takes, except a watch. */
const answerMs = 30_000;

/** A single keep-alive connection to a server. */
export class Connection implements Disposable {
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  readonly #url: URL;

  constructor(url: string) {
    this.#url = new URL(url);
  }

  async send(asked: Asked): Promise<Reply> {
    const response = await this.#open(asked);
    const head = {
      status: response.statusCode ?? 0,
      index: response.headers['x-etcd-index'] as string | undefined,
      type: response.headers['content-type'],
    };
    if (isWatch(asked, response)) {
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

  #open({ method, path, headers, body }: Asked): Promise<IncomingMessage> {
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
        timeout: answerMs,
      });
      request.on('response', resolve);
      request.on('timeout', () => request.destroy(new Error(`no response within ${answerMs} ms`)));
      request.on('error', reject);
      request.end(body);
    });
  }
}

/** Returns undefined if the responses are equivalent. */
export function disagreement(asked: Asked, ours: Reply, theirs: Reply): string | undefined {
  const [left = '', right = ''] = [ours, theirs].map((reply) =>
    JSON.stringify(comparable(asked, reply)),
  );
  if (left === right) return undefined;
  const body = asked.body === undefined ? '' : ` ${asked.body.toString().slice(0, 200)}`;
  const sent = JSON.stringify(asked.headers).slice(0, 200);
  let same = 0;
  while (left[same] === right[same]) same += 1;
  const part = (text: string): string => text.slice(Math.max(0, same - 100), same + 100);
  return `${asked.method} ${asked.path} ${sent}${body}\n  ours: ${part(left)}\n  etcd: ${part(right)}`;
}

/**
 * For /v2/keys, compares everything that is deterministic. For other paths, compares at most the
 * status and content type.
 */
function comparable(asked: Asked, { status, index, type, body }: Reply): unknown {
  if (!asked.path.startsWith('/v2/keys')) {
    const isOwn = /^\/(metrics|debug|health)/.test(asked.path);
    return isOwn ? { status } : { status, type };
  }
  const masked = withoutTimes(body ?? '');
  return { status, index, type, body: masked.includes('"nodes":') ? unordered(masked) : masked };
}

/** Without `sorted`, etcd lists nodes in hash order. */
function unordered(listing: string): unknown {
  return JSON.parse(listing, (name, value: unknown) => {
    return name === 'nodes' && Array.isArray(value)
      ? value.map((node) => JSON.stringify(node)).sort()
      : value;
  });
}

function withoutTimes(body: string): string {
  return (
    body
      // In a redirect, Corral has decoded invalid UTF-8 to U+FFFD.
      .replaceAll('%EF%BF%BD', '%FF')
      .replace(/"expiration":"[^"]*"/g, '"expiration":"*"')
      .replace(/"ttl":-?\d+/g, '"ttl":"*"')
  );
}

function isWatch(asked: Asked, response: IncomingMessage): boolean {
  const mayWait = asked.method === 'GET' && asked.path.includes('wait=');
  return mayWait && response.statusCode === 200;
}
