// Simulates directed links between members, with delay, loss, duplication, reordering, replay of
// old packets, and one-way or two-way partitions.
import type { Prng } from '@corral/kit';
import type { Message, NodeId } from '../../src/index.js';
import type { StoredSnapshot } from './disk.js';
import type { SimOptions } from './options.js';

/** A message, together with the snapshot data if it is a snapshot message. */
export type Packet = { readonly message: Message; readonly snapshot: StoredSnapshot | undefined };

export type NetworkHost = {
  readonly prng: Prng;
  now(): number;
  schedule(time: number, run: () => void): void;
  deliver(packet: Packet): void;
};

const replayBufferMax = 64;

export class Network {
  readonly #host: NetworkHost;
  readonly #options: SimOptions['network'];
  readonly #cutLinks = new Set<string>();
  readonly #cloggedUntil = new Map<string, number>();
  readonly #lastArrival = new Map<string, number>();
  readonly #replayBuffer: Packet[] = [];
  healed = false;

  constructor(host: NetworkHost, options: SimOptions['network']) {
    this.#host = host;
    this.#options = options;
  }

  cut(from: NodeId, to: NodeId): void {
    this.#cutLinks.add(`${from}>${to}`);
  }

  reconnect(from: NodeId, to: NodeId): void {
    this.#cutLinks.delete(`${from}>${to}`);
  }

  /** Holds back the messages sent before `time`, and delivers them together afterward. */
  clog(from: NodeId, to: NodeId, time: number): void {
    this.#cloggedUntil.set(`${from}>${to}`, time);
  }

  /** From now on, every message arrives and none is replayed. */
  heal(): void {
    this.healed = true;
    this.#cutLinks.clear();
    this.#cloggedUntil.clear();
  }

  /** Returns false if it is dropped. */
  send(packet: Packet): boolean {
    const { from, to } = packet.message;
    const link = `${from}>${to}`;
    if (this.#cutLinks.has(link)) return false;
    const { prng } = this.#host;
    if (this.healed) {
      this.#scheduleDelivery(packet, link, this.#options.delayMs);
      return true;
    }
    const { loss, duplicate, replay } = this.#options;
    if (replay > 0) this.#maybeReplay(packet, replay);
    if (loss > 0 && prng.next() < loss) return false;
    this.#scheduleDelivery(packet, link, this.#randomDelay());
    if (duplicate > 0 && prng.next() < duplicate)
      this.#scheduleDelivery(packet, link, this.#randomDelay());
    return true;
  }

  #randomDelay(): number {
    const { delayMs, tailMs } = this.#options;
    const { prng } = this.#host;
    return delayMs * (0.5 + prng.next()) - (tailMs > 0 ? Math.log(1 - prng.next()) * tailMs : 0);
  }

  #scheduleDelivery(packet: Packet, link: string, delay: number): void {
    const now = this.#host.now();
    let arrivalTime = Math.max(now, this.#cloggedUntil.get(link) ?? 0) + delay;
    if (!this.#options.reorder || this.healed) {
      arrivalTime = Math.max(arrivalTime, this.#lastArrival.get(link) ?? 0);
      this.#lastArrival.set(link, arrivalTime);
    }
    this.#host.schedule(arrivalTime, () => {
      // Cutting a link also drops the packets in flight.
      if (!this.#cutLinks.has(link)) this.#host.deliver(packet);
    });
  }

  #maybeReplay(packet: Packet, probability: number): void {
    const { prng } = this.#host;
    if (this.#replayBuffer.length < replayBufferMax) this.#replayBuffer.push(packet);
    else if (prng.next() < 0.3) this.#replayBuffer[prng.below(replayBufferMax)] = packet;
    if (prng.next() >= probability) return;
    const replayed = this.#replayBuffer[prng.below(this.#replayBuffer.length)]!;
    const { from, to } = replayed.message;
    const arrivalTime = this.#host.now() + this.#randomDelay();
    this.#host.schedule(arrivalTime, () => {
      if (!this.healed && !this.#cutLinks.has(`${from}>${to}`)) this.#host.deliver(replayed);
    });
  }
}
