// The proxy's state for one gRPC call: what it has forwarded so far, and what it must drop.
import { rpcs } from '@corral/etcd3';
import type { RpcName } from '@corral/etcd3';
import { MessageSplitter } from '@corral/grpc/messages';
import { BoundedStream } from '../calls/bounded-body.js';
import type { Call } from '../calls/call.js';
import { readable } from '../../machine/readable.js';
import { unpacked } from '../calls/unpacked.js';
import type { Verdict } from '../../run/run.js';

export class GrpcStream {
  readonly id: number;
  readonly name: RpcName;
  readonly contentType: string;
  /**
   * Set while a fault holds the request. Each callback processes one frame that the client has sent
   * in the meantime.
   */
  waiting: (() => void)[] | undefined;
  /** Whether the response is being dropped instead of forwarded to the client. */
  isLosing = false;
  /** Whether the call has ended for the client. No further frames are forwarded. */
  isOver = false;
  /** Whether the response headers have been forwarded to the client. */
  hasHead = false;
  /** Whether the client has finished sending. */
  isHalfClosed = false;
  readonly #call: Call;
  readonly #requests = createMessageStream();
  readonly #responses = createMessageStream();

  constructor(id: number, name: RpcName, call: Call, contentType: string) {
    this.id = id;
    this.name = name;
    this.contentType = contentType;
    this.#call = call;
  }

  request(data: Buffer): Verdict | undefined {
    return inspectMessages(this.#requests.read(data), rpcs[this.name].request, (message) =>
      this.#call.request(message),
    );
  }

  response(data: Buffer): Verdict | undefined {
    return inspectMessages(this.#responses.read(data), rpcs[this.name].response, (message) =>
      this.#call.response(message),
    );
  }

  ended(code: number | undefined, message = ''): void {
    this.#call.ended(code, message);
  }
}

function createMessageStream(): BoundedStream<Buffer> {
  const splitter = new MessageSplitter(unpacked);
  return new BoundedStream((chunk) => splitter.read(chunk));
}

function inspectMessages(
  messages: readonly Buffer[],
  type: { decode(bytes: Uint8Array): object },
  onMessage: (message: object) => Verdict | undefined,
): Verdict | undefined {
  let action: Verdict | undefined;
  for (const bytes of messages) {
    const message = readable(() => type.decode(bytes));
    if (message !== undefined) action = onMessage(message) ?? action;
  }
  return action;
}
