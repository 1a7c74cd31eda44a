// A gRPC client of the v3 API for tests, built on Node's HTTP/2 module.
import { once } from 'node:events';
import { connect } from 'node:http2';
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { rpcs } from '@corral/v3-protocol';
import type { Rpc, RpcName, Sparse } from '@corral/v3-protocol';

type MessagesOf<Name extends RpcName> =
  (typeof rpcs)[Name] extends Rpc<infer Request, infer Response>
    ? { readonly request: Sparse<Request>; readonly response: Response }
    : never;
type RequestOf<Name extends RpcName> = MessagesOf<Name>['request'];
type ResponseOf<Name extends RpcName> = MessagesOf<Name>['response'];

export class CallFailure extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export class V3Client implements Disposable {
  readonly #session: ClientHttp2Session;

  constructor(target: string | ClientHttp2Session) {
    this.#session = typeof target === 'string' ? connect(target) : target;
    // Ignore session errors, because each stream reports them too.
    this.#session.on('error', () => undefined);
  }

  /** Makes a unary call. */
  async call<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    metadata: Readonly<Record<string, string>> = {},
  ): Promise<ResponseOf<Name>> {
    const stream = this.open(name, metadata);
    stream.send(request);
    stream.end();
    const response = await stream.next();
    if (response === undefined) throw new CallFailure(0, 'no response');
    await stream.next();
    return response;
  }

  open<Name extends RpcName>(
    name: Name,
    metadata: Readonly<Record<string, string>> = {},
  ): V3Stream<RequestOf<Name>, ResponseOf<Name>> {
    const rpc = rpcs[name] as unknown as Rpc<object, object>;
    const headers = { 'content-type': 'application/grpc', te: 'trailers', ...metadata };
    const stream = this.#session.request({ ':method': 'POST', ':path': rpc.path, ...headers });
    return new V3Stream(stream, rpc);
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }
}

export class V3Stream<Request extends object, Response extends object> {
  readonly raw: ClientHttp2Stream;
  readonly #rpc: Rpc<object, object>;
  #buffer = Buffer.alloc(0);
  #failure: CallFailure | undefined;
  #isClosed = false;

  constructor(stream: ClientHttp2Stream, rpc: Rpc<object, object>) {
    this.raw = stream;
    this.#rpc = rpc;
    const recordStatus = (headers: IncomingHttpHeaders): void => {
      const status = headers['grpc-status'];
      if (status === undefined || status === '0') return;
      const message = decodeURIComponent(String(headers['grpc-message']));
      this.#failure = new CallFailure(Number(status), message);
    };
    stream.on('response', recordStatus);
    stream.on('trailers', recordStatus);
    stream.on('error', (error: Error) => (this.#failure ??= new CallFailure(-1, error.message)));
    stream.on('close', () => {
      this.#isClosed = true;
      stream.emit('activity');
    });
    stream.on('data', (chunk: Buffer) => {
      this.#buffer = Buffer.concat([this.#buffer, chunk]);
      stream.emit('activity');
    });
  }

  send(request: Request): void {
    const message = this.#rpc.request.encode(request);
    const frameHeader = Buffer.alloc(5);
    frameHeader.writeUInt32BE(message.length, 1);
    this.raw.write(Buffer.concat([frameHeader, message]));
  }

  end(): void {
    this.raw.end();
  }

  /** Returns the next message, or undefined at the end of the stream. Throws if the call failed. */
  async next(): Promise<Response | undefined> {
    for (;;) {
      const frameEnd = this.#buffer.length < 5 ? Infinity : 5 + this.#buffer.readUInt32BE(1);
      if (frameEnd <= this.#buffer.length) {
        const message = this.#buffer.subarray(5, frameEnd);
        this.#buffer = this.#buffer.subarray(frameEnd);
        return this.#rpc.response.decode(message) as Response;
      }
      if (this.#failure !== undefined && this.#isClosed) throw this.#failure;
      if (this.#isClosed) return undefined;
      await once(this.raw, 'activity');
    }
  }
}
