// Passes requests directly to the server's HTTP handlers, using fakes of Node's request and
// response objects instead of sockets.
import { EventEmitter, on } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { App } from '@corral/kv-raft/parts';
import type { SimProcess } from '../time/process.js';

export type HttpRequest = {
  readonly method: 'GET' | 'HEAD' | 'PUT' | 'POST' | 'DELETE';
  readonly url: string;
  /** A URL-encoded form or JSON. */
  readonly body?: string | undefined;
};

export type HttpResponseHead = {
  readonly status: number;
  /** Header names are lowercase. */
  readonly headers: ReadonlyMap<string, string>;
};

type ResponseHandler = {
  readonly onChunk?: (text: string) => void;
  readonly onEnd: (head: HttpResponseHead, body: string) => void;
  /**
   * Called when the server closes the connection without finishing the response, or the client
   * aborts the request.
   */
  readonly onReset?: () => void;
};

class FakeRequest extends EventEmitter {
  readonly httpVersionMajor = 1;
  readonly rawHeaders: readonly string[] = ['Host', 'sim'];
  readonly headers: Readonly<Record<string, string>>;
  readonly method: string;
  readonly url: string;
  /** Simulated clients never half-close a connection. */
  readonly socket = Object.assign(new EventEmitter(), { readableEnded: false });
  complete = false;
  destroyed = false;

  constructor({ method, url, body }: HttpRequest) {
    super();
    this.method = method;
    this.url = url;
    this.headers =
      body === undefined ? {} : { 'content-type': 'application/x-www-form-urlencoded' };
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Buffer> {
    for await (const [chunk] of on(this, 'data', { close: ['end'] })) yield chunk as Buffer;
  }
}

class FakeResponse extends EventEmitter {
  writableEnded = false;
  statusCode = 200;
  headersSent = false;
  destroyed = false;
  shouldKeepAlive = true;
  readonly writableLength = 0;
  readonly writableNeedDrain = false;
  readonly #process: SimProcess;
  readonly #handler: ResponseHandler;
  readonly #headers = new Map<string, string>();
  #body = '';

  constructor(process: SimProcess, handler: ResponseHandler) {
    super();
    this.#process = process;
    this.#handler = handler;
  }

  setHeader(name: string, value: unknown): void {
    this.#headers.set(name.toLowerCase(), String(value));
  }

  writeHead(status: number, headers: readonly string[] = []): void {
    this.statusCode = status;
    for (let i = 0; i + 1 < headers.length; i += 2)
      this.setHeader(headers[i] ?? '', headers[i + 1]);
    this.headersSent = true;
  }

  flushHeaders(): void {
    this.headersSent = true;
  }

  write(chunk: string | Uint8Array): boolean {
    this.headersSent = true;
    const text = typeof chunk === 'string' ? chunk : Buffer.from(chunk).toString();
    this.#process.responseBytes += text.length;
    this.#body += text;
    this.#handler.onChunk?.(text);
    return true;
  }

  end(chunk?: string | Uint8Array): void {
    if (chunk !== undefined) this.write(chunk);
    this.headersSent = true;
    this.writableEnded = true;
    this.emit('finish');
    this.#handler.onEnd({ status: this.statusCode, headers: this.#headers }, this.#body);
  }

  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.emit('close');
    this.#handler.onReset?.();
  }
}

/** Returns a function that aborts the request from the client's side. */
export function request(
  app: App,
  process: SimProcess,
  httpRequest: HttpRequest,
  handler: ResponseHandler,
): () => void {
  const incoming = new FakeRequest(httpRequest);
  const response = new FakeResponse(process, handler);
  app.handle(
    incoming as unknown as IncomingMessage,
    response as unknown as ServerResponse & { req: IncomingMessage },
  );
  process.after(0, () => {
    incoming.complete = true;
    if (httpRequest.body !== undefined) incoming.emit('data', Buffer.from(httpRequest.body));
    incoming.emit('end');
  });
  return () => {
    process.after(0, () => response.destroy());
  };
}
