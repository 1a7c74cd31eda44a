// The proxy's state for one gRPC call: what it has forwarded so far, and what it must drop.
import { tryOrUndefined } from '@corral/kit';
import { rpcs } from '@corral/v3-protocol';
import type { RpcName } from '@corral/v3-protocol';
import { MessageSplitter } from '@corral/grpc/messages';
import { BoundedStream } from '../calls/bounded-body.js';
import type { CallObserver } from '../calls/call-observer.js';
import { tryGunzip } from '../calls/gunzip.js';
import type { FaultAction } from '../../injection/run.js';

export class GrpcStream {
  readonly id: number;
  readonly name: RpcName;
  readonly contentType: string;
  /**
   * Callbacks for the client frames that arrive while a fault delays the request, one per frame.
   * Undefined when the request is not delayed.
   */
  deferredFrames: (() => void)[] | undefined;
  dropsResponse = false;
  /** True once the call has ended for the client. No further frames are forwarded. */
  isClosed = false;
  hasSentHeaders = false;
  /** Whether the client has finished sending. */
  isHalfClosed = false;
  readonly #observer: CallObserver;
  readonly #requests = createMessageStream();
  readonly #responses = createMessageStream();

  constructor(id: number, name: RpcName, call: CallObserver, contentType: string) {
    this.id = id;
    this.name = name;
    this.contentType = contentType;
    this.#observer = call;
  }

  /** Whether this is a streaming call whose responses are no longer inspected, because one was too large. */
  get isUninspectedStream(): boolean {
    return rpcs[this.name].streams !== 'none' && this.#responses.hasExceededLimit;
  }

  onRequestData(data: Buffer): FaultAction | undefined {
    return inspectMessages(this.#requests.read(data), rpcs[this.name].request, (message) =>
      this.#observer.onRequest(message),
    );
  }

  onResponseData(data: Buffer): FaultAction | undefined {
    return inspectMessages(this.#responses.read(data), rpcs[this.name].response, (message) =>
      this.#observer.onResponse(message),
    );
  }

  onEnd(code: number | undefined, message = ''): void {
    this.#observer.onEnd(code, message);
  }

  onInterrupt(): void {
    this.#observer.onInterrupt?.();
  }
}

function createMessageStream(): BoundedStream<Buffer> {
  const splitter = new MessageSplitter(tryGunzip);
  return new BoundedStream((chunk) => splitter.read(chunk));
}

function inspectMessages(
  messages: readonly Buffer[],
  type: { decode(bytes: Uint8Array): object },
  onMessage: (message: object) => FaultAction | undefined,
): FaultAction | undefined {
  let action: FaultAction | undefined;
  for (const bytes of messages) {
    const message = tryOrUndefined(() => type.decode(bytes));
    if (message !== undefined) action = onMessage(message) ?? action;
  }
  return action;
}
