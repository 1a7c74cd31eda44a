// One gRPC call, from its request headers to its status.
import type { Socket } from 'node:net';
import { failureFrame, headFrame, okFrame, refusalFrame } from './answers.js';
import { MessageReader } from './message-reader.js';
import type { LongMessage, Metadata, StreamCall, UnaryMethod } from './methods.js';
import { messageBytesMaxByDefault } from './options.js';
import type { CallObserver } from './options.js';
import type { RequestHead } from './request-head.js';
import { refusalOfLength } from './sent-limit.js';
import { GrpcError, grpcStatus } from './status.js';
import type { StreamHost } from './stream-host.js';
import { Stream } from './stream.js';

export class GrpcCall extends Stream implements StreamCall {
  onCancel: (() => void) | undefined = undefined;
  onMessage: ((message: Buffer) => void) | undefined = undefined;
  onHalfClose: (() => void) | undefined = undefined;
  onDrain: (() => void) | undefined = undefined;
  /** Whether the status has been sent or queued after the data, or the call was canceled. */
  isOver = false;
  readonly #host: StreamHost;
  readonly #head: RequestHead;
  /** The request message of a unary call. */
  #request: Buffer | undefined = undefined;
  #reader: MessageReader | undefined = undefined;
  #hasSentHead = false;
  /** Cleared once it has been notified of the end. */
  #observer: CallObserver | undefined;
  /** Whether the call sends a `LongMessage`, which is generated while it is being sent. */
  #isLong = false;

  constructor(
    id: number,
    window: number,
    host: StreamHost,
    head: RequestHead,
    deadline: number | undefined,
  ) {
    super(id, window, deadline);
    this.#host = host;
    this.#head = head;
    if (head.method !== undefined) this.#observer = host.options.observe?.(head.path, head);
  }

  get path(): string {
    return this.#head.path;
  }

  get metadata(): Metadata {
    return this.#head;
  }

  get socket(): Socket {
    return this.#host.socket;
  }

  begin(): void {
    const { method, refusal, contentType } = this.#head;
    if (refusal !== undefined) {
      const { code, message, httpStatus } = refusal;
      this.#endWith(code, refusalFrame(contentType, code, message, httpStatus));
    } else if (method !== undefined && 'stream' in method) {
      this.#attempt(() => method.stream(this));
    }
  }

  received(bytes: Buffer, begin: number, end: number): void {
    if (this.isOver) return;
    // Fast path: nearly every message arrives in a frame of its own.
    if (this.#reader === undefined && isWholeMessage(bytes, begin, end, this.#bytesMax)) {
      this.#take(bytes.subarray(begin + 5, end));
      return;
    }
    this.#attempt(() => {
      this.#reader ??= new MessageReader(this.#bytesMax, this.#head.isGzip);
      this.#reader.read(bytes, begin, end, (message) => this.#take(message));
      this.#hold();
    });
  }

  halfClosed(): void {
    if (this.isOver) return;
    const { method } = this.#head;
    const isCut = (this.#reader?.heldBytes ?? 0) > 0;
    if (isCut) {
      this.fail(grpcStatus.unknown, 'unexpected EOF');
      this.#tellCancelled();
    } else if (method === undefined || 'stream' in method)
      this.#attempt(() => this.onHalfClose?.());
    else if (this.#request === undefined) this.fail(grpcStatus.unknown, 'EOF');
    else this.#answer(method, this.#request);
  }

  cancelled(): void {
    this.#cut();
    this.isOver = true;
    this.#ended(grpcStatus.cancelled);
    this.#tellCancelled();
  }

  /** Ends the call because its deadline has passed. */
  expire(): void {
    this.#cut();
    this.fail(grpcStatus.deadlineExceeded, 'context deadline exceeded');
    this.#tellCancelled();
  }

  drained(): void {
    this.#host.grant(this);
    if (!this.isOver) this.#attempt(() => this.onDrain?.());
  }

  /**
   * Generating a message failed. The client already has the headers and part of the message, and
   * gets the status after them.
   */
  broken(error: unknown): void {
    this.#cut();
    this.#giveUp(error);
  }

  override take(length: number, target: Buffer, at: number): void {
    super.take(length, target, at);
    this.#hold();
  }

  sent(): void {
    this.#host.forget(this);
  }

  send(message: Uint8Array | LongMessage): boolean {
    if (this.isOver || !this.#isSendable(message)) return false;
    this.#sendHead();
    this.#observer?.sent(message.length);
    return this.#host.sender.message(this, message);
  }

  end(): void {
    if (this.isOver) return;
    this.#sendHead();
    this.#endWith(grpcStatus.ok, okFrame);
  }

  fail(code: number, message: string): void {
    if (this.isOver) return;
    this.#endWith(
      code,
      this.#hasSentHead
        ? failureFrame(code, message)
        : refusalFrame(this.#head.contentType, code, message),
    );
  }

  get #bytesMax(): number {
    return this.#host.options.messageBytesMax ?? messageBytesMaxByDefault;
  }

  #take(message: Buffer): void {
    const { method } = this.#head;
    this.#observer?.received(message.length);
    if (method !== undefined && 'unary' in method) this.#request ??= message;
    else if (!this.isOver) this.#attempt(() => this.onMessage?.(message));
  }

  #answer(method: UnaryMethod, request: Buffer): void {
    let answer;
    try {
      answer = method.unary(request, this);
    } catch (error) {
      this.#failWith(error);
      return;
    }
    if (!(answer instanceof Promise)) {
      this.#reply(answer);
      return;
    }
    this.#host.hold(this, request.length);
    answer.then(
      (late) => this.#reply(late),
      (error: unknown) => this.#failWith(error),
    );
  }

  #reply(answer: Uint8Array | LongMessage): void {
    if (this.isOver || !this.#isSendable(answer)) return;
    this.isOver = true;
    this.#hasSentHead = true;
    this.#request = undefined;
    this.#observer?.sent(answer.length);
    this.#ended(grpcStatus.ok);
    this.#host.sender.answer(this, headFrame(this.#head.contentType), answer, okFrame);
    this.#hold();
  }

  /** Ends the call and returns false if the message is longer than any client accepts. */
  #isSendable(message: Uint8Array | LongMessage): boolean {
    if (!(message instanceof Uint8Array)) this.#isLong = true;
    const refusal = refusalOfLength(message.length);
    if (refusal !== undefined) this.#giveUp(refusal);
    return refusal === undefined;
  }

  /** Reports to the connection how much memory the call currently holds. */
  #hold(): void {
    if (this.isOver && this.waitingBytes === 0) return;
    this.#host.hold(this, (this.#reader?.heldBytes ?? 0) + this.madeBytes);
  }

  /** Drops the queued data and the status that follows it. */
  #cut(): void {
    // A method that has finished needs no cancel notification, unless it is still generating a message.
    if (this.isOver && !this.#isLong) this.onCancel = undefined;
    this.isOver = false;
    this.dropWaiting();
  }

  #sendHead(): void {
    if (this.#hasSentHead) return;
    this.#hasSentHead = true;
    this.#host.sender.frame(headFrame(this.#head.contentType), this.id);
  }

  #endWith(code: number, frame: Buffer): void {
    this.isOver = true;
    this.#ended(code);
    this.#host.sender.end(this, frame);
  }

  #ended(code: number): void {
    this.#observer?.ended(code);
    this.#observer = undefined;
  }

  /** Runs `action`, and aborts the call if it throws. */
  #attempt(run: () => void): void {
    try {
      run();
    } catch (error) {
      this.#giveUp(error);
    }
  }

  /** Fails the call and notifies the method, which did not end the call itself. */
  #giveUp(error: unknown): void {
    this.#failWith(error);
    this.#tellCancelled();
  }

  #failWith(error: unknown): void {
    if (error instanceof GrpcError) {
      this.fail(error.code, error.message);
      return;
    }
    this.#host.options.onError(error, this.path);
    this.fail(grpcStatus.internal, 'internal error');
  }

  #tellCancelled(): void {
    const tell = this.onCancel;
    this.onCancel = undefined;
    this.#attempt(() => tell?.());
  }
}

function isWholeMessage(bytes: Buffer, begin: number, end: number, bytesMax: number): boolean {
  const length = end - begin - 5;
  return (
    length >= 0 &&
    length <= bytesMax &&
    bytes[begin] === 0 &&
    bytes.readUInt32BE(begin + 1) === length
  );
}
