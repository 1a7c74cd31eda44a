// A transport that translates requests for the JSON gateway into gRPC calls. Clients with a
// certificate need it when auth is enabled. etcd takes the user from the certificate's common name
// only over gRPC, and the gateway rejects certificates that have a common name.
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { Readable } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import {
  httpStatusOf,
  readJson,
  rpcsByGatewayPath,
  rpcs,
  writeJson,
  writeJsonFailure,
  writeJsonResult,
  writeJsonStreamFailure,
} from '@corral/v3-protocol';
import type { Failure, Rpc } from '@corral/v3-protocol';
import { MessageSplitter, frameMessage } from '@corral/grpc/messages';
import { runAfterIo, serverIdentityOptions, systemClock, unbracketHost } from '@corral/kit';
import { HttpTransport, toTlsOptions } from '../http-transport.js';
import type {
  ConnectionOptions,
  Transport,
  HttpFailure,
  HttpRequest,
  HttpResult,
  OpenResult,
} from '../http-transport.js';

/** Keep-alive, as in the HTTP/1.1 transport, lets an idle watch notice that the member's machine is gone. */
const tcpOptions = { noDelay: true, keepAlive: true, keepAliveInitialDelay: 1_000 };

type AnyRpc = Rpc<object, object>;
type ConnectResult = ClientHttp2Session | 'no http2' | Error;

const metadataPrefix = 'grpc-metadata-';
/**
 * HTTP/2 error codes (RFC 9113, section 7). REFUSED_STREAM means that the request was not
 * processed, and CANCEL that the response is no longer needed.
 */
const [refusedStreamCode, cancelCode] = [7, 8];

export class GrpcTransport implements Transport {
  readonly #options: ConnectionOptions;
  /** The fallback for requests that are not RPCs, and for servers without HTTP/2. */
  readonly #http: HttpTransport;
  readonly #sessions = new Map<string, Promise<ConnectResult>>();
  readonly #activeCalls = new WeakMap<ClientHttp2Session, number>();

  constructor(options: ConnectionOptions) {
    this.#options = options;
    this.#http = new HttpTransport(options);
  }

  async exchange(endpoint: string, request: HttpRequest): Promise<HttpResult> {
    const rpc = findRpc(endpoint, request);
    const session = rpc && (await this.#getSession(endpoint));
    if (rpc === undefined || session === 'no http2') return this.#http.exchange(endpoint, request);
    const opened = await this.#startCall(endpoint, request, rpc, session);
    if (!opened.ok) return opened;
    const { response, done, endedBy } = opened;
    try {
      let body = '';
      for await (const chunk of response.setEncoding('utf8')) body += String(chunk);
      // Read the status last, because the status of a unary call is known only after its body has been read.
      const { statusCode = 0, headers } = response;
      return { ok: true, answer: { status: statusCode, headers, body } };
    } catch (error) {
      return { ok: false, failure: { kind: 'unknown', error: endedBy() ?? (error as Error) } };
    } finally {
      done();
    }
  }

  async open(endpoint: string, request: HttpRequest): Promise<OpenResult> {
    const rpc = findRpc(endpoint, request);
    const session = rpc && (await this.#getSession(endpoint));
    if (rpc === undefined || session === 'no http2') return this.#http.open(endpoint, request);
    return this.#startCall(endpoint, request, rpc, session);
  }

  close(): void {
    this.#http.close();
    for (const session of this.#sessions.values()) {
      void session.then((resolved) => {
        // A caller that has awaited a response is still inside the session's callback, and Node 20 corrupts
        // its heap if the session is destroyed there.
        if (typeof resolved === 'object' && 'destroy' in resolved)
          runAfterIo(() => resolved.destroy());
      });
    }
    this.#sessions.clear();
  }

  #startCall(
    endpoint: string,
    request: HttpRequest,
    rpc: AnyRpc,
    session: ClientHttp2Session | Error | undefined,
  ): Promise<OpenResult> {
    this.#options.onRequest?.(endpoint, request);
    const { signal, timeoutMs } = request;
    const fail = (kind: HttpFailure['kind'], error: Error): OpenResult => {
      return { ok: false, failure: { kind, error } };
    };
    if (signal?.aborted === true) return Promise.resolve(fail('aborted', signal.reason as Error));
    if (session === undefined || session instanceof Error) {
      return Promise.resolve(fail('not-sent', session ?? new Error('there is no connection')));
    }
    if (session.closed || session.destroyed) {
      return Promise.resolve(fail('not-sent', new Error('the connection was closed')));
    }
    let abortReason: Error | undefined;
    const stream = session.request({
      ':method': 'POST',
      ':path': rpc.path,
      'content-type': 'application/grpc',
      te: 'trailers',
      ...toGrpcMetadata(request),
    });
    this.#refWhileActive(session, stream);
    const abort = (reason: unknown): void => {
      abortReason = reason instanceof Error ? reason : new Error(String(reason));
      stream.close(cancelCode);
      stream.destroy(abortReason);
    };
    const onAbort = (): void => abort(signal?.reason);
    signal?.addEventListener('abort', onAbort, { once: true });
    const onTimeout = (): void =>
      abort(new Error(`no response within ${Math.round(timeoutMs ?? 0)} ms`));
    const timer = timeoutMs === undefined ? undefined : systemClock.setTimer(timeoutMs, onTimeout);
    const done = (): void => {
      timer?.cancel();
      signal?.removeEventListener('abort', onAbort);
      stream.close(cancelCode);
    };
    const pendingResponse = toGatewayResponse(stream, rpc);
    stream.end(frameMessage(rpc.request.encode(readJson(rpc.request, request.body ?? ''))));
    return pendingResponse.then(
      (response) => ({ ok: true, response, done, endedBy: () => abortReason }),
      (error: unknown) => {
        done();
        return fail(
          stream.rstCode === refusedStreamCode ? 'not-sent' : 'unknown',
          abortReason ?? (error as Error),
        );
      },
    );
  }

  /**
   * Keeps the session ref'd only while it has calls in flight, so that an idle connection does not
   * keep the process alive.
   */
  #refWhileActive(session: ClientHttp2Session, stream: ClientHttp2Stream): void {
    const adjustCount = (delta: number): void => {
      const activeCount = (this.#activeCalls.get(session) ?? 0) + delta;
      this.#activeCalls.set(session, activeCount);
      if (activeCount === 0 && !session.destroyed) session.unref();
    };
    session.ref();
    adjustCount(1);
    stream.once('close', () => adjustCount(-1));
  }

  #getSession(endpoint: string): Promise<ConnectResult> {
    const existing = this.#sessions.get(endpoint);
    if (existing !== undefined) return existing;
    const session = this.#connect(endpoint);
    const forget = (): void => {
      if (this.#sessions.get(endpoint) === session) this.#sessions.delete(endpoint);
    };
    this.#sessions.set(endpoint, session);
    void session.then((resolved) => {
      if (resolved instanceof Error) forget();
      else if (resolved !== 'no http2')
        for (const event of ['close', 'goaway']) resolved.once(event, forget);
    });
    return session;
  }

  #connect(endpoint: string): Promise<ConnectResult> {
    const { dialMap, dialTimeoutMs = 1_000 } = this.#options;
    const { hostname, port } = new URL(endpoint);
    const name = unbracketHost(hostname);
    return new Promise((resolve) => {
      const socket = connectTls({
        host: dialMap?.(name) ?? name,
        port: port === '' ? 443 : Number(port),
        ALPNProtocols: ['h2', 'http/1.1'],
        ...tcpOptions,
        ...toTlsOptions(this.#options),
        ...serverIdentityOptions(name, this.#options.takesAnyCertificate),
      });
      const dialTimer = systemClock.setTimer(dialTimeoutMs, () => {
        socket.destroy(new Error('dial timed out'));
      });
      socket.once('close', () => dialTimer.cancel());
      socket.on('error', resolve);
      socket.once('secureConnect', () => {
        dialTimer.cancel();
        this.#options.onConnect?.(endpoint);
        if (socket.alpnProtocol !== 'h2') {
          socket.destroy();
          resolve('no http2');
          return;
        }
        // Import lazily, because most clients do not need HTTP/2 and loading it slows their startup.
        void import('node:http2').then(({ connect }) => {
          const session = connect(endpoint, { createConnection: () => socket });
          // Ignore session errors, because each stream reports them too.
          session.on('error', () => undefined);
          resolve(session);
        });
      });
    });
  }
}

/** Returns the RPC that a gateway request stands for, or undefined if the request must be sent as plain HTTP. */
function findRpc(endpoint: string, { method, path }: HttpRequest): AnyRpc | undefined {
  const name = method === 'POST' ? rpcsByGatewayPath.get(path) : undefined;
  if (name === undefined || !URL.canParse(endpoint)) return undefined;
  return endpoint.startsWith('https:') ? rpcs[name] : undefined;
}

function toGrpcMetadata({ headers = {} }: HttpRequest): Record<string, string> {
  const entries = Object.entries(headers).map(([name, value]) => {
    return [name.toLowerCase().replace(metadataPrefix, ''), value] as const;
  });
  return Object.fromEntries(entries);
}

type GatewayResponse = Extract<OpenResult, { ok: true }>['response'];

/**
 * Converts a gRPC response into the HTTP response that the gateway would send. Rejects if the
 * stream closes before any response.
 *
 * `statusCode` can change while the body is read, if the trailers report a failure before any
 * message. Unary calls therefore check it after reading the body. Streaming calls check it
 * immediately, and find a later failure in the body.
 */
function toGatewayResponse(stream: ClientHttp2Stream, rpc: AnyRpc): Promise<GatewayResponse> {
  return new Promise((resolve, reject) => {
    let failure: Failure | undefined;
    let hasStatus = false;
    const recordStatus = (headers: IncomingHttpHeaders): void => {
      const status = headers['grpc-status'];
      if (status === undefined) return;
      hasStatus = true;
      if (status !== '0') failure = { code: Number(status), message: decodeGrpcMessage(headers) };
    };
    stream.on('trailers', recordStatus);
    stream.on('error', reject);
    const closed = new Promise<void>((close) => void stream.once('close', close));
    void closed.then(() => reject(new Error('the connection was closed without a response')));
    stream.once('response', (headers) => {
      if (headers['content-type']?.startsWith('application/grpc') !== true) {
        // The server is not an etcd, so pass its response through.
        resolve(Object.assign(stream, { statusCode: headers[':status'] ?? 0, headers }));
        return;
      }
      recordStatus(headers);
      const response: GatewayResponse = Object.assign(
        Readable.from(body(), { objectMode: false }),
        {
          statusCode: failure === undefined ? 200 : httpStatusOf(failure.code).status,
          headers,
        },
      );
      async function* body(): AsyncGenerator<string, void, undefined> {
        let count = 0;
        const messages = new MessageSplitter();
        for await (const chunk of stream as AsyncIterable<Buffer>) {
          for (const message of messages.read(chunk)) {
            const decoded = rpc.response.decode(message);
            yield rpc.streams === 'none'
              ? writeJson(rpc.response, decoded)
              : writeJsonResult(rpc.response, decoded);
            count += 1;
          }
        }
        if (!hasStatus) await closed;
        if (!hasStatus) throw new Error('the connection was closed in the middle of a response');
        if (failure === undefined) return;
        if (count === 0) response.statusCode = httpStatusOf(failure.code).status;
        yield count === 0 ? writeJsonFailure(failure) : writeJsonStreamFailure(failure);
      }
      resolve(response);
    });
  });
}

/** gRPC percent-encodes non-ASCII bytes in the status message. */
function decodeGrpcMessage({ 'grpc-message': message = '' }: IncomingHttpHeaders): string {
  const text = String(message);
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
