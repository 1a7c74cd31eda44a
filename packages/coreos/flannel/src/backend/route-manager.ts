// Keeps the kernel's routes in sync with the leases. It runs after every lease change, and
// periodically because other programs may change routes too.
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { LeaseChanges } from '../lease-changes.js';
import { leaseName } from '../lease.js';
import type { Lease } from '../lease.js';
import { formatSubnet } from '../subnet.js';
import type { Subnet } from '../subnet.js';
import type { Backend, ExternalInterface } from './backend.js';
import { syncKernel } from './kernel.js';
import type { ProgramRunner } from './run-program.js';
import { emptyState } from './desired-state.js';

type RouteManagerOptions = {
  /** A backend that forwards packets, so its `info` is set. */
  readonly backend: Backend;
  readonly external: ExternalInterface;
  readonly run: ProgramRunner;
  readonly clock: Clock;
  readonly logger: Logger;
};

export class RouteManager {
  readonly #options: RouteManagerOptions;
  readonly #otherLeases = new Map<string, Lease>();
  #localSubnet: Subnet | undefined;
  /** Created once the node has a subnet. Until then, the kernel state is left unchanged. */
  #syncTask: PeriodicTask | undefined;

  constructor(options: RouteManagerOptions) {
    this.#options = options;
  }

  /** Sets this node's subnet. Call it before `applyLeaseChanges`. */
  setSubnet(subnet: Subnet): void {
    this.#localSubnet = subnet;
    this.#wake();
  }

  applyLeaseChanges({ added, removed }: LeaseChanges): void {
    const { backend, external, logger } = this.#options;
    for (const { subnet } of removed) this.#otherLeases.delete(leaseName(subnet));
    for (const lease of added) {
      const { subnet, holder } = lease;
      this.#otherLeases.delete(leaseName(subnet));
      // Skip unreadable leases. Also skip leases with this node's own address, such as an unused
      // reservation.
      if (holder === undefined || holder.publicIp === external.publicIp) continue;
      if (holder.backend?.type === backend.info?.type) {
        this.#otherLeases.set(leaseName(subnet), lease);
        continue;
      }
      logger.warn(`Ignoring non-${backend.info?.type ?? 'alloc'} subnet`, {
        subnet: formatSubnet(subnet),
        type: holder.backend?.type,
        node: holder.publicIp,
      });
    }
    this.#wake();
  }

  /** Stops syncing, but leaves the routes in place so that traffic continues. */
  async close(): Promise<void> {
    await this.#syncTask?.close();
  }

  #wake(): void {
    const { backend, run, clock, logger } = this.#options;
    this.#syncTask?.wake();
    this.#syncTask ??= new PeriodicTask({
      clock,
      logger,
      periodMs: 30_000,
      retryMs: 5_000,
      gatherMs: 50,
      failure: 'cannot set all routes to other nodes',
      round: () =>
        syncKernel(run, () => {
          const otherLeases = [...this.#otherLeases.values()];
          return this.#localSubnet === undefined
            ? emptyState
            : backend.desiredState(this.#localSubnet, otherLeases);
        }),
    });
  }
}
