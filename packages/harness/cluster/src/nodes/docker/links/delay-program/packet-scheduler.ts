// Decides when each queued packet is released. As between process nodes (relay/shaped-pipe.ts), a
// packet never overtakes an earlier one of its link, and a new delay also applies to the packets that wait.
import type { Clock, Prng, Timer } from '@corral/kit';
import type { QueueDelay } from './protocol.js';

type PacketSchedulerOptions = {
  readonly clock: Pick<Clock, 'now' | 'setTimer'>;
  readonly prng: Pick<Prng, 'next'>;
  /** Releases all packets of `queue` up to `lastId`. */
  readonly release: (queue: number, lastId: number) => void;
};

type WaitingPacket = {
  readonly id: number;
  readonly bytes: number;
  readonly arrivedAt: number;
  /** The packet's share of `jitterMs`, from 0 to 1. */
  readonly jitterFraction: number;
};

type Link = {
  readonly packets: WaitingPacket[];
  /** The time at which the last released packet finished its transmission at the limited rate. */
  sentAt: number;
  timer?: Timer;
};

export class PacketScheduler {
  readonly #options: PacketSchedulerOptions;
  /** The state of each link, by the number of its queue. */
  readonly #links = new Map<number, Link>();
  #delays: readonly QueueDelay[] = [];

  constructor(options: PacketSchedulerOptions) {
    this.#options = options;
  }

  /** Replaces the delays of all queues. A queue that is not listed has no delay. */
  setDelays(delays: readonly QueueDelay[]): void {
    this.#delays = delays;
    for (const [queue, link] of this.#links) this.#releaseDue(queue, link);
  }

  add(queue: number, id: number, bytes = 0): void {
    const { clock, prng } = this.#options;
    const link = this.#links.get(queue) ?? { packets: [], sentAt: -Infinity };
    this.#links.set(queue, link);
    link.packets.push({ id, bytes, arrivedAt: clock.now(), jitterFraction: prng.next() });
    if (link.packets.length === 1) this.#releaseDue(queue, link);
  }

  #releaseDue(queue: number, link: Link): void {
    const { clock, release } = this.#options;
    const {
      delayMs = 0,
      jitterMs = 0,
      bytesPerSecond = Infinity,
    } = this.#delays.find((delay) => delay.queue === queue) ?? {};
    const now = clock.now();
    link.timer?.cancel();
    let dueCount = 0;
    for (const { arrivedAt, bytes, jitterFraction } of link.packets) {
      const sentAt = Math.max(arrivedAt, link.sentAt) + (bytes / bytesPerSecond) * 1000;
      const remainingMs = sentAt + delayMs + jitterFraction * jitterMs - now;
      if (remainingMs > 0) {
        link.timer = clock.setTimer(Math.ceil(remainingMs), () => this.#releaseDue(queue, link));
        break;
      }
      link.sentAt = sentAt;
      dueCount += 1;
    }
    const lastDue = link.packets.splice(0, dueCount).at(-1);
    if (lastDue !== undefined) release(queue, lastDue.id);
  }
}
