// The v3 workload of a simulation: its clients, watchers and lease holders, and their checker.
import { V3Judge } from '../judges/v3-judge.js';
import type { Cluster } from '../machine/machine.js';
import { V3Clients } from './clients.js';
import { LargeUser } from './large-user.js';
import { LeaseHolder } from './lease-holder.js';
import { V3Watcher } from './watcher.js';

export class V3Cluster {
  readonly judge: V3Judge;
  readonly #world: Cluster;
  readonly #clients: V3Clients;
  readonly #watchers: readonly V3Watcher[];
  readonly #holders: readonly LeaseHolder[];
  readonly #large: LargeUser | undefined;

  constructor(world: Cluster) {
    this.#world = world;
    this.judge = new V3Judge(world.verdicts, {
      onChange: ({ key, version }) => {
        if (version === 0) for (const holder of this.#holders) holder.lost(key);
      },
      later: (run) => world.later(0, run),
    });
    this.#clients = new V3Clients(world, this.judge);
    this.#watchers = [1, 2].map((number) => new V3Watcher(world, this.judge, number));
    this.#holders = [1, 2].map((number) => new LeaseHolder(world, number));
    const { largeKeys = 0 } = world.options;
    if (largeKeys > 0) this.#large = new LargeUser(world, largeKeys);
  }

  start(): void {
    this.#clients.start();
    for (const watcher of this.#watchers) watcher.start();
    for (const holder of this.#holders) void holder.start();
    void this.#large?.start();
  }

  stop(): void {
    this.#clients.stop();
    for (const holder of this.#holders) holder.stop();
    this.#large?.stop();
  }

  unsettled(): string | undefined {
    const pending = this.#clients.pending + (this.#large?.pending ?? 0);
    if (pending > 0) return `${pending} v3 calls got no response`;
    const missing = this.#watchers.find((watcher) => watcher.missing !== undefined)?.missing;
    if (missing !== undefined) return `a v3 watcher has not received ${missing}`;
    const [lease] = this.#world.leader?.v3?.store.leases() ?? [];
    return lease === undefined ? undefined : `lease ${lease.id} still exists`;
  }

  check(): void {
    for (const { host, v3, backend } of this.#world.machines) {
      if (v3 !== undefined && backend !== undefined) this.judge.compare(host, v3.store);
    }
  }
}
