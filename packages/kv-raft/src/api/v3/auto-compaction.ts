// Compacts the history automatically, on the leader only and on etcd's schedule (etcd 3.5,
// v3compactor). Every member samples the revisions, so that a new leader continues where the
// previous one stopped.
import { compactionRequest } from '@corral/etcd3';
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { commandType } from './machine/commands.js';
import { refusal } from './calls/refusals.js';
import type { V3Member } from './calls/v3-member.js';
import type { AutoCompaction } from '../../config/limits.js';

const hourMs = 3_600_000;
const revisionLookMs = 300_000;

/** Decides at each check whether to compact, and to which revision. */
interface Schedule {
  readonly lookMs: number;
  look(newest: number, mayCompact: boolean): number | undefined;
  /** Called when the revision that `check` returned has been compacted. */
  done(): void;
}

/** The revision history to compact. */
export interface History {
  /** The current revision. */
  readonly revision: number;
  /** Only the leader compacts. */
  readonly isLed: boolean;
  compact(revision: number): Promise<unknown>;
}

export function historyOf(member: V3Member): History {
  return {
    get revision() {
      return member.machine.store.revision;
    },
    get isLed() {
      return member.backend.raft.role === 'leader';
    },
    compact: (revision) =>
      member.propose(commandType.compact, compactionRequest.encode({ revision })),
  };
}

export class AutoCompactor {
  readonly #history: History;
  readonly #logger: Logger;
  readonly #schedule: Schedule;
  readonly #timer: { cancel(): void };
  #isCompacting = false;

  constructor(history: History, wanted: AutoCompaction, clock: Clock, logger: Logger) {
    this.#history = history;
    this.#logger = logger;
    this.#schedule =
      wanted.mode === 'periodic'
        ? new PeriodicSchedule(wanted.periodMs, clock, history.revision)
        : new RevisionSchedule(wanted.revisions);
    this.#timer = clock.every(this.#schedule.lookMs, () => void this.#look(), {
      background: true,
    });
  }

  close(): void {
    this.#timer.cancel();
  }

  async #look(): Promise<void> {
    const history = this.#history;
    const mayCompact = history.isLed && !this.#isCompacting;
    const revision = this.#schedule.look(history.revision, mayCompact);
    if (revision === undefined) return;
    this.#isCompacting = true;
    try {
      await history.compact(revision);
      this.#logger.info('compacted the history', { revision });
      this.#schedule.done();
    } catch (error) {
      // A "compacted" error means that the revision was already compacted by someone else.
      if (errorMessage(error) === refusal('compacted').message) this.#schedule.done();
      else this.#logger.warn('cannot compact the history', { revision, error });
    }
    this.#isCompacting = false;
  }
}

/** Compacts once per period, or once per hour if that is shorter, and samples the revision ten times as often. */
class PeriodicSchedule implements Schedule {
  readonly lookMs: number;
  readonly #clock: Clock;
  readonly #shortMs: number;
  readonly #keptMax: number;
  /** The revision at each recent check. The first sample is one period old. */
  readonly #revisions: number[];
  /** Time between compactions. The first one waits for a full period. */
  #waitMs: number;
  #doneAt: number;

  constructor(periodMs: number, clock: Clock, newest: number) {
    this.#clock = clock;
    this.#shortMs = Math.min(periodMs, hourMs);
    this.lookMs = this.#shortMs / 10;
    this.#keptMax = Math.floor(periodMs / this.lookMs) + 1;
    this.#revisions = [newest];
    this.#waitMs = periodMs;
    this.#doneAt = clock.now();
  }

  look(newest: number, mayCompact: boolean): number | undefined {
    const [oldest] = this.#revisions;
    const isDue = mayCompact && this.#clock.now() - this.#doneAt >= this.#waitMs;
    if (isDue) this.#waitMs = this.#shortMs;
    this.#revisions.push(newest);
    if (this.#revisions.length > this.#keptMax) this.#revisions.shift();
    return isDue ? oldest : undefined;
  }

  done(): void {
    this.#doneAt = this.#clock.now();
  }
}

class RevisionSchedule implements Schedule {
  readonly lookMs = revisionLookMs;
  readonly #kept: number;
  #asked = 0;
  #last = 0;

  constructor(kept: number) {
    this.#kept = kept;
  }

  look(newest: number, mayCompact: boolean): number | undefined {
    const revision = newest - this.#kept;
    if (!mayCompact || revision <= 0 || revision === this.#last) return undefined;
    this.#asked = revision;
    return revision;
  }

  done(): void {
    this.#last = this.#asked;
  }
}
