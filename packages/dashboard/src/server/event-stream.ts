// Server-sent events that a slow reader cannot make pile up: what is stale is replaced, not queued, and a stream
// with too much unread ends. A browser then connects again, and asks for what came after its last event.
import { Readable } from 'node:stream';
import type { Clock } from '@corral/kit';
import type { FastifyReply } from 'fastify';
import { refusalOf } from './refusals.js';

export type Message = {
  readonly data: unknown;
  /** By which a reader goes on after a pause. */
  readonly id?: number;
  /** An unread message is replaced by the next one of its kind. */
  readonly replaces?: string;
};

export type StreamOptions = {
  readonly clock: Clock;
  /** A source that has more than a slow reader takes waits, or ends where it cannot wait. */
  readonly whenFull: 'wait' | 'end';
};

/** A comment keeps the connection open, and finds readers that are gone. */
const commentMs = 15_000;
const retryMs = 1_000;
const unreadMax = 20_000;
const unreadLengthMax = 4 * 1024 * 1024;

/**
 * Sends what `subscribe` gives until the reader goes. An error is told as the last message, of the type `body`:
 * browsers do not ask again after any other status than 200.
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
    gone.abort(new Error('the reader is gone'));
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
  /** In the order in which they are sent. A message that may be replaced has its kind as key. */
  readonly #texts = new Map<string | number, string>();
  #added = 0;
  /** All texts together. */
  #length = 0;
  hasEnded = false;
  #wake: () => void = () => undefined;
  #onRoom: () => void = () => undefined;

  constructor() {
    // Opens the stream before there is anything to tell.
    this.#push(`retry: ${retryMs}\n\n`);
  }

  get isFull(): boolean {
    return this.#texts.size >= unreadMax || this.#length >= unreadLengthMax;
  }

  /** Resolves when all is read, or the stream has ended. */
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
      // This goes on with messages that are added meanwhile.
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
