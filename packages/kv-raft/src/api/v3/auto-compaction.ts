// Compacts the history automatically, on the leader only and on etcd's schedule (etcd 3.5,
// v3compactor). Every member samples the revisions, so that a new leader continues where the
// previous one stopped.
import { compactionRequest } from '@corral/v3-protocol';
import { errorFields, errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { commandType } from './machine/commands.js';
import { etcdError } from './calls/errors.js';
import type { V3Member } from './calls/v3-member.js';
import type { AutoCompaction } from '../../config/limits.js';

const hourMs = 3_600_000;
const revisionCheckIntervalMs = 300_000;

/** Decides at each check whether to compact, and to which revision. */
interface CompactionSchedule {
  readonly checkIntervalMs: number;
  check(currentRevision: number, mayCompact: boolean): number | undefined;
  /** Called when the revision that `check` returned has been compacted. */
  markCompacted(): void;
}

export interface CompactionTarget {
  readonly revision: number;
  /** Only the leader compacts. */
  readonly isLeader: boolean;
  compact(revision: number): Promise<unknown>;
}

export function compactionTargetOf(member: V3Member): CompactionTarget {
  return {
    get revision() {
      return member.machine.store.revision;
    },
    get isLeader() {
      return member.backend.raft.role === 'leader';
    },
    compact: (revision) =>
      member.propose(commandType.compact, compactionRequest.encode({ revision })),
  };
}

export class AutoCompactor {
  readonly #target: CompactionTarget;
  readonly #logger: Logger;
  readonly #schedule: CompactionSchedule;
  readonly #timer: { cancel(): void };
  #isCompacting = false;

  constructor(target: CompactionTarget, config: AutoCompaction, clock: Clock, logger: Logger) {
    this.#target = target;
    this.#logger = logger;
    this.#schedule =
      config.mode === 'periodic'
        ? new PeriodicSchedule(config.periodMs, clock, target.revision)
        : new RevisionSchedule(config.revisions);
    this.#timer = clock.every(this.#schedule.checkIntervalMs, () => void this.#check(), {
      background: true,
    });
  }

  close(): void {
    this.#timer.cancel();
  }

  async #check(): Promise<void> {
    const target = this.#target;
    const mayCompact = target.isLeader && !this.#isCompacting;
    const revision = this.#schedule.check(target.revision, mayCompact);
    if (revision === undefined) return;
    this.#isCompacting = true;
    try {
      await target.compact(revision);
      this.#logger.info('compacted the history', { revision });
      this.#schedule.markCompacted();
    } catch (error) {
      // A "compacted" error means that the revision was already compacted by someone else.
      if (errorMessage(error) === etcdError('compacted').message) this.#schedule.markCompacted();
      else this.#logger.warn('cannot compact the history', { revision, ...errorFields(error) });
    }
    this.#isCompacting = false;
  }
}

/**
 * Compacts revisions that are older than the retention period. It runs once per period or once per
 * hour, whichever is more often, and samples the revision ten times between runs.
 */
class PeriodicSchedule implements CompactionSchedule {
  readonly checkIntervalMs: number;
  readonly #clock: Clock;
  readonly #compactIntervalMs: number;
  readonly #samplesMax: number;
  /**
   * The revision that was sampled at each recent check, oldest first. Once the list is full, the
   * oldest sample is one retention period old.
   */
  readonly #revisions: number[];
  /**
   * The time to wait before the next compaction. It is the full retention period at first, then
   * `#compactIntervalMs`.
   */
  #waitMs: number;
  #lastCompactedAt: number;

  constructor(periodMs: number, clock: Clock, currentRevision: number) {
    this.#clock = clock;
    this.#compactIntervalMs = Math.min(periodMs, hourMs);
    this.checkIntervalMs = this.#compactIntervalMs / 10;
    this.#samplesMax = Math.floor(periodMs / this.checkIntervalMs) + 1;
    this.#revisions = [currentRevision];
    this.#waitMs = periodMs;
    this.#lastCompactedAt = clock.now();
  }

  check(currentRevision: number, mayCompact: boolean): number | undefined {
    const [oldest] = this.#revisions;
    const isDue = mayCompact && this.#clock.now() - this.#lastCompactedAt >= this.#waitMs;
    if (isDue) this.#waitMs = this.#compactIntervalMs;
    this.#revisions.push(currentRevision);
    if (this.#revisions.length > this.#samplesMax) this.#revisions.shift();
    return isDue ? oldest : undefined;
  }

  markCompacted(): void {
    this.#lastCompactedAt = this.#clock.now();
  }
}

class RevisionSchedule implements CompactionSchedule {
  readonly checkIntervalMs = revisionCheckIntervalMs;
  readonly #retention: number;
  #requestedRevision = 0;
  #compactedRevision = 0;

  constructor(retention: number) {
    this.#retention = retention;
  }

  check(currentRevision: number, mayCompact: boolean): number | undefined {
    const revision = currentRevision - this.#retention;
    if (!mayCompact || revision <= 0 || revision === this.#compactedRevision) return undefined;
    this.#requestedRevision = revision;
    return revision;
  }

  markCompacted(): void {
    this.#compactedRevision = this.#requestedRevision;
  }
}
