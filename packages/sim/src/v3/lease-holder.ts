// A v3 client that attaches a key to a lease, renews the lease for a while, and then lets it
// expire. The key must not be deleted before that, or much later.
import { rpcs } from '@corral/etcd3';
import type { Prng } from '@corral/kit';
import type { Cluster } from '../machine/machine.js';
import { electionMsOf } from '../options/options.js';
import { call } from './call.js';

type Held = {
  readonly ttlMs: number;
  /** The time at which the last successful renewal was sent. */
  renewedAt: number;
  /** The time at which the last renewal attempt finished. Infinity while the client is still renewing. */
  leftAt: number;
};

export class LeaseHolder {
  readonly #world: Cluster;
  readonly #prng: Prng;
  readonly #name: string;
  /** This client's leases, by key. */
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

  /** If `key` belongs to one of this client's leases, checks that it was deleted neither too early nor too late. */
  lost(key: string): void {
    const held = this.#held.get(key);
    if (held === undefined) return;
    const { loop, options, verdicts } = this.#world;
    verdicts.count('v3 leases ended');
    // Allow for a member's clock running fast or slow.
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
