// Sends the responses of a streaming call as a sequence of JSON messages.
import type { ServerResponse } from 'node:http';
import { writeJsonStreamFailure } from '@corral/v3-protocol';
import type { Failure, MessageType } from '@corral/v3-protocol';
import type { StreamClient } from './calls/calls.js';
import { writeOkHead, sendStreamFailure } from './json-body-writer.js';
import type { JsonBodyWriter } from './json-body-writer.js';
import { SendQueue } from './send-queue.js';

export class JsonStream implements StreamClient<object> {
  readonly #response: ServerResponse;
  readonly #toFailure: (error: unknown) => Failure;
  readonly #sendQueue: SendQueue<object>;

  /** `resume` is called when the client can take messages again. */
  constructor(
    response: ServerResponse,
    type: MessageType<object>,
    bodyWriter: JsonBodyWriter,
    toFailure: (error: unknown) => Failure,
    resume: () => void,
  ) {
    this.#response = response;
    this.#toFailure = toFailure;
    const write = (message: object): boolean | Promise<boolean> => {
      if (response.writableEnded) return false;
      this.#ensureHead();
      return bodyWriter.sendStreamMessage(response, type, message);
    };
    this.#sendQueue = new SendQueue(write, resume, (error) => this.fail(error));
    response.on('drain', () => {
      if (!this.#sendQueue.isBusy) resume();
    });
  }

  send(message: object): boolean {
    return this.#sendQueue.send(message);
  }

  end(): void {
    this.#end(() => {
      // If the stream has sent no message, the headers go out here, without a Content-Type.
      this.#response.flushHeaders();
      this.#response.end();
    });
  }

  fail(error: unknown): void {
    this.#end(() => {
      const failure = this.#toFailure(error);
      if (this.#response.headersSent) this.#response.end(writeJsonStreamFailure(failure));
      else sendStreamFailure(this.#response, failure);
    });
  }

  #ensureHead(): void {
    if (!this.#response.headersSent) writeOkHead(this.#response);
  }

  /** Calls `finish` after the queued messages are sent, unless the response has ended by then. */
  #end(finish: () => void): void {
    this.#sendQueue.end(() => {
      if (!this.#response.writableEnded) finish();
    });
  }
}
