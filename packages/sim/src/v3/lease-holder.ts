// A client that holds a key by a lease: it renews the lease for a while, then lets it run out. The key may
// not go before that, and not much later.
import { rpcs } from '@corral/etcd3';
import type { Prng } from '@corral/kit';
import type { Cluster } from '../machine/machine.js';
import { electionMsOf } from '../options/options.js';
import { call } from './call.js';

type Held = {
  readonly ttlMs: number;
  /** When the last renewal that was granted had been asked for. */
  renewedAt: number;
  /** When it heard of the last attempt; Infinity while it still renews. */
  leftAt: number;
};

export class LeaseHolder {
  readonly #world: Cluster;
  readonly #prng: Prng;
  readonly #name: string;
  /** By key. */
  readonly #held = new Map<string, Held>();
  #count = 0;
  #stopped = false;

  constructor(world: Cluster, number: number) {
    this.#world = world;
    this.#name = `holder${number}`;
    this.#prng = world.prng.fork(this.#name);
  }

  async start(): Promise<void> {
    while (!this.#stopped) {
      await this.#world.pause(500 * this.#prng.next());
      await this.#hold();
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  /** A key has gone. */
  lost(key: string): void {
    const held = this.#held.get(key);
    if (held === undefined) return;
    const { loop, options, verdicts } = this.#world;
    verdicts.count('v3 leases ended');
    // The clock of a member may run faster, or slower.
    const earliest = held.renewedAt + held.ttlMs / (1 + options.clockSpread);
    verdicts.expect(loop.now >= earliest, 'no v3 lease ends early', () => {
      return `${key} expired at ${loop.now} ms; the earliest allowed time is ${earliest} ms`;
    });
    const isCalm = Object.keys(options.everyMs).length === 0;
    const latest =
      held.leftAt + (2 * held.ttlMs + electionMsOf(options)) / (1 - options.clockSpread);
    verdicts.expect(!isCalm || loop.now <= latest, 'v3 leases end in time', () => {
      return `${key} expired at ${loop.now} ms; the latest allowed time is ${latest} ms`;
    });
  }

  async #hold(): Promise<void> {
    const { loop, machines } = this.#world;
    const machine = () => machines[this.#prng.below(machines.length)];
    const askedAt = loop.now;
    const granted = await call(this.#world, machine(), rpcs.leaseGrant, {
      ttl: 1 + this.#prng.below(2),
    });
    if (granted.kind !== 'ok') return;
    const { id, ttl } = granted.response;
    this.#count += 1;
    const key = `${this.#name}/${this.#count}`;
    const held: Held = { ttlMs: 1000 * ttl, renewedAt: askedAt, leftAt: Infinity };
    this.#held.set(key, held);
    await call(this.#world, machine(), rpcs.put, { key, value: key, lease: id });
    for (let left = this.#prng.below(5); left > 0 && !this.#stopped; left -= 1) {
      await this.#world.pause(held.ttlMs * 0.5 * this.#prng.next());
      const renewedAt = loop.now;
      const renewal = await call(this.#world, machine(), rpcs.leaseKeepAlive, { id });
      if (renewal.kind === 'ok' && renewal.response.ttl > 0) held.renewedAt = renewedAt;
    }
    held.leftAt = loop.now;
  }
}
