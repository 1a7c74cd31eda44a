// A v3 client that attaches a key to a lease, renews the lease for a while, and then lets it
// expire. It checks that the key is deleted neither before the lease expires nor long after.
import { rpcs } from '@corral/v3-protocol';
import type { Prng } from '@corral/kit';
import type { SimContext } from '../machine/machine.js';
import { electionTimeoutMs } from '../options/options.js';
import { callV3 } from './call.js';

type HeldLease = {
  readonly ttlMs: number;
  /** The time at which the last successful renewal was sent. */
  renewedAt: number;
  /** When the client stopped renewing the lease, or Infinity if it has not yet. */
  abandonedAt: number;
};

export class LeaseHolder {
  readonly #sim: SimContext;
  readonly #prng: Prng;
  readonly #name: string;
  readonly #leases = new Map<string, HeldLease>();
  #keyCount = 0;
  #stopped = false;

  constructor(sim: SimContext, number: number) {
    this.#sim = sim;
    this.#name = `holder${number}`;
    this.#prng = sim.prng.fork(this.#name);
  }

  async start(): Promise<void> {
    while (!this.#stopped) {
      await this.#sim.sleep(500 * this.#prng.next());
      await this.#holdLease();
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  /**
   * If `key` belongs to one of this client's leases, checks that it was not deleted too early, or,
   * in a run without faults, too late.
   */
  onKeyDeleted(key: string): void {
    const lease = this.#leases.get(key);
    if (lease === undefined) return;
    const { loop, options, verdicts } = this.#sim;
    verdicts.count('v3 leases ended');
    // Allow for a member's clock running fast or slow.
    const earliest = lease.renewedAt + lease.ttlMs / (1 + options.clockSpread);
    verdicts.expect(loop.now >= earliest, 'no v3 lease ends early', () => {
      return `${key} expired at ${loop.now} ms; the earliest allowed time is ${earliest} ms`;
    });
    const isFaultFree = Object.keys(options.everyMs).length === 0;
    const latest =
      lease.abandonedAt +
      (2 * lease.ttlMs + electionTimeoutMs(options)) / (1 - options.clockSpread);
    verdicts.expect(!isFaultFree || loop.now <= latest, 'v3 leases end in time', () => {
      return `${key} expired at ${loop.now} ms; the latest allowed time is ${latest} ms`;
    });
  }

  async #holdLease(): Promise<void> {
    const { loop, machines } = this.#sim;
    const randomMachine = () => machines[this.#prng.below(machines.length)];
    const requestedAt = loop.now;
    const granted = await callV3(this.#sim, randomMachine(), rpcs.leaseGrant, {
      ttl: 1 + this.#prng.below(2),
    });
    if (granted.kind !== 'ok') return;
    const { id, ttl } = granted.response;
    this.#keyCount += 1;
    const key = `${this.#name}/${this.#keyCount}`;
    const lease: HeldLease = { ttlMs: 1000 * ttl, renewedAt: requestedAt, abandonedAt: Infinity };
    this.#leases.set(key, lease);
    await callV3(this.#sim, randomMachine(), rpcs.put, { key, value: key, lease: id });
    for (let remaining = this.#prng.below(5); remaining > 0 && !this.#stopped; remaining -= 1) {
      await this.#sim.sleep(lease.ttlMs * 0.5 * this.#prng.next());
      const renewedAt = loop.now;
      const renewal = await callV3(this.#sim, randomMachine(), rpcs.leaseKeepAlive, { id });
      if (renewal.kind === 'ok' && renewal.response.ttl > 0) lease.renewedAt = renewedAt;
    }
    lease.abandonedAt = loop.now;
  }
}
