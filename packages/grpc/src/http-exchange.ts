// A non-gRPC request over HTTP/2, and its response.
import { headerFrames } from './answers.js';
import { http2Error } from './frames.js';
import { messageBytesMaxByDefault } from './options.js';
import type { HttpAnswer, HttpHandler, HttpRequest } from './options.js';
import type { RequestHead } from './request-head.js';
import { endOfData } from './sender.js';
import type { StreamHost } from './stream-host.js';
import { Stream } from './stream.js';

export class HttpExchange extends Stream {
  readonly #host: StreamHost;
  readonly #head: RequestHead;
  readonly #handler: HttpHandler;
  readonly #cancelling = new AbortController();
  #parts: Buffer[] = [];
  #hasAnswered = false;
  #onDrained: (() => void) | undefined;

  constructor(
    id: number,
    window: number,
    host: StreamHost,
    head: RequestHead,
    handler: HttpHandler,
  ) {
    super(id, window);
    this.#host = host;
    this.#head = head;
    this.#handler = handler;
  }

  /** Does nothing, because the handler runs only when the request is complete. */
  begin(): void {}

  received(bytes: Buffer, begin: number, end: number): void {
    if (this.#hasAnswered) return;
    this.#host.hold(this, this.heldBytes + end - begin);
    // Copy the bytes, because a view would retain the socket's whole read buffer.
    this.#parts.push(Buffer.from(bytes.subarray(begin, end)));
    const { messageBytesMax = messageBytesMaxByDefault } = this.#host.options;
    if (this.heldBytes > messageBytesMax * textFactor)
      this.#send({ status: 413, headers: {}, body: noBody });
  }

  halfClosed(): void {
    if (this.#hasAnswered) return;
    const { httpMethod, path, authority } = this.#head;
    const body = Buffer.concat(this.#parts);
    this.#parts = [];
    void this.#answer({
      method: httpMethod,
      path,
      authority: authority === '' ? (this.#head.get('host') ?? '') : authority,
      headers: this.#head,
      body,
      socket: this.#host.socket,
      signal: this.#cancelling.signal,
    });
  }

  cancelled(): void {
    this.#hasAnswered = true;
    this.#cancelling.abort();
    this.#onDrained?.();
  }

  drained(): void {
    this.#onDrained?.();
  }

  /** Never called, because response bodies are generated before they are queued. */
  broken(): void {}

  sent(): void {
    this.#host.forget(this);
  }

  /** Never rejects. */
  async #answer(request: HttpRequest): Promise<void> {
    try {
      const answer = await this.#handler(request);
      if (this.#hasAnswered) return;
      if (answer.body instanceof Uint8Array) this.#send({ ...answer, body: answer.body });
      else await this.#stream(answer, answer.body);
    } catch (error) {
      if (this.#cancelling.signal.aborted) return;
      this.#host.options.onError(error, request.path);
      if (this.#hasAnswered) this.#host.reset(this, http2Error.internal);
      else this.#send({ status: 500, headers: {}, body: noBody });
    }
  }

  #send(answer: HttpAnswer & { readonly body: Uint8Array }): void {
    const { status, headers, body } = answer;
    this.#sendHead(status, { 'content-length': String(body.length), ...headers });
    if (this.#head.httpMethod !== 'HEAD') this.#host.sender.data(this, body);
    this.#host.sender.end(this, endOfData);
  }

  async #stream(answer: HttpAnswer, parts: AsyncIterable<Uint8Array>): Promise<void> {
    const { sender } = this.#host;
    const { signal } = this.#cancelling;
    this.#sendHead(answer.status, answer.headers);
    for await (const part of parts) {
      if (!signal.aborted && !sender.data(this, part)) {
        await new Promise<void>((resolve) => (this.#onDrained = resolve));
      }
      if (signal.aborted) return;
    }
    sender.end(this, endOfData);
  }

  #sendHead(status: number, headers: HttpAnswer['headers']): void {
    this.#hasAnswered = true;
    const fields = [[':status', String(status)] as const, ...Object.entries(headers)];
    for (const frame of headerFrames(fields)) this.#host.sender.frame(frame, this.id);
  }
}

/** A message is larger in JSON than in protobuf. */
const textFactor = 2;
const noBody = Buffer.alloc(0);
