// Sends server-sent events with bounded buffering. For a slow client, a newer message can replace a
// stale one, and a stream with too much unsent data is closed. The browser then reconnects and
// resumes after its last event.
import { Readable } from 'node:stream';
import type { Clock } from '@corral/kit';
import type { FastifyReply } from 'fastify';
import { refusalOf } from './refusals.js';

export type Message = {
  readonly data: unknown;
  /** The event ID, which a client uses to resume after a reconnection. */
  readonly id?: number;
  /** A coalescing key. This message replaces an unsent message with the same key. */
  readonly replaces?: string;
};

export type StreamOptions = {
  readonly clock: Clock;
  /**
   * What to do when the client is too slow: `wait` pauses the source, and `end` closes the stream,
   * for a source that cannot be paused.
   */
  readonly whenFull: 'wait' | 'end';
};

/** A periodic comment line keeps the connection open, and detects clients that have gone away. */
const commentMs = 15_000;
const retryMs = 1_000;
const unreadMax = 20_000;
const unreadLengthMax = 4 * 1024 * 1024;

/**
 * Streams the messages from `subscribe` until the client disconnects. An error is sent as a final
 * message of type `body`, because browsers do not reconnect after a status other than 200.
 */
export function sendEvents(
  reply: FastifyReply,
  { clock, whenFull }: StreamOptions,
  follow: (signal: AbortSignal) => AsyncIterable<Message>,
): FastifyReply {
  const gone = new AbortController();
  const unread = new Unread();
  const timer = clock.every(commentMs, () => unread.comment());
  reply.raw.once('close', () => {
    timer.cancel();
    gone.abort(new Error('the client disconnected'));
    unread.end();
  });
  void fill(unread, whenFull, follow(gone.signal));
  return reply
    .type('text/event-stream; charset=utf-8')
    .header('X-Accel-Buffering', 'no')
    .send(Readable.from(unread.texts(), { objectMode: false }));
}

async function fill(
  unread: Unread,
  whenFull: StreamOptions['whenFull'],
  messages: AsyncIterable<Message>,
): Promise<void> {
  try {
    for await (const message of messages) {
      if (unread.isFull && whenFull === 'wait') await unread.room();
      if (unread.isFull || unread.hasEnded) break;
      unread.add(message);
    }
  } catch (error) {
    unread.refuse(error);
  }
  unread.end();
}

class Unread {
  /**
   * The unsent chunks, in order. A replaceable message is stored under its coalescing key, and any
   * other under a sequence number.
   */
  readonly #texts = new Map<string | number, string>();
  #added = 0;
  /** The total length of all queued chunks. */
  #length = 0;
  hasEnded = false;
  #wake: () => void = () => undefined;
  #onRoom: () => void = () => undefined;

  constructor() {
    // Send something right away, so that the stream opens before the first message.
    this.#push(`retry: ${retryMs}\n\n`);
  }

  get isFull(): boolean {
    return this.#texts.size >= unreadMax || this.#length >= unreadLengthMax;
  }

  /** Resolves when the queue is empty or the stream has ended. */
  async room(): Promise<void> {
    if (this.hasEnded) return;
    await new Promise<void>((resolve) => {
      this.#onRoom = resolve;
    });
  }

  add({ data, id, replaces }: Message): void {
    const number = id === undefined ? '' : `id: ${id}\n`;
    this.#push(`${number}data: ${JSON.stringify(data)}\n\n`, replaces);
  }

  comment(): void {
    if (this.#texts.size === 0) this.#push(':\n\n');
  }

  refuse(error: unknown): void {
    if (this.hasEnded) return;
    this.#push(`event: refusal\ndata: ${JSON.stringify(refusalOf(error).refusal)}\n\n`);
  }

  end(): void {
    this.hasEnded = true;
    this.#wake();
    this.#onRoom();
  }

  async *texts(): AsyncGenerator<string> {
    for (;;) {
      // A Map iterator also visits entries that are added during the iteration.
      for (const [key, text] of this.#texts) {
        this.#drop(key);
        yield text;
      }
      if (this.hasEnded) return;
      this.#onRoom();
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  #push(text: string, key: string | number = (this.#added += 1)): void {
    this.#drop(key);
    this.#texts.set(key, text);
    this.#length += text.length;
    this.#wake();
  }

  #drop(key: string | number): void {
    this.#length -= this.#texts.get(key)?.length ?? 0;
    this.#texts.delete(key);
  }
}
