// The v3 workload of a simulation: its clients, watchers and lease holders, and their checker.
import { V3Checker } from '../checkers/v3-checker.js';
import type { SimContext } from '../machine/machine.js';
import { V3Clients } from './clients.js';
import { LargeV3Client } from './large-client.js';
import { LeaseHolder } from './lease-holder.js';
import { V3Watcher } from './watcher.js';

export class V3Workload {
  readonly checker: V3Checker;
  readonly #sim: SimContext;
  readonly #clients: V3Clients;
  readonly #watchers: readonly V3Watcher[];
  readonly #leaseHolders: readonly LeaseHolder[];
  readonly #largeClient: LargeV3Client | undefined;

  constructor(sim: SimContext) {
    this.#sim = sim;
    this.checker = new V3Checker(sim.verdicts, {
      onChange: ({ key, version }) => {
        if (version === 0) for (const holder of this.#leaseHolders) holder.onKeyDeleted(key);
      },
      defer: (run) => sim.schedule(0, run),
    });
    this.#clients = new V3Clients(sim, this.checker);
    this.#watchers = [1, 2].map((number) => new V3Watcher(sim, this.checker, number));
    this.#leaseHolders = [1, 2].map((number) => new LeaseHolder(sim, number));
    const { largeKeys = 0 } = sim.options;
    if (largeKeys > 0) this.#largeClient = new LargeV3Client(sim, largeKeys);
  }

  start(): void {
    this.#clients.start();
    for (const watcher of this.#watchers) watcher.start();
    for (const holder of this.#leaseHolders) void holder.start();
    void this.#largeClient?.start();
  }

  stop(): void {
    this.#clients.stop();
    for (const holder of this.#leaseHolders) holder.stop();
    this.#largeClient?.stop();
  }

  findRecoveryProblem(): string | undefined {
    const pending = this.#clients.pending + (this.#largeClient?.pending ?? 0);
    if (pending > 0) return `${pending} v3 calls got no response`;
    const missing = this.#watchers.find(
      (watcher) => watcher.missingRevision !== undefined,
    )?.missingRevision;
    if (missing !== undefined) return `a v3 watcher has not received ${missing}`;
    const [lease] = this.#sim.leader?.v3?.store.leases() ?? [];
    return lease === undefined ? undefined : `lease ${lease.id} still exists`;
  }

  check(): void {
    for (const { host, v3, backend } of this.#sim.machines) {
      if (v3 !== undefined && backend !== undefined) this.checker.checkHash(host, v3.store);
    }
  }
}
