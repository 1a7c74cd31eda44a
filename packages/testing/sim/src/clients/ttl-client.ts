// A v2 client that sets and refreshes keys with a TTL, and lets them expire.
import type { Prng } from '@corral/kit';
import type { SimContext, Machine } from '../machine/machine.js';

const keyCount = 5;

export class TtlClient {
  readonly #sim: SimContext;
  readonly #prng: Prng;
  #writeCount = 0;

  constructor(sim: SimContext) {
    this.#sim = sim;
    this.#prng = sim.prng.fork('leases');
  }

  /**
   * Returns the path of a key that still exists on the leader although the leader's clock says that
   * it has expired.
   */
  findOverdueKey({ process, backend }: Machine): string | undefined {
    for (let i = 0; i < keyCount; i += 1) {
      const path = keyPath(i);
      const result = backend?.store.get(path, { recursive: false, sorted: false });
      const expiration = result?.ok === true ? result.event.node.expiration : undefined;
      if (expiration !== undefined && expiration < (process?.wallTime() ?? 0)) return path;
    }
    return undefined;
  }

  start(): void {
    const { machines, options } = this.#sim;
    const next = (): void => {
      if (this.#sim.loop.now > options.faultyMs) return;
      const { process, backend } = machines[this.#prng.below(machines.length)] ?? {};
      const path = keyPath(this.#prng.below(keyCount));
      const refresh = this.#prng.next() < 0.2;
      const ttlMs = 1_000 * this.#prng.below(4);
      this.#writeCount += 1;
      const value = refresh ? '' : `lease ${this.#writeCount}`;
      if (process !== undefined && backend !== undefined) {
        process.after(0, () => {
          const expiration = Math.round(process.wallTime()) + ttlMs;
          const content = { path, value, dir: false, expiration, refresh };
          if (!refresh) void backend.write({ ...content, kind: 'set' });
          else void backend.write({ ...content, kind: 'update' });
        });
      }
      this.#sim.schedule(options.leaseMs * 2 * this.#prng.next(), next);
    };
    next();
  }
}

function keyPath(number: number): string {
  return `/1/leases/${number}`;
}
