// Sends server-sent events with bounded buffering. For a slow client, a newer message can replace a
// stale one, and a stream with too much unsent data is closed. The browser then reconnects and
// resumes after its last event.
import { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { Clock } from '@corral/kit';
import type { FastifyReply } from 'fastify';
import { toErrorResponse } from './errors.js';

export type StreamMessage = {
  readonly data: unknown;
  /** The event ID, which a client uses to resume after a reconnection. */
  readonly id?: number;
  /** If set, this message replaces an unsent message with the same key. */
  readonly coalesceKey?: string;
};

type StreamOptions = {
  readonly clock: Clock;
  /**
   * What to do when a slow client lets the queue fill up. `wait` pauses the source. `end` closes
   * the stream, for sources that cannot be paused.
   */
  readonly whenFull: 'wait' | 'end';
};

/** SSE comments keep the connection open, and detect clients that have gone away. */
const keepAliveIntervalMs = 15_000;
const retryMs = 1_000;
const queuedMessagesMax = 20_000;
const queuedLengthMax = 4 * 1024 * 1024;
/** Messages are joined up to this length, because a write costs more than a short message. */
const batchLength = 64 * 1024;

/**
 * Streams the messages from `subscribe` until the client disconnects. An error is sent as a final
 * event of type `refusal` instead of as an HTTP status, because browsers do not reconnect after a
 * status other than 200.
 */
export function sendEvents(
  reply: FastifyReply,
  { clock, whenFull }: StreamOptions,
  subscribe: (signal: AbortSignal) => AsyncIterable<StreamMessage>,
): FastifyReply {
  const controller = new AbortController();
  const queue = new SendQueue();
  const timer = clock.every(keepAliveIntervalMs, () => queue.addKeepAlive());
  reply.raw.once('close', () => {
    timer.cancel();
    controller.abort(new Error('the client disconnected'));
    queue.end();
  });
  void fillQueue(queue, whenFull, subscribe(controller.signal));
  return reply
    .type('text/event-stream; charset=utf-8')
    .header('X-Accel-Buffering', 'no')
    .send(Readable.from(queue.chunks(), { objectMode: false }));
}

async function fillQueue(
  queue: SendQueue,
  whenFull: StreamOptions['whenFull'],
  messages: AsyncIterable<StreamMessage>,
): Promise<void> {
  try {
    for await (const message of messages) {
      if (queue.isFull && whenFull === 'wait') await queue.waitForDrain();
      if (queue.isFull || queue.hasEnded) break;
      queue.add(message);
    }
  } catch (error) {
    queue.addError(error);
  }
  queue.end();
}

class SendQueue {
  /**
   * The unsent chunks, in order. The map key is the message's `coalesceKey` if it has one, or else
   * a sequence number.
   */
  readonly #chunks = new Map<string | number, string>();
  #lastKey = 0;
  #length = 0;
  hasEnded = false;
  #wake: () => void = () => undefined;
  #onDrain: () => void = () => undefined;

  constructor() {
    // Send something right away, so that the stream opens before the first message.
    this.#push(`retry: ${retryMs}\n\n`);
  }

  get isFull(): boolean {
    return this.#chunks.size >= queuedMessagesMax || this.#length >= queuedLengthMax;
  }

  /** Resolves when the queue is empty or the stream has ended. */
  async waitForDrain(): Promise<void> {
    if (this.hasEnded) return;
    await new Promise<void>((resolve) => {
      this.#onDrain = resolve;
    });
  }

  add({ data, id, coalesceKey }: StreamMessage): void {
    const idLine = id === undefined ? '' : `id: ${id}\n`;
    this.#push(`${idLine}data: ${JSON.stringify(data)}\n\n`, coalesceKey);
  }

  addKeepAlive(): void {
    if (this.#chunks.size === 0) this.#push(':\n\n');
  }

  addError(error: unknown): void {
    if (this.hasEnded) return;
    this.#push(`event: refusal\ndata: ${JSON.stringify(toErrorResponse(error).body)}\n\n`);
  }

  end(): void {
    this.hasEnded = true;
    this.#wake();
    this.#onDrain();
  }

  async *chunks(): AsyncGenerator<string> {
    for (;;) {
      while (this.#chunks.size > 0) yield this.#takeBatch();
      if (this.hasEnded) return;
      this.#onDrain();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
      // The first message of a burst ends the wait, so let the source add the others.
      await setImmediate();
    }
  }

  #takeBatch(): string {
    let batch = '';
    for (const [key, text] of this.#chunks) {
      this.#remove(key);
      batch += text;
      if (batch.length >= batchLength) break;
    }
    return batch;
  }

  #push(text: string, key: string | number = (this.#lastKey += 1)): void {
    this.#remove(key);
    this.#chunks.set(key, text);
    this.#length += text.length;
    this.#wake();
  }

  #remove(key: string | number): void {
    this.#length -= this.#chunks.get(key)?.length ?? 0;
    this.#chunks.delete(key);
  }
}
