// One gRPC call, from its request headers to its status.
import type { Socket } from 'node:net';
import {
  errorTrailersFrame,
  responseHeadersFrame,
  okTrailersFrame,
  trailersOnlyFrame,
} from '../framing/response-frames.js';
import { MessageReader } from './message-reader.js';
import type { LazyMessage, Metadata, StreamCall, UnaryMethod } from '../api/methods.js';
import { defaultMessageBytesMax } from '../api/options.js';
import type { CallObserver } from '../api/options.js';
import type { RequestHead } from './request-head.js';
import { checkSendLength } from '../api/send-limit.js';
import { GrpcError, grpcStatus } from '../api/status.js';
import type { StreamOwner } from './stream-owner.js';
import { Stream } from './stream.js';

export class GrpcCall extends Stream implements StreamCall {
  onCancel: (() => void) | undefined = undefined;
  onMessage: ((message: Buffer) => void) | undefined = undefined;
  onHalfClose: (() => void) | undefined = undefined;
  onDrain: (() => void) | undefined = undefined;
  /** Whether the call is over: its status has been sent or queued, or it was canceled. */
  isFinished = false;
  readonly #owner: StreamOwner;
  readonly #head: RequestHead;
  #request: Buffer | undefined = undefined;
  #reader: MessageReader | undefined = undefined;
  #hasSentHeaders = false;
  /**
   * Receives the call's events. Cleared after its `ended` method is called, so that the end is
   * reported only once.
   */
  #observer: CallObserver | undefined;
  #hasLazyMessage = false;

  constructor(
    id: number,
    window: number,
    owner: StreamOwner,
    head: RequestHead,
    deadline: number | undefined,
  ) {
    super(id, window, deadline);
    this.#owner = owner;
    this.#head = head;
    if (head.method !== undefined) this.#observer = owner.options.observe?.(head.path, head);
  }

  get path(): string {
    return this.#head.path;
  }

  get metadata(): Metadata {
    return this.#head;
  }

  get socket(): Socket {
    return this.#owner.socket;
  }

  handleOpen(): void {
    const { method, rejection, contentType } = this.#head;
    if (rejection !== undefined) {
      const { code, message, httpStatus } = rejection;
      this.#endWith(code, trailersOnlyFrame(contentType, code, message, httpStatus));
    } else if (method !== undefined && 'stream' in method) {
      this.#runOrAbort(() => method.stream(this));
    }
  }

  handleData(bytes: Buffer, start: number, end: number): void {
    if (this.isFinished) return;
    // Fast path: nearly every message arrives in a frame of its own.
    if (this.#reader === undefined && isSingleCompleteMessage(bytes, start, end, this.#bytesMax)) {
      this.#deliverMessage(bytes.subarray(start + 5, end));
      return;
    }
    this.#runOrAbort(() => {
      this.#reader ??= new MessageReader(this.#bytesMax, this.#head.isGzip);
      this.#reader.read(bytes, start, end, (message) => this.#deliverMessage(message));
      this.#reportMemory();
    });
  }

  handleHalfClose(): void {
    if (this.isFinished) return;
    const { method } = this.#head;
    const isTruncated = (this.#reader?.heldBytes ?? 0) > 0;
    if (isTruncated) {
      this.fail(grpcStatus.unknown, 'unexpected EOF');
      this.#notifyCanceled();
    } else if (method === undefined || 'stream' in method)
      this.#runOrAbort(() => this.onHalfClose?.());
    else if (this.#request === undefined) this.fail(grpcStatus.unknown, 'EOF');
    else this.#invokeUnary(method, this.#request);
  }

  handleCancel(): void {
    this.#discardOutput();
    this.isFinished = true;
    this.#notifyEnded(grpcStatus.cancelled);
    this.#notifyCanceled();
  }

  expire(): void {
    this.#discardOutput();
    this.fail(grpcStatus.deadlineExceeded, 'context deadline exceeded');
    this.#notifyCanceled();
  }

  handleDrain(): void {
    this.#owner.replenishWindow(this);
    if (!this.isFinished) this.#runOrAbort(() => this.onDrain?.());
  }

  /**
   * Called when generating a `LazyMessage` fails. The client already has the headers and part of
   * the message, so the error is sent as trailers.
   */
  handleGenerateError(error: unknown): void {
    this.#discardOutput();
    this.#abort(error);
  }

  override dequeueInto(length: number, target: Buffer, offset: number): void {
    super.dequeueInto(length, target, offset);
    this.#reportMemory();
  }

  handleEndSent(): void {
    this.#owner.remove(this);
  }

  send(message: Uint8Array | LazyMessage): boolean {
    if (this.isFinished || !this.#isSendable(message)) return false;
    this.#sendHeaders();
    this.#observer?.sent(message.length);
    return this.#owner.sender.sendMessage(this, message);
  }

  end(): void {
    if (this.isFinished) return;
    this.#sendHeaders();
    this.#endWith(grpcStatus.ok, okTrailersFrame);
  }

  fail(code: number, message: string): void {
    if (this.isFinished) return;
    this.#endWith(
      code,
      this.#hasSentHeaders
        ? errorTrailersFrame(code, message)
        : trailersOnlyFrame(this.#head.contentType, code, message),
    );
  }

  get #bytesMax(): number {
    return this.#owner.options.messageBytesMax ?? defaultMessageBytesMax;
  }

  #deliverMessage(message: Buffer): void {
    const { method } = this.#head;
    this.#observer?.received(message.length);
    if (method !== undefined && 'unary' in method) this.#request ??= message;
    else if (!this.isFinished) this.#runOrAbort(() => this.onMessage?.(message));
  }

  #invokeUnary(method: UnaryMethod, request: Buffer): void {
    let response;
    try {
      response = method.unary(request, this);
    } catch (error) {
      this.#failWith(error);
      return;
    }
    if (!(response instanceof Promise)) {
      this.#sendUnaryResponse(response);
      return;
    }
    this.#owner.setHeldBytes(this, request.length);
    response.then(
      (result) => this.#sendUnaryResponse(result),
      (error: unknown) => this.#failWith(error),
    );
  }

  #sendUnaryResponse(response: Uint8Array | LazyMessage): void {
    if (this.isFinished || !this.#isSendable(response)) return;
    this.isFinished = true;
    this.#hasSentHeaders = true;
    this.#request = undefined;
    this.#observer?.sent(response.length);
    this.#notifyEnded(grpcStatus.ok);
    this.#owner.sender.sendResponse(
      this,
      responseHeadersFrame(this.#head.contentType),
      response,
      okTrailersFrame,
    );
    this.#reportMemory();
  }

  /** Checks the message against the send size limit. If it is too long, fails the call and returns false. */
  #isSendable(message: Uint8Array | LazyMessage): boolean {
    if (!(message instanceof Uint8Array)) this.#hasLazyMessage = true;
    const rejection = checkSendLength(message.length);
    if (rejection !== undefined) this.#abort(rejection);
    return rejection === undefined;
  }

  #reportMemory(): void {
    if (this.isFinished && this.queuedBytes === 0) return;
    this.#owner.setHeldBytes(this, (this.#reader?.heldBytes ?? 0) + this.bufferedBytes);
  }

  /** Drops the queued data and the status that follows it. */
  #discardOutput(): void {
    // Skip `onCancel` if the method has already finished, unless it is still generating a
    // `LazyMessage`.
    if (this.isFinished && !this.#hasLazyMessage) this.onCancel = undefined;
    this.isFinished = false;
    this.clearQueue();
  }

  #sendHeaders(): void {
    if (this.#hasSentHeaders) return;
    this.#hasSentHeaders = true;
    this.#owner.sender.sendStreamFrame(responseHeadersFrame(this.#head.contentType), this.id);
  }

  #endWith(code: number, frame: Buffer): void {
    this.isFinished = true;
    this.#notifyEnded(code);
    this.#owner.sender.endStream(this, frame);
  }

  #notifyEnded(code: number): void {
    this.#observer?.ended(code);
    this.#observer = undefined;
  }

  #runOrAbort(action: () => void): void {
    try {
      action();
    } catch (error) {
      this.#abort(error);
    }
  }

  /** Fails the call and then calls `onCancel`, so that the method learns that its call has ended. */
  #abort(error: unknown): void {
    this.#failWith(error);
    this.#notifyCanceled();
  }

  #failWith(error: unknown): void {
    if (error instanceof GrpcError) {
      this.fail(error.code, error.message);
      return;
    }
    this.#owner.options.onError(error, this.path);
    this.fail(grpcStatus.internal, 'internal error');
  }

  #notifyCanceled(): void {
    const onCancel = this.onCancel;
    this.onCancel = undefined;
    this.#runOrAbort(() => onCancel?.());
  }
}

function isSingleCompleteMessage(
  bytes: Buffer,
  start: number,
  end: number,
  bytesMax: number,
): boolean {
  const length = end - start - 5;
  return (
    length >= 0 &&
    length <= bytesMax &&
    bytes[start] === 0 &&
    bytes.readUInt32BE(start + 1) === length
  );
}
