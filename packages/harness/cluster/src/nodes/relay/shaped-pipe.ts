// Relays one direction of a connection, and applies a link rule to it. Delayed chunks wait in one
// queue, so jitter never reorders them. A new rule also applies to the queued chunks. When the queue
// is full, or during a cut, the pipe stops reading and TCP backpressure slows the sender.
import type { Duplex } from 'node:stream';
import type { Clock, Prng, Timer } from '@corral/kit';
import { healthyLinkRule } from '../../model/runtime/runtime.js';
import type { LinkRule } from '../../model/runtime/runtime.js';

/** Roughly what the kernel buffers for a connection that is not being read. */
const queuedBytesMax = 4 * 1024 * 1024;

/** A socket, or a stream that behaves like one. */
export type Endpoint = Duplex & { resetAndDestroy(): unknown };

type QueuedChunk = {
  /** Undefined marks the end of the stream. */
  readonly chunk: Buffer | undefined;
  /** The chunk's share of the rule's `jitterMs`, from 0 to 1. */
  readonly jitterFraction: number;
  /** The time at which the chunk finishes its transmission at the limited rate. Its delay starts then. */
  sentAt: number;
};

export class ShapedPipe {
  readonly #from: Endpoint;
  readonly #to: Endpoint;
  readonly #clock: Clock;
  readonly #prng: Prng;
  #rule: LinkRule = healthyLinkRule;
  #isPassthrough = true;
  readonly #queue: QueuedChunk[] = [];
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
    this.#rescheduleBacklog(rule);
    this.#rule = rule;
    this.#isPassthrough =
      !rule.cut && rule.delayMs === 0 && rule.jitterMs === 0 && rule.bytesPerSecond === undefined;
    this.#flush();
  }

  stop(): void {
    this.#timer?.cancel();
  }

  /** Recomputes the send times of the queued chunks, so that the bytes not yet sent use the new rate limit. */
  #rescheduleBacklog({ bytesPerSecond: newRate = Infinity }: LinkRule): void {
    const oldRate = this.#rule.bytesPerSecond;
    if (oldRate === undefined) return;
    const now = this.#clock.now();
    const reschedule = (time: number): number =>
      time <= now ? time : now + ((time - now) * oldRate) / newRate;
    for (const queued of this.#queue) queued.sentAt = reschedule(queued.sentAt);
    this.#throttledUntil = reschedule(this.#throttledUntil);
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
    const { jitterMs, bytesPerSecond = Infinity } = this.#rule;
    const bytes = chunk?.length ?? 0;
    const transmitMs = (bytes / bytesPerSecond) * 1000;
    this.#throttledUntil = Math.max(this.#clock.now(), this.#throttledUntil) + transmitMs;
    this.#queue.push({
      chunk,
      jitterFraction: jitterMs === 0 ? 0 : this.#prng.next(),
      sentAt: this.#throttledUntil,
    });
    this.#queuedBytes += bytes;
    this.#flush();
  }

  #flush(): void {
    this.#timer?.cancel();
    while (!this.#rule.cut && !this.#isBlocked) {
      const [next] = this.#queue;
      if (next === undefined) break;
      const { delayMs, jitterMs } = this.#rule;
      const waitMs = next.sentAt + delayMs + next.jitterFraction * jitterMs - this.#clock.now();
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
