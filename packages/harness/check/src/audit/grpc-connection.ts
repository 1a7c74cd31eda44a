// A gRPC connection to a member or proxy, as etcd's own client makes it. It has no retries, because the audited
// clients must see each response, and it reads a stream only as fast as its consumer does.
import { connect, constants } from 'node:http2';
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import type { RequestOf, ResponseOf } from '@corral/etcd-client/v3';
import { MessageSplitter, frameMessage } from '@corral/grpc/messages';
import { choose, errorMessage, runAfterIo, systemClock } from '@corral/kit';
import type { Prng, Timer } from '@corral/kit';
import { rpcs } from '@corral/v3-protocol';
import type { Rpc, RpcName } from '@corral/v3-protocol';
import type { StoreAddress } from '../workload/options.js';
import { hold } from '../workload/waits.js';
import { retryDelayMs } from './context.js';

export type { RequestOf, ResponseOf };

/** An error response, a timeout or a lost connection. */
export class CallError extends Error {}

export type GrpcStream<Name extends RpcName> = {
  send(request: RequestOf<Name>): void;
  end(): void;
  /** Whether so much data has arrived since the last call that flow control may be holding more back. */
  wasBusy(): boolean;
  /** Throws `CallError` unless the stream ends with the status OK. */
  readonly responses: AsyncIterable<ResponseOf<Name>>;
};

/** After this much silence, the connection is probed, and closed unless the probe returns within twice that time. */
const silenceMs = 2_000;
/** Small flow-control windows make a member wait for its client often. */
const windowBytesChoices = [4_096, 16_384, 65_535];

export class GrpcConnection {
  readonly node: string;
  readonly #session: ClientHttp2Session;
  readonly #windowBytes: number;
  readonly #watchdog: Timer;
  #hasReceived = false;
  #isClosing = false;

  constructor({ name, url }: StoreAddress, initialWindowSize: number) {
    this.node = name;
    this.#windowBytes = initialWindowSize;
    this.#session = connect(url, { settings: { initialWindowSize } });
    // Ignore session errors, because each stream reports them too.
    this.#session.on('error', () => undefined);
    this.#watchdog = systemClock.every(silenceMs, () => {
      if (!this.#hasReceived) this.call('status', {}, 2 * silenceMs).catch(() => this.close());
      this.#hasReceived = false;
    });
  }

  get isClosed(): boolean {
    return this.#isClosing || this.#session.closed || this.#session.destroyed;
  }

  async call<Name extends RpcName>(
    name: Name,
    request: RequestOf<Name>,
    timeoutMs?: number,
  ): Promise<ResponseOf<Name>> {
    const [response] = await this.exchange(name, [request], timeoutMs);
    if (response === undefined) throw new CallError('the call ended without a response');
    return response;
  }

  /** Sends all requests on one stream, and returns all responses. */
  async exchange<Name extends RpcName>(
    name: Name,
    requests: readonly RequestOf<Name>[],
    timeoutMs?: number,
  ): Promise<readonly ResponseOf<Name>[]> {
    const stream = this.open(name, timeoutMs);
    for (const request of requests) stream.send(request);
    stream.end();
    const responses: ResponseOf<Name>[] = [];
    for await (const response of stream.responses) responses.push(response);
    return responses;
  }

  open<Name extends RpcName>(name: Name, timeoutMs?: number): GrpcStream<Name> {
    if (this.isClosed) throw new CallError('the connection is closed');
    const rpc = rpcs[name] as unknown as Rpc<object, ResponseOf<Name>>;
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': rpc.path,
      'content-type': 'application/grpc',
      te: 'trailers',
    });
    let status: IncomingHttpHeaders | undefined;
    for (const event of ['response', 'trailers'])
      stream.once(event, (headers: IncomingHttpHeaders) => {
        if ('grpc-status' in headers) status = headers;
      });
    stream.on('error', () => undefined);
    const closed = new Promise((resolve) => void stream.once('close', resolve));
    const cancel = (): void => {
      stream.close(constants.NGHTTP2_CANCEL);
      stream.destroy();
    };
    const timer = timeoutMs === undefined ? undefined : systemClock.setTimer(timeoutMs, cancel);
    let recentBytes = 0;
    const onData = (chunk: Buffer): void => {
      this.#hasReceived = true;
      recentBytes += chunk.length;
    };
    async function* readMessages(): AsyncGenerator<Buffer> {
      const splitter = new MessageSplitter();
      try {
        for await (const chunk of stream as AsyncIterable<Buffer>) {
          onData(chunk);
          yield* splitter.read(chunk);
        }
        if (status === undefined) await closed;
      } catch (cause) {
        if (status === undefined) throw new CallError(errorMessage(cause), { cause });
      } finally {
        timer?.cancel();
      }
      if (status?.['grpc-status'] !== '0')
        throw new CallError(String(status?.['grpc-message'] ?? 'no response'));
    }
    return {
      send(request) {
        if (stream.writable) stream.write(frameMessage(rpc.request.encode(request)));
      },
      end: () => void stream.end(),
      wasBusy: () => {
        const isBusy = recentBytes >= this.#windowBytes / 4;
        recentBytes = 0;
        return isBusy;
      },
      responses: (async function* () {
        for await (const message of readMessages()) yield rpc.response.decode(message);
      })(),
    };
  }

  close(): void {
    this.#isClosing = true;
    this.#watchdog.cancel();
    // Node corrupts its heap if a session is destroyed while it is delivering a response.
    runAfterIo(() => this.#session.destroy());
  }
}

/** A client's connection to one of `nodes`. After a failure, a client that has a choice moves to a random node. */
export class GrpcRoute implements Disposable {
  readonly #nodes: readonly StoreAddress[];
  readonly #prng: Prng;
  readonly #signal: AbortSignal;
  #connection: GrpcConnection | undefined;

  constructor(nodes: readonly StoreAddress[], prng: Prng, signal: AbortSignal) {
    this.#nodes = nodes;
    this.#prng = prng.fork('route');
    this.#signal = signal;
    signal.addEventListener('abort', this.disconnect);
  }

  /** Returns false if a call of `work` has failed. */
  async attempt(work: (connection: GrpcConnection) => Promise<unknown>): Promise<boolean> {
    if (this.#signal.aborted) return false;
    if (this.#connection?.isClosed === true) this.disconnect();
    this.#connection ??= new GrpcConnection(
      choose(this.#prng, this.#nodes),
      choose(this.#prng, windowBytesChoices),
    );
    try {
      await work(this.#connection);
      return true;
    } catch (error) {
      if (!(error instanceof CallError)) throw error;
      if (this.#nodes.length > 1) this.disconnect();
      await hold(retryDelayMs, this.#signal);
      return false;
    }
  }

  /** Repeats `work` until it succeeds, or the signal aborts. */
  async retry(work: (connection: GrpcConnection) => Promise<unknown>): Promise<void> {
    while (!this.#signal.aborted && !(await this.attempt(work))) continue;
  }

  readonly disconnect = (): void => {
    this.#connection?.close();
    this.#connection = undefined;
  };

  [Symbol.dispose](): void {
    this.#signal.removeEventListener('abort', this.disconnect);
    this.disconnect();
  }
}

export function isCallError(error: unknown, { message }: { readonly message: string }): boolean {
  return error instanceof CallError && error.message === message;
}
