// The assignments as the store has them now, for all parts of a daemon. They are read again soon after a
// change, and from time to time in case a watch hangs on a connection that is cut.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { Rounds, errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { Registry } from './registry.js';
import type { Assignments } from '../model/snapshot.js';

export type ClusterViewOptions = {
  readonly etcd: Pick<EtcdClient, 'watch'>;
  readonly prefix: string;
  readonly registry: Pick<Registry, 'assignments'>;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Without news. */
  readonly rereadMs: number;
  readonly isWatching: boolean;
};

/** Changes that come together are read together. */
const gatherMs = 50;
/** Each reading takes all units. With a thousand of them that come one by one, machines would do nothing else. */
const rest = 9;

export class ClusterView {
  readonly #options: ClusterViewOptions;
  readonly #listeners = new Set<(cluster: Assignments) => void>();
  readonly #rounds: Rounds;
  #watching = new AbortController();
  #latest: Assignments | undefined;
  #readAtMs = -Infinity;

  constructor(options: ClusterViewOptions) {
    this.#options = options;
    this.#rounds = new Rounds({
      clock: options.clock,
      periodMs: options.rereadMs,
      gatherMs,
      rest,
      round: () => this.#read(),
      logger: options.logger,
      failure: 'cannot read the registry',
    });
  }

  /** Undefined before the first answer of the store. */
  get latest(): Assignments | undefined {
    return this.#latest;
  }

  /** When the reading of the latest began: it has every change from before. */
  get readAtMs(): number {
    return this.#readAtMs;
  }

  /** Calls back after each reading, until the function that it returns is called. */
  onRead(listener: (cluster: Assignments) => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Reads soon, as after an outage. */
  refresh(): void {
    this.#rounds.wake();
  }

  async close(): Promise<void> {
    await this.#rounds.close();
    this.#watching.abort();
  }

  async #read(): Promise<void> {
    const beginMs = this.#options.clock.now();
    const cluster = await this.#options.registry.assignments();
    this.#latest = cluster;
    this.#readAtMs = beginMs;
    this.#watch(cluster.index + 1);
    for (const listener of this.#listeners) listener(cluster);
  }

  #watch(fromIndex: number): void {
    const { etcd, prefix, logger, isWatching } = this.#options;
    this.#watching.abort();
    if (!isWatching) return;
    const { signal } = (this.#watching = new AbortController());
    nextChange({ etcd, prefix, fromIndex, signal }).then(
      () => {
        if (!signal.aborted) this.#rounds.wake();
      },
      (error: unknown) => {
        logger.warn('cannot watch the registry; polling instead', {
          error: errorMessage(error),
        });
      },
    );
  }
}

/** etcd's code for an index whose history has been cleared. */
const historyCleared = 401;

/**
 * Resolves at the first change of units or machines whose index is `fromIndex` or later, also a past one,
 * and when `signal` aborts. That a machine has started a unit is no news, since nobody decides from it.
 */
async function nextChange(options: {
  readonly etcd: Pick<EtcdClient, 'watch'>;
  readonly prefix: string;
  readonly fromIndex: number;
  readonly signal: AbortSignal;
}): Promise<void> {
  const { etcd, prefix, fromIndex: waitIndex } = options;
  const found = new AbortController();
  const signal = AbortSignal.any([options.signal, found.signal]);
  const first = async (directory: string): Promise<void> => {
    const key = `${prefix.replace(/\/*$/, '')}/${directory}`;
    try {
      for await (const { node } of etcd.watch(key, { recursive: true, waitIndex, signal })) {
        if (!node.key.endsWith('/job-state')) return;
      }
    } catch (error) {
      if (!isEtcdError(error, historyCleared)) throw error;
    }
  };
  try {
    await Promise.race([first('job'), first('machines')]);
  } finally {
    found.abort();
  }
}
