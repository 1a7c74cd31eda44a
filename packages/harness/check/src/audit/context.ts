// What the audited clients of one API share, and the phases through which they go.
import { randomBytes } from 'node:crypto';
import type { Prng } from '@corral/kit';
import type { CheckSettings } from '../engine/schedule.js';
import type { StoreAddress } from '../workload/options.js';
import { hold } from '../workload/waits.js';
import { Ledger } from './ledger.js';

export type AuditOptions = {
  readonly members: readonly StoreAddress[];
  readonly proxies: readonly StoreAddress[];
  /** A store directory that nothing else writes to. */
  readonly directory: string;
  readonly settings: Pick<CheckSettings, 'valueBytesMax' | 'batchSizeMax' | 'bulkKeysMax'>;
  /** If set, the clients compact the v3 history to about this many revisions. Nothing else may compact it. */
  readonly retainedRevisions?: number | undefined;
  /** Whether a compaction is allowed now. */
  readonly mayCompact: () => boolean;
  /** Makes the clients avoid the known bugs of etcd's watches and leases. */
  readonly isRealEtcd: boolean;
  /** Whether a new leader restarts the TTLs of all leases, as etcd's does. */
  readonly restartsLeases: boolean;
  /** The factor by which the pauses between requests are lengthened. */
  readonly slowdown: number;
  readonly onViolation: (reason: string) => void;
};

/** A client runs until it has finished what the last phase requires of it, or until the audit is halted. */
export type AuditClient = {
  /** Completes "the cluster did not recover: " if the client does not finish. */
  readonly unfinished: string;
  /** A watcher finishes only after the final write, which follows the end of all other clients. */
  readonly isWatcher?: boolean;
  run(prng: Prng): Promise<void>;
};

/** The audited clients of one API. */
export type ApiAudit = {
  readonly context: AuditContext;
  readonly clients: readonly AuditClient[];
  /** Fills the ledger from a listing. Retries until it succeeds, or the audit is halted. */
  start(prng: Prng): Promise<void>;
  /** Makes the last write, and sets `finalRevision`. Retries in the same way. */
  writeFinalKey(prng: Prng): Promise<void>;
};

/** The keys are in groups, so that a request can name one key, a group or all of them. */
export const [groupCount, keysPerGroup] = [3, 6];
export const retryDelayMs = 50;
/** A client gives up on a node after this time. It is about as long as an election. */
export const writeTimeoutMs = 1_500;
/** The timeout of the requests that must succeed once, even on an overloaded machine. */
export const longTimeoutMs = 10_000;
const largeValueShare = 1 / 32;

export class AuditContext {
  readonly options: AuditOptions;
  readonly nodes: readonly StoreAddress[];
  readonly ledger: Ledger;
  /** Aborts when the audit is halted. */
  readonly signal: AbortSignal;

  /** The revision that every watch must reach. */
  finalRevision: number | undefined;
  readonly #finishing = new AbortController();
  readonly #padding: string;
  #valueCount = 0;

  constructor(options: AuditOptions, signal: AbortSignal) {
    this.options = options;
    this.nodes = [...options.members, ...options.proxies];
    this.ledger = new Ledger(options.onViolation);
    this.signal = signal;
    signal.addEventListener('abort', () => this.startFinishing());
    this.#padding = randomBytes(options.settings.valueBytesMax).toString('hex');
  }

  /** Call this once the cluster has recovered from the last fault. */
  startFinishing(): void {
    this.#finishing.abort();
  }

  isHalted(): boolean {
    return this.signal.aborted;
  }

  isRunning(): boolean {
    return !this.#finishing.signal.aborted;
  }

  isLedgerComplete(): boolean {
    return this.ledger.revision >= (this.finalRevision ?? Infinity);
  }

  report(violation: string | undefined): void {
    if (violation !== undefined) this.options.onViolation(violation);
  }

  /** Reports a linearizable response whose `revision` is older than one that was known before its request. */
  requireRevision(request: string, revision: number, newestBefore: number): void {
    if (revision < newestBefore)
      this.report(
        `${request} was served at revision ${revision}, although revision ${newestBefore} had been reported before it was sent`,
      );
  }

  /** Pauses for a random time with this mean, but only while the clients are running. */
  pause(prng: Prng, meanMs: number): Promise<void> {
    return hold(2 * prng.next() * meanMs * this.options.slowdown, this.#finishing.signal);
  }

  /** Returns a value that no other write has. Most are short. */
  createValue(prng: Prng, isLargest = false): string {
    const { valueBytesMax } = this.options.settings;
    const isLarge = prng.next() < largeValueShare;
    const bytes = isLargest ? valueBytesMax : isLarge ? prng.below(valueBytesMax) : 0;
    const offset = prng.below(valueBytesMax);
    this.#valueCount += 1;
    const value = `v${this.#valueCount}-${this.#padding.slice(offset, offset + bytes)}`;
    this.ledger.allowValue(value);
    return value;
  }

  /** Most batches have one request. */
  chooseBatchSize(prng: Prng): number {
    return prng.below(12) === 0 ? 1 + prng.below(this.options.settings.batchSizeMax) : 1;
  }

  /** Returns the timeout of a client that gives up early: from 1 ms to half a second, and mostly short. */
  choosePatienceMs(prng: Prng): number {
    return Math.round(2 ** (9 * prng.next()));
  }

  toGroup(group: number): string {
    return `${this.options.directory}/g${group % groupCount}`;
  }

  toKey(group: number, index: number): string {
    return `${this.toGroup(group)}/k${index % keysPerGroup}`;
  }

  chooseKey(prng: Prng): string {
    return this.toKey(prng.below(groupCount), prng.below(keysPerGroup));
  }
}
