// Keeps the subnet of a node for as long as it runs, and tells of the leases of others. All leases are read
// again soon after a change, and each minute in case a watch hangs on a connection that is cut.
import { Rounds, errorMessage, silentLogger } from '@corral/kit';
import { claimSubnet } from './claim.js';
import type { ClaimOptions, Claimed } from './claim.js';
import { FlannelError } from './errors.js';
import { leaseChanges } from './lease-changes.js';
import type { LeaseChanges } from './lease-changes.js';
import type { Lease } from './lease.js';
import { formatSubnet, overlap } from './subnet.js';
import type { Subnet } from './subnet.js';

export type LeaseKeeperOptions = Omit<ClaimOptions, 'signal'> & {
  /** The subnet before this start; the node gets it again if it can. */
  readonly previous?: Subnet | undefined;
  /** Called when the node has its subnet, and when it has got another one; again after an error. */
  readonly onSubnet: (subnet: Subnet) => void;
  /** The leases of other nodes, first all of them. */
  readonly onChanges?: (changes: LeaseChanges) => void;
};

export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  readonly #closing = new AbortController();
  readonly #rounds: Rounds;
  #watching = new AbortController();
  #subnet: Subnet | undefined;
  #others: readonly Lease[] = [];
  /** The last one that was told, until all is well again. */
  #problem: string | undefined;

  constructor(options: LeaseKeeperOptions) {
    this.#options = options;
    this.#rounds = new Rounds({
      clock: options.clock,
      periodMs: 60_000,
      retryMs: 1_000,
      gatherMs: 50,
      rest: 9,
      round: () => this.#round(),
      // Told here, since one problem may follow another.
      logger: silentLogger,
      failure: '',
    });
  }

  /** The lease stays: the node gets its subnet again when it comes back within a day. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#watching.abort();
    await this.#rounds.close();
  }

  async #round(): Promise<void> {
    const { signal } = this.#closing;
    const preferred = this.#subnet ?? this.#options.previous;
    // A refused claim's own changes are no news.
    this.#watching.abort();
    try {
      const claimed = await claimSubnet({ ...this.#options, signal }, preferred);
      if (signal.aborted) return;
      this.#watch(claimed.index + 1);
      this.#tell(claimed);
    } catch (error) {
      if (signal.aborted) return;
      this.#tellProblem(error);
      // A node with the same address is not asked again at once.
      if (!(error instanceof FlannelError && error.code === 'E_ADDRESS_IN_USE')) throw error;
    }
  }

  #tellProblem(error: unknown): void {
    const problem = error instanceof FlannelError ? error.message : 'etcd request failed';
    if (problem !== this.#problem) {
      const what =
        this.#subnet === undefined ? 'no subnet acquired yet' : 'cannot maintain the lease';
      this.#options.logger.warn(what, { error: errorMessage(error) });
    }
    this.#problem = problem;
  }

  #tell({ subnet, leases }: Claimed): void {
    const { logger, onSubnet, onChanges } = this.#options;
    this.#problem = undefined;
    const before = this.#subnet;
    if (before?.first !== subnet.first) {
      onSubnet(subnet);
      this.#subnet = subnet;
      const fields = { subnet: formatSubnet(subnet) };
      if (before === undefined) logger.info('acquired a subnet', fields);
      else logger.warn('lost the subnet and acquired another', fields);
    }
    const others = leases.filter((lease) => !overlap(lease.subnet, subnet));
    const changes = leaseChanges(this.#others, others);
    this.#others = others;
    for (const lease of changes.added.filter(({ holder }) => holder === undefined)) {
      logger.warn('cannot read a lease', { subnet: formatSubnet(lease.subnet), text: lease.text });
    }
    if (changes.added.length + changes.removed.length > 0) onChanges?.(changes);
  }

  #watch(fromIndex: number): void {
    const { registry, logger } = this.#options;
    const { signal } = (this.#watching = new AbortController());
    registry.nextChange(fromIndex, signal).then(
      () => {
        if (!signal.aborted) this.#rounds.wake();
      },
      (error: unknown) => {
        logger.warn('cannot watch the leases; polling instead', {
          error: errorMessage(error),
        });
      },
    );
  }
}
