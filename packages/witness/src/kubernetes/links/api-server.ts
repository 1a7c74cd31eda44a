// The way from the witness to a real API server. The witness has no key for a client's certificate, so it checks the
// certificate itself, and names the user in headers that the server believes of it alone.
import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { Agent, request } from 'node:https';
import type { RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import type { Certificate } from '@corral/kit';
import type { Headers } from './headers.js';

export type User = { readonly name: string; readonly groups: readonly string[] };

export type ApiServerAddress = {
  /** On 127.0.0.1. */
  readonly port: number;
  /** Has signed the certificate of the server, and `front`. PEM. */
  readonly ca: string;
  /** The server trusts it by `frontProxyFlags`. */
  readonly front: Certificate;
};

export type Sent = {
  readonly method: string;
  readonly target: string;
  readonly headers: Headers;
  /** Undefined: the request has a token, or nothing. */
  readonly user: User | undefined;
};

/** With them an API server takes the word of the witness for who asks. `caFile` holds `ca`. */
export function trustingFlags(caFile: string): Readonly<Record<string, string>> {
  return {
    'requestheader-client-ca-file': caFile,
    'requestheader-username-headers': 'X-Remote-User',
    'requestheader-group-headers': 'X-Remote-Group',
  };
}

/** Clients may not name users by themselves; and events have to be readable, so nothing is compressed. */
const keptBack = /^(x-remote-|(host|expect|content-length|accept-encoding)$)/;
/** The server ends idle connections after 90 s, and a request must not meet that. */
const idleMs = 30_000;
const somebodyElse: User = { name: 'corral', groups: ['system:masters'] };

export class ApiServer {
  readonly #port: number;
  readonly #plain: Agent;
  readonly #trusted: Agent;
  #changes = 0;

  constructor({ port, ca, front }: ApiServerAddress) {
    this.#port = port;
    const common = { ca, keepAlive: true, noDelay: true, timeout: idleMs };
    this.#plain = new Agent(common);
    this.#trusted = new Agent({ ...common, ...front });
  }

  /** Resolves with the head of the answer. */
  async send(sent: Sent, body: Buffer, signal?: AbortSignal): Promise<IncomingMessage> {
    const options = this.optionsOf(sent, { 'content-length': body.length });
    const asked = request({ ...options, ...(signal && { signal }) }).end(body);
    // The reader of the answer hears of later errors.
    asked.on('error', () => undefined);
    const [answer] = (await once(asked, 'response')) as [IncomingMessage];
    return answer;
  }

  optionsOf({ method, target, headers, user }: Sent, more: OutgoingHttpHeaders): RequestOptions {
    const passed = Object.entries(headers).filter(([name]) => !keptBack.test(name));
    const bytesOf = (words: string): string => Buffer.from(words).toString('latin1');
    const named = user && {
      'x-remote-user': bytesOf(user.name),
      'x-remote-group': user.groups.map(bytesOf),
    };
    return {
      host: '127.0.0.1',
      port: this.#port,
      agent: user === undefined ? this.#plain : this.#trusted,
      method,
      path: target,
      headers: { ...Object.fromEntries(passed), ...named, ...more },
    };
  }

  /** Changes an annotation, so that the object has another version. Throws where the server refuses that. */
  async changeObject(path: string): Promise<void> {
    this.#changes += 1;
    const metadata = { annotations: { 'corral/changed': String(this.#changes) } };
    const headers = { 'content-type': 'application/merge-patch+json', 'user-agent': 'corral' };
    const sent = { method: 'PATCH', target: path, headers, user: somebodyElse };
    const answer = await this.send(sent, Buffer.from(JSON.stringify({ metadata })));
    await text(answer);
    if (answer.statusCode !== 200) {
      throw new Error(
        `Corral could not modify the object to cause a conflict: ${answer.statusCode} ${answer.statusMessage}`,
      );
    }
  }

  close(): void {
    this.#plain.destroy();
    this.#trusted.destroy();
  }
}
