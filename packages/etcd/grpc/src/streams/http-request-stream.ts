// A non-gRPC request over HTTP/2, and its response.
import { headerFrames } from '../framing/response-frames.js';
import { http2Error } from '../framing/frames.js';
import { defaultMessageBytesMax } from '../api/options.js';
import type { HttpResponse, HttpHandler, HttpRequest } from '../api/options.js';
import type { RequestHead } from './request-head.js';
import { endStreamDataFrame } from './sender.js';
import type { StreamOwner } from './stream-owner.js';
import { Stream } from './stream.js';

export class HttpRequestStream extends Stream {
  readonly #owner: StreamOwner;
  readonly #head: RequestHead;
  readonly #handler: HttpHandler;
  readonly #abortController = new AbortController();
  #bodyChunks: Buffer[] = [];
  #hasResponded = false;
  #onDrained: (() => void) | undefined;

  constructor(
    id: number,
    window: number,
    owner: StreamOwner,
    head: RequestHead,
    handler: HttpHandler,
  ) {
    super(id, window);
    this.#owner = owner;
    this.#head = head;
    this.#handler = handler;
  }

  /** Does nothing, because the handler runs only when the request is complete. */
  handleOpen(): void {}

  handleData(bytes: Buffer, start: number, end: number): void {
    if (this.#hasResponded) return;
    this.#owner.setHeldBytes(this, this.heldBytes + end - start);
    // Copy the bytes, because a view would retain the socket's whole read buffer.
    this.#bodyChunks.push(Buffer.from(bytes.subarray(start, end)));
    const { messageBytesMax = defaultMessageBytesMax } = this.#owner.options;
    if (this.heldBytes > messageBytesMax * jsonSizeFactor)
      this.#send({ status: 413, headers: {}, body: noBody });
  }

  handleHalfClose(): void {
    if (this.#hasResponded) return;
    const { httpMethod, path, authority } = this.#head;
    const body = Buffer.concat(this.#bodyChunks);
    this.#bodyChunks = [];
    void this.#respond({
      method: httpMethod,
      path,
      authority: authority === '' ? (this.#head.get('host') ?? '') : authority,
      headers: this.#head,
      body,
      socket: this.#owner.socket,
      signal: this.#abortController.signal,
    });
  }

  handleCancel(): void {
    this.#hasResponded = true;
    this.#abortController.abort();
    this.#onDrained?.();
  }

  handleDrain(): void {
    this.#onDrained?.();
  }

  /** Never called, because HTTP responses do not use `LongMessage`. */
  handleGenerateError(): void {}

  handleEndSent(): void {
    this.#owner.remove(this);
  }

  /** Never rejects. */
  async #respond(request: HttpRequest): Promise<void> {
    try {
      const response = await this.#handler(request);
      if (this.#hasResponded) return;
      if (response.body instanceof Uint8Array) this.#send({ ...response, body: response.body });
      else await this.#sendStreaming(response, response.body);
    } catch (error) {
      if (this.#abortController.signal.aborted) return;
      this.#owner.options.onError(error, request.path);
      if (this.#hasResponded) this.#owner.reset(this, http2Error.internal);
      else this.#send({ status: 500, headers: {}, body: noBody });
    }
  }

  #send(response: HttpResponse & { readonly body: Uint8Array }): void {
    const { status, headers, body } = response;
    this.#sendHeaders(status, { 'content-length': String(body.length), ...headers });
    if (this.#head.httpMethod !== 'HEAD') this.#owner.sender.sendData(this, body);
    this.#owner.sender.endStream(this, endStreamDataFrame);
  }

  async #sendStreaming(response: HttpResponse, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const { sender } = this.#owner;
    const { signal } = this.#abortController;
    this.#sendHeaders(response.status, response.headers);
    for await (const chunk of chunks) {
      if (!signal.aborted && !sender.sendData(this, chunk)) {
        await new Promise<void>((resolve) => (this.#onDrained = resolve));
      }
      if (signal.aborted) return;
    }
    sender.endStream(this, endStreamDataFrame);
  }

  #sendHeaders(status: number, headers: HttpResponse['headers']): void {
    this.#hasResponded = true;
    const fields = [[':status', String(status)] as const, ...Object.entries(headers)];
    for (const frame of headerFrames(fields)) this.#owner.sender.sendStreamFrame(frame, this.id);
  }
}

/** The size limit of an HTTP body as a multiple of the gRPC message limit. JSON is larger than protobuf. */
const jsonSizeFactor = 2;
const noBody = Buffer.alloc(0);
