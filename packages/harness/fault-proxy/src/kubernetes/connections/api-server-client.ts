// The proxy's client for the real API server. It cannot present a user's client certificate, since
// it lacks the private key. So it acts as a front proxy: it verifies the certificate itself, and
// passes the user in `X-Remote-*` headers.
import { once } from 'node:events';
import type { IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { request } from 'node:https';
import type { Agent, RequestOptions } from 'node:https';
import { text } from 'node:stream/consumers';
import { createHttpsAgent } from '@corral/kit';
import type { Certificate } from '@corral/kit';
import type { Headers } from './headers.js';

export type User = { readonly name: string; readonly groups: readonly string[] };

export type ApiServerAddress = {
  /** The server's port on 127.0.0.1. */
  readonly port: number;
  /** The CA that signed both the server's certificate and `front`, in PEM format. */
  readonly ca: string;
  /** The client certificate that authenticates the proxy to the server as a front proxy. See `frontProxyFlags`. */
  readonly front: Certificate;
};

export type ForwardedRequest = {
  readonly method: string;
  readonly target: string;
  readonly headers: Headers;
  /** The user from the client certificate. Undefined if the client presented no valid certificate. */
  readonly user: User | undefined;
};

/**
 * Returns the flags that make an API server trust the fault proxy as a front proxy. `caFile` must contain the
 * certificate in `ApiServerAddress.ca`.
 */
export function frontProxyFlags(caFile: string): Readonly<Record<string, string>> {
  return {
    'requestheader-client-ca-file': caFile,
    'requestheader-username-headers': 'X-Remote-User',
    'requestheader-group-headers': 'X-Remote-Group',
  };
}

/**
 * Request headers that are not forwarded. Dropping `X-Remote-*` keeps clients from claiming another
 * identity. Dropping Accept-Encoding keeps responses uncompressed, so that the proxy can read watch
 * events.
 */
const strippedHeaderPattern = /^(x-remote-|(host|expect|content-length|accept-encoding)$)/;
/**
 * How long an idle connection to the server stays open. This is shorter than the server's idle timeout of 90 s,
 * so that no request uses a connection that the server is closing.
 */
const idleTimeoutMs = 30_000;
const conflictUser: User = { name: 'corral', groups: ['system:masters'] };

export class ApiServerClient {
  readonly #port: number;
  readonly #anonymousAgent: Agent;
  readonly #frontProxyAgent: Agent;
  #changeCount = 0;

  constructor({ port, ca, front }: ApiServerAddress) {
    this.#port = port;
    const agentOptions = { ca, keepAlive: true, timeout: idleTimeoutMs };
    this.#anonymousAgent = createHttpsAgent(agentOptions);
    this.#frontProxyAgent = createHttpsAgent({ ...agentOptions, ...front });
  }

  /** Sends a request to the API server. Resolves once the response headers have arrived. */
  async send(
    forwarded: ForwardedRequest,
    body: Buffer,
    signal?: AbortSignal,
  ): Promise<IncomingMessage> {
    const options = this.buildRequestOptions(forwarded, { 'content-length': body.length });
    const outgoing = request({ ...options, ...(signal && { signal }) }).end(body);
    // Prevent an unhandled 'error' event. Errors after the headers also surface on the response stream.
    outgoing.on('error', () => undefined);
    const [response] = (await once(outgoing, 'response')) as [IncomingMessage];
    return response;
  }

  buildRequestOptions(
    { method, target, headers, user }: ForwardedRequest,
    extraHeaders: OutgoingHttpHeaders,
  ): RequestOptions {
    const forwardedHeaders = Object.entries(headers).filter(
      ([name]) => !strippedHeaderPattern.test(name),
    );
    const toLatin1 = (value: string): string => Buffer.from(value).toString('latin1');
    const userHeaders = user && {
      'x-remote-user': toLatin1(user.name),
      'x-remote-group': user.groups.map(toLatin1),
    };
    return {
      host: '127.0.0.1',
      port: this.#port,
      agent: user === undefined ? this.#anonymousAgent : this.#frontProxyAgent,
      method,
      path: target,
      headers: { ...Object.fromEntries(forwardedHeaders), ...userHeaders, ...extraHeaders },
    };
  }

  /** Changes an annotation to give the object a new resource version. Throws if the server rejects the patch. */
  async changeObject(path: string): Promise<void> {
    this.#changeCount += 1;
    const metadata = { annotations: { 'corral/changed': String(this.#changeCount) } };
    const headers = { 'content-type': 'application/merge-patch+json', 'user-agent': 'corral' };
    const patch = { method: 'PATCH', target: path, headers, user: conflictUser };
    const response = await this.send(patch, Buffer.from(JSON.stringify({ metadata })));
    await text(response);
    if (response.statusCode !== 200) {
      throw new Error(
        `Corral could not modify the object to cause a conflict: ${response.statusCode} ${response.statusMessage}`,
      );
    }
  }

  close(): void {
    this.#anonymousAgent.destroy();
    this.#frontProxyAgent.destroy();
  }
}
