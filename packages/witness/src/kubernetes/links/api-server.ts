// The proxy's client for the real API server. The proxy lacks the private keys of client
// certificates, so it verifies them itself and passes the user name in headers. The server trusts
// these headers only from the proxy.
import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { Agent, request } from 'node:https';
import type { RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import type { Certificate } from '@corral/kit';
import type { Headers } from './headers.js';

export type User = { readonly name: string; readonly groups: readonly string[] };

export type ApiServerAddress = {
  /** The server's port on 127.0.0.1. */
  readonly port: number;
  /** The CA that signed both the server's certificate and `front`, in PEM format. */
  readonly ca: string;
  /** The proxy's client certificate, which the server trusts because of `frontProxyFlags`. */
  readonly front: Certificate;
};

export type Sent = {
  readonly method: string;
  readonly target: string;
  readonly headers: Headers;
  /** The user from the client certificate. Undefined if the request has a token or no credentials. */
  readonly user: User | undefined;
};

/** Returns the flags that make an API server trust the proxy's user headers. `caFile` must contain `ca`. */
export function trustingFlags(caFile: string): Readonly<Record<string, string>> {
  return {
    'requestheader-client-ca-file': caFile,
    'requestheader-username-headers': 'X-Remote-User',
    'requestheader-group-headers': 'X-Remote-Group',
  };
}

/**
 * Request headers that are not forwarded. Clients must not set their own user headers, and
 * responses must be uncompressed so that the proxy can read events.
 */
const keptBack = /^(x-remote-|(host|expect|content-length|accept-encoding)$)/;
/** Shorter than the server's idle timeout of 90 s, so that no request uses a connection that is being closed. */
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

  /** Sends a request, and resolves once the response headers have arrived. */
  async send(sent: Sent, body: Buffer, signal?: AbortSignal): Promise<IncomingMessage> {
    const options = this.optionsOf(sent, { 'content-length': body.length });
    const asked = request({ ...options, ...(signal && { signal }) }).end(body);
    // Errors after that point are reported to whoever reads the response.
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

  /** Changes an annotation to give the object a new resource version. Throws if the server rejects the patch. */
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
