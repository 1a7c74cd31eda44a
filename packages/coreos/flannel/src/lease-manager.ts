// Maintains a node's subnet lease while it runs, and reports the leases of other nodes. It rereads
// all leases shortly after a change, and once a minute in case a watch hangs on a broken
// connection.
import {
  PeriodicTask,
  errorFields,
  errorMessage,
  etcdProblemPrefix,
  silentLogger,
} from '@corral/kit';
import type { ProblemListener } from '@corral/kit';
import { acquireSubnet } from './acquire-subnet.js';
import type { AcquireSubnetOptions, AcquireSubnetResult } from './acquire-subnet.js';
import { FlannelError } from './errors.js';
import { diffLeases } from './lease-changes.js';
import type { LeaseChanges } from './lease-changes.js';
import type { Lease } from './lease.js';
import { formatSubnet, overlap } from './subnet.js';
import type { Subnet } from './subnet.js';

export type LeaseManagerOptions = Omit<AcquireSubnetOptions, 'signal'> & {
  /** The node's subnet from before this start, which it gets again if possible. */
  readonly previous?: Subnet | undefined;
  /** Called when the node acquires a subnet, and whenever that changes. If it throws, it is called again. */
  readonly onSubnet: (subnet: Subnet) => void;
  /** Receives changes to the leases of other nodes. The first call reports all of them as added. */
  readonly onChanges?: (changes: LeaseChanges) => void;
  /** Notified while the lease cannot be acquired or renewed. */
  readonly onProblem?: ProblemListener;
};

export class LeaseManager {
  readonly #options: LeaseManagerOptions;
  readonly #closeController = new AbortController();
  readonly #syncTask: PeriodicTask;
  #watchController = new AbortController();
  #subnet: Subnet | undefined;
  #otherLeases: readonly Lease[] = [];
  /**
   * The last problem that was logged, so that it is not logged repeatedly. It is cleared once the
   * lease has been acquired or renewed.
   */
  #lastProblem: string | undefined;

  constructor(options: LeaseManagerOptions) {
    this.#options = options;
    this.#syncTask = new PeriodicTask({
      clock: options.clock,
      periodMs: 60_000,
      retryMs: 1_000,
      gatherMs: 50,
      rest: 9,
      round: () => this.#sync(),
      // Disable the task's own logging. `#logProblem` logs failures instead, so that a different
      // problem is reported even if it directly follows another.
      logger: silentLogger,
      failure: '',
    });
  }

  /**
   * Stops maintaining the lease but does not release it, so the node gets the same subnet if it
   * returns within a day.
   */
  async close(): Promise<void> {
    this.#closeController.abort();
    this.#watchController.abort();
    await this.#syncTask.close();
  }

  async #sync(): Promise<void> {
    const { signal } = this.#closeController;
    const preferred = this.#subnet ?? this.#options.previous;
    // Stop watching first. A failed attempt may still write to leases, and those writes must not
    // trigger another attempt.
    this.#watchController.abort();
    try {
      const result = await acquireSubnet({ ...this.#options, signal }, preferred);
      if (signal.aborted) return;
      this.#watch(result.index + 1);
      this.#notify(result);
    } catch (error) {
      if (signal.aborted) return;
      this.#logProblem(error);
      // Rethrow to trigger a quick retry, unless another node uses the same address. In that case, each
      // attempt would modify the other node's lease.
      if (!(error instanceof FlannelError && error.code === 'E_ADDRESS_IN_USE')) throw error;
    }
  }

  #logProblem(error: unknown): void {
    const problem = error instanceof FlannelError ? error.message : 'etcd request failed';
    if (problem !== this.#lastProblem) {
      const message =
        this.#subnet === undefined ? 'no subnet acquired yet' : 'cannot maintain the lease';
      this.#options.logger.warn(message, errorFields(error));
      const prefix = error instanceof FlannelError ? 'cannot lease a subnet: ' : etcdProblemPrefix;
      this.#options.onProblem?.(`${prefix}${errorMessage(error)}`);
    }
    this.#lastProblem = problem;
  }

  #notify({ subnet, leases }: AcquireSubnetResult): void {
    const { logger, onSubnet, onChanges } = this.#options;
    const previousSubnet = this.#subnet;
    if (previousSubnet?.first !== subnet.first) {
      onSubnet(subnet);
      this.#subnet = subnet;
      const fields = { subnet: formatSubnet(subnet) };
      if (previousSubnet === undefined) logger.info('acquired a subnet', fields);
      else logger.warn('lost the subnet and acquired another', fields);
    }
    if (this.#lastProblem !== undefined) this.#options.onProblem?.('');
    this.#lastProblem = undefined;
    const otherLeases = leases.filter((lease) => !overlap(lease.subnet, subnet));
    const changes = diffLeases(this.#otherLeases, otherLeases);
    this.#otherLeases = otherLeases;
    for (const lease of changes.added.filter(({ holder }) => holder === undefined)) {
      logger.warn('cannot read a lease', { subnet: formatSubnet(lease.subnet), text: lease.text });
    }
    if (changes.added.length + changes.removed.length > 0) onChanges?.(changes);
  }

  #watch(fromIndex: number): void {
    const { registry, logger } = this.#options;
    const { signal } = (this.#watchController = new AbortController());
    registry.nextChange(fromIndex, signal).then(
      () => {
        if (!signal.aborted) this.#syncTask.wake();
      },
      (error: unknown) => {
        logger.warn('cannot watch the leases; polling instead', {
          ...errorFields(error),
        });
      },
    );
  }
}
