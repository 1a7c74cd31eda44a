// Latency metrics for store operations, and a count of slow ones, under etcd's metric names.
import { Counter, Durations, doublingBounds } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { LeaseGrantResponse, Result } from '@corral/mvcc';
import { commandType } from '../machine/commands.js';

/** 0.1 ms to 52 s. */
const ofWork = doublingBounds(0.0001, 20);
/** 10 ms to 164 s. */
const ofHashes = doublingBounds(0.01, 15);
/** 0.1 s to 410 s. */
const ofDefragmentation = doublingBounds(0.1, 13);
/** 10 ms to 655 s. */
const ofSnapshots = doublingBounds(0.01, 17);
/** 1 s to three months. */
const ofLives = doublingBounds(1, 24);

/** The commands that etcd names differently. */
const otherNames: Readonly<Record<string, string>> = {
  compact: 'Compaction',
  leaseExpire: 'LeaseRevoke',
};

type Operation = { readonly name: string; readonly done: string; readonly failed: string };

/** Keyed by command type. The labels are precomputed, because every command needs them. */
const operations: ReadonlyMap<number, Operation> = new Map(
  Object.entries(commandType).map(([ours, type]) => {
    const isOfAuth = ours.startsWith('user') || ours.startsWith('role');
    const plain = `${isOfAuth ? 'Auth' : ''}${ours.slice(0, 1).toUpperCase()}${ours.slice(1)}`;
    const name = otherNames[ours] ?? plain;
    const labels = (success: boolean): string => `op="${name}",success="${success}",version="v3"`;
    return [type, { name, done: labels(true), failed: labels(false) }];
  }),
);

export class StoreTimes {
  readonly hashes = new Durations(ofHashes, 'etcd_mvcc_hash_duration_seconds').fromZero();
  readonly hashesOfRevisions = new Durations(
    ofHashes,
    'etcd_mvcc_hash_rev_duration_seconds',
  ).fromZero();
  readonly defragmentations = new Durations(
    ofDefragmentation,
    'etcd_disk_backend_defrag_duration_seconds',
  ).fromZero();
  /** The number of defragmentations in progress. */
  defragmenting = 0;
  /** Measured from the request to the last byte sent. */
  readonly snapshots = new Durations(
    ofSnapshots,
    'etcd_disk_backend_snapshot_duration_seconds',
  ).fromZero();
  /** Called for each operation that exceeds the slow threshold. */
  onSlow: ((operation: string, tookMs: number) => void) | undefined;
  readonly #applies = new Durations(ofWork, 'etcd_server_apply_duration_seconds');
  readonly #ranges = new Durations(ofWork, 'etcd_server_range_duration_seconds');
  readonly #leases = new Durations(ofLives, 'etcd_debugging_lease_ttl_total').fromZero();
  readonly #slow = new Counter('etcd_server_slow_apply_total').fromZero();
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

  applied(type: number, result: Result<unknown, unknown>, startedAt: number): void {
    const operation = operations.get(type);
    if (operation === undefined) return;
    const tookMs = this.#clock.now() - startedAt;
    const isDone = result.ok || result.error === 'compacted';
    this.#applies.add(tookMs, isDone ? operation.done : operation.failed);
    if (tookMs > this.#slowMs) this.#tellSlow(operation.name, tookMs);
    if (type === commandType.leaseGrant && result.ok) {
      const { ttl } = result.response as LeaseGrantResponse;
      this.#leases.add(1000 * ttl);
    }
  }

  /** The histogram covers only the read itself, but the slow check also includes the client's wait before it. */
  ranged(isDone: boolean, askedAt: number, beganAt: number): void {
    const now = this.#clock.now();
    this.#ranges.add(now - beganAt, isDone ? 'success="true"' : 'success="false"');
    if (now - askedAt > this.#slowMs) this.#tellSlow('read-only range', now - askedAt);
  }

  transacted(beganAt: number): void {
    const tookMs = this.#clock.now() - beganAt;
    if (tookMs > this.#slowMs) this.#tellSlow('read-only txn', tookMs);
  }

  render(): string[] {
    return [
      this.#applies,
      this.#ranges,
      this.#slow,
      this.#leases,
      this.hashes,
      this.hashesOfRevisions,
      this.defragmentations,
      this.snapshots,
    ].flatMap((one) => one.render());
  }

  #tellSlow(operation: string, tookMs: number): void {
    this.#slow.add();
    this.onSlow?.(operation, tookMs);
  }
}

/** Logs at most one line per second, because slow requests come in bursts. */
export function logOfSlow(
  logger: Pick<Logger, 'warn'>,
  clock: Pick<Clock, 'now'>,
): NonNullable<StoreTimes['onSlow']> {
  let lastAt = -Infinity;
  let unsaid = 0;
  return (operation, tookMs) => {
    const now = clock.now();
    if (now - lastAt < 1_000) {
      unsaid += 1;
      return;
    }
    const others = unsaid === 0 ? {} : { othersSinceLastLine: unsaid };
    logger.warn('apply request took too long', {
      operation,
      tookMs: Math.round(tookMs),
      ...others,
    });
    lastAt = now;
    unsaid = 0;
  };
}
