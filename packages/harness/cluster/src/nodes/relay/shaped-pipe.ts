// Relays one direction of a connection, and applies a link rule to it. Delayed chunks wait in one
// queue, so jitter never reorders them. When the queue is full, or during a cut, the pipe stops
// reading and TCP backpressure slows the sender.
import type { Duplex } from 'node:stream';
import type { Clock, Prng, Timer } from '@corral/kit';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { LinkRule } from '../../model/runtime/runtime.js';

/** Roughly what the kernel buffers for a connection that is not being read. */
const queuedBytesMax = 4 * 1024 * 1024;

/** A socket, or a stream that behaves like one. */
export type Endpoint = Duplex & { resetAndDestroy(): unknown };

export class ShapedPipe {
  readonly #from: Endpoint;
  readonly #to: Endpoint;
  readonly #clock: Clock;
  readonly #prng: Prng;
  #rule: LinkRule = healthyLinkRule;
  #isPassthrough = true;
  /** The chunks that are waiting for delivery. An undefined chunk marks the end of the stream. */
  #queue: { readonly due: number; readonly chunk: Buffer | undefined }[] = [];
  #queuedBytes = 0;
  /** The time at which a throttled link finishes sending the bytes received so far. */
  #throttledUntil = 0;
  #timer: Timer | undefined;
  #isBlocked = false;

  constructor(options: { from: Endpoint; to: Endpoint; clock: Clock; prng: Prng }) {
    this.#from = options.from;
    this.#to = options.to;
    this.#clock = options.clock;
    this.#prng = options.prng;
  }

  start(): void {
    this.#from.on('data', (chunk: Buffer) => this.#push(chunk));
    this.#from.on('end', () => this.#push(undefined));
    this.#to.on('drain', () => {
      this.#isBlocked = false;
      this.#flush();
    });
    this.#updateBackpressure();
  }

  setRule(rule: LinkRule): void {
    this.#rule = rule;
    this.#isPassthrough =
      !rule.cut && rule.delayMs === 0 && rule.jitterMs === 0 && rule.bytesPerSecond === undefined;
    this.#flush();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #updateBackpressure(): void {
    const isFull = this.#queuedBytes >= queuedBytesMax;
    if (this.#rule.cut || this.#isBlocked || isFull) this.#from.pause();
    else this.#from.resume();
  }

  #push(chunk: Buffer | undefined): void {
    // The fast path for most chunks: no rule applies and nothing is queued.
    if (
      chunk !== undefined &&
      this.#isPassthrough &&
      this.#queue.length === 0 &&
      !this.#isBlocked
    ) {
      this.#isBlocked = !this.#to.write(chunk);
      if (this.#isBlocked) this.#updateBackpressure();
      return;
    }
    const { delayMs, jitterMs, bytesPerSecond } = this.#rule;
    const now = this.#clock.now();
    const bytes = chunk?.length ?? 0;
    if (bytesPerSecond !== undefined) {
      const transmitMs = (bytes / bytesPerSecond) * 1000;
      this.#throttledUntil = Math.max(now, this.#throttledUntil) + transmitMs;
    }
    const delay = delayMs + (jitterMs === 0 ? 0 : this.#prng.next() * jitterMs);
    const sentAt = bytesPerSecond === undefined ? now : this.#throttledUntil;
    const lastDue = this.#queue.at(-1)?.due ?? 0;
    this.#queue.push({ due: Math.max(lastDue, sentAt + delay), chunk });
    this.#queuedBytes += bytes;
    this.#flush();
  }

  #flush(): void {
    this.#timer?.cancel();
    while (!this.#rule.cut && !this.#isBlocked) {
      const [next] = this.#queue;
      if (next === undefined) break;
      const waitMs = next.due - this.#clock.now();
      if (waitMs > 0.5) {
        this.#timer = this.#clock.setTimer(Math.ceil(waitMs), () => this.#flush());
        break;
      }
      this.#queue.shift();
      this.#queuedBytes -= next.chunk?.length ?? 0;
      if (next.chunk === undefined) this.#to.end();
      else this.#isBlocked = !this.#to.write(next.chunk);
    }
    this.#updateBackpressure();
  }
}
