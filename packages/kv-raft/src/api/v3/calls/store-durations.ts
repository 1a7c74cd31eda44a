// Latency metrics for store operations, and a count of slow ones, under etcd's metric names.
import { Counter, DurationHistogram, exponentialBuckets } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { LeaseGrantResponse, Result } from '@corral/mvcc';
import { commandType } from '../machine/commands.js';

/** 0.1 ms to 52 s. */
const operationBuckets = exponentialBuckets(0.0001, 20);
/** 10 ms to 164 s. */
const hashBuckets = exponentialBuckets(0.01, 15);
/** 0.1 s to 410 s. */
const defragmentationBuckets = exponentialBuckets(0.1, 13);
/** 10 ms to 655 s. */
const snapshotBuckets = exponentialBuckets(0.01, 17);
/** 1 s to three months. */
const leaseTtlBuckets = exponentialBuckets(1, 24);

/** etcd's metric labels for the commands that it names differently. */
const etcdOperationNames: Readonly<Record<string, string>> = {
  compact: 'Compaction',
  leaseExpire: 'LeaseRevoke',
};

type Operation = {
  readonly name: string;
  readonly successLabels: string;
  readonly failureLabels: string;
};

/**
 * The name and metric labels of each command type. The labels are precomputed, because every
 * applied command needs them.
 */
const operations: ReadonlyMap<number, Operation> = new Map(
  Object.entries(commandType).map(([commandName, type]) => {
    const isAuthCommand = commandName.startsWith('user') || commandName.startsWith('role');
    const defaultName = `${isAuthCommand ? 'Auth' : ''}${commandName.slice(0, 1).toUpperCase()}${commandName.slice(1)}`;
    const name = etcdOperationNames[commandName] ?? defaultName;
    const labels = (success: boolean): string => `op="${name}",success="${success}",version="v3"`;
    return [type, { name, successLabels: labels(true), failureLabels: labels(false) }];
  }),
);

export class StoreDurations {
  readonly hashes = new DurationHistogram(
    hashBuckets,
    'etcd_mvcc_hash_duration_seconds',
  ).fromZero();
  readonly revisionHashes = new DurationHistogram(
    hashBuckets,
    'etcd_mvcc_hash_rev_duration_seconds',
  ).fromZero();
  readonly defragmentations = new DurationHistogram(
    defragmentationBuckets,
    'etcd_disk_backend_defrag_duration_seconds',
  ).fromZero();
  activeDefragmentations = 0;
  /** The durations of snapshot downloads, from the request to the last byte sent. */
  readonly snapshots = new DurationHistogram(
    snapshotBuckets,
    'etcd_disk_backend_snapshot_duration_seconds',
  ).fromZero();
  onSlow: ((operation: string, tookMs: number) => void) | undefined;
  readonly #applies = new DurationHistogram(operationBuckets, 'etcd_server_apply_duration_seconds');
  readonly #ranges = new DurationHistogram(operationBuckets, 'etcd_server_range_duration_seconds');
  readonly #leaseTtls = new DurationHistogram(
    leaseTtlBuckets,
    'etcd_debugging_lease_ttl_total',
  ).fromZero();
  readonly #slowCount = new Counter('etcd_server_slow_apply_total').fromZero();
  readonly #clock: Pick<Clock, 'now'>;
  readonly #slowMs: number;

  /** Operations that take longer than `slowMs` count as slow. */
  constructor(clock: Pick<Clock, 'now'>, slowMs: number) {
    this.#clock = clock;
    this.#slowMs = slowMs;
  }

  now(): number {
    return this.#clock.now();
  }

  recordApply(type: number, result: Result<unknown, unknown>, startedAt: number): void {
    const operation = operations.get(type);
    if (operation === undefined) return;
    const tookMs = this.#clock.now() - startedAt;
    const isSuccess = result.ok || result.error === 'compacted';
    this.#applies.add(tookMs, isSuccess ? operation.successLabels : operation.failureLabels);
    if (tookMs > this.#slowMs) this.#reportSlow(operation.name, tookMs);
    if (type === commandType.leaseGrant && result.ok) {
      const { ttl } = result.response as LeaseGrantResponse;
      this.#leaseTtls.add(1000 * ttl);
    }
  }

  /**
   * Records a range read. The histogram measures only the read itself, from `startedAt`. The check
   * for slow requests measures from `requestedAt`, so it includes the wait before the read.
   */
  recordRange(isSuccess: boolean, requestedAt: number, startedAt: number): void {
    const now = this.#clock.now();
    this.#ranges.add(now - startedAt, isSuccess ? 'success="true"' : 'success="false"');
    if (now - requestedAt > this.#slowMs) this.#reportSlow('read-only range', now - requestedAt);
  }

  recordReadOnlyTxn(startedAt: number): void {
    const tookMs = this.#clock.now() - startedAt;
    if (tookMs > this.#slowMs) this.#reportSlow('read-only txn', tookMs);
  }

  render(): string[] {
    return [
      this.#applies,
      this.#ranges,
      this.#slowCount,
      this.#leaseTtls,
      this.hashes,
      this.revisionHashes,
      this.defragmentations,
      this.snapshots,
    ].flatMap((metric) => metric.render());
  }

  #reportSlow(operation: string, tookMs: number): void {
    this.#slowCount.add();
    this.onSlow?.(operation, tookMs);
  }
}

/** Creates a logger for slow requests. It logs at most one line per second, because they come in bursts. */
export function createSlowRequestLogger(
  logger: Pick<Logger, 'warn'>,
  clock: Pick<Clock, 'now'>,
): NonNullable<StoreDurations['onSlow']> {
  let lastLoggedAt = -Infinity;
  let suppressedCount = 0;
  return (operation, tookMs) => {
    const now = clock.now();
    if (now - lastLoggedAt < 1_000) {
      suppressedCount += 1;
      return;
    }
    const suppressedField = suppressedCount === 0 ? {} : { othersSinceLastLine: suppressedCount };
    logger.warn('apply request took too long', {
      operation,
      tookMs: Math.round(tookMs),
      ...suppressedField,
    });
    lastLoggedAt = now;
    suppressedCount = 0;
  };
}
