// Compacts the history by itself, on the leader alone and at etcd's times. Every member notes the revisions
// that there were, so that a new leader goes on where the last one was. (etcd 3.5, v3compactor)
import { compactionRequest } from '@corral/etcd3';
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { commandType } from './machine/commands.js';
import { refusal } from './calls/refusals.js';
import type { V3Member } from './calls/v3-member.js';
import type { AutoCompaction } from '../../config/limits.js';

const hourMs = 3_600_000;
const revisionLookMs = 300_000;

/** Says at each look what is to be dropped. */
interface Schedule {
  readonly lookMs: number;
  look(newest: number, mayCompact: boolean): number | undefined;
  /** All below the revision that `check` gave is gone. */
  done(): void;
}

/** The history that is compacted. */
export interface History {
  /** The newest one. */
  readonly revision: number;
  /** This member is the one to compact it. */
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
      // Somebody else has done it.
      if (errorMessage(error) === refusal('compacted').message) this.#schedule.done();
      else this.#logger.warn('cannot compact the history', { revision, error });
    }
    this.#isCompacting = false;
  }
}

/** Looks ten times in a period, or in an hour when that is shorter, and compacts after a whole one. */
class PeriodicSchedule implements Schedule {
  readonly lookMs: number;
  readonly #clock: Clock;
  readonly #shortMs: number;
  readonly #keptMax: number;
  /** The newest revisions at the last looks; the first one is as old as the period. */
  readonly #revisions: number[];
  /** After the start the whole period has to go by. */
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
