// A gRPC client of the v3 API for tests, built on Node's HTTP/2 module.
import { once } from 'node:events';
import { connect } from 'node:http2';
import type { ClientHttp2Session, ClientHttp2Stream, IncomingHttpHeaders } from 'node:http2';
import { rpcs } from '@corral/etcd3';
import type { Rpc, RpcName, Sparse } from '@corral/etcd3';

type MessagesOf<Name extends RpcName> =
  (typeof rpcs)[Name] extends Rpc<infer Request, infer Response>
    ? { readonly request: Sparse<Request>; readonly response: Response }
    : never;
type RequestOf<Name extends RpcName> = MessagesOf<Name>['request'];
type ResponseOf<Name extends RpcName> = MessagesOf<Name>['response'];

/** The error of a call that ended with a nonzero gRPC status. */
export class CallFailure extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}

export class V3Client implements Disposable {
  readonly #session: ClientHttp2Session;

  constructor(to: string | ClientHttp2Session) {
    this.#session = typeof to === 'string' ? connect(to) : to;
    // Session errors are also reported on the streams.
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
    const answer = await stream.next();
    if (answer === undefined) throw new CallFailure(0, 'no response');
    await stream.next();
    return answer;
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
  #bytes = Buffer.alloc(0);
  #failure: CallFailure | undefined;
  #isOver = false;

  constructor(stream: ClientHttp2Stream, rpc: Rpc<object, object>) {
    this.raw = stream;
    this.#rpc = rpc;
    const note = (headers: IncomingHttpHeaders): void => {
      const status = headers['grpc-status'];
      if (status === undefined || status === '0') return;
      const message = decodeURIComponent(String(headers['grpc-message']));
      this.#failure = new CallFailure(Number(status), message);
    };
    stream.on('response', note);
    stream.on('trailers', note);
    stream.on('error', (error: Error) => (this.#failure ??= new CallFailure(-1, error.message)));
    stream.on('close', () => {
      this.#isOver = true;
      stream.emit('activity');
    });
    stream.on('data', (chunk: Buffer) => {
      this.#bytes = Buffer.concat([this.#bytes, chunk]);
      stream.emit('activity');
    });
  }

  send(request: Request): void {
    const message = this.#rpc.request.encode(request);
    const head = Buffer.alloc(5);
    head.writeUInt32BE(message.length, 1);
    this.raw.write(Buffer.concat([head, message]));
  }

  end(): void {
    this.raw.end();
  }

  /** Returns the next message, or undefined at the end of the stream. Throws if the call failed. */
  async next(): Promise<Response | undefined> {
    for (;;) {
      const end = this.#bytes.length < 5 ? Infinity : 5 + this.#bytes.readUInt32BE(1);
      if (end <= this.#bytes.length) {
        const message = this.#bytes.subarray(5, end);
        this.#bytes = this.#bytes.subarray(end);
        return this.#rpc.response.decode(message) as Response;
      }
      if (this.#failure !== undefined && this.#isOver) throw this.#failure;
      if (this.#isOver) return undefined;
      await once(this.raw, 'activity');
    }
  }
}
