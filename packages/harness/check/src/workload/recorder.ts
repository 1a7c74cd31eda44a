// Records a running workload's operations and counts, and notifies callers that wait for progress.
// To fit a million operations in memory, it keeps only what the history needs, and shares equal key
// versions between operations.
import type { Operation, KeyVersion } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { isProgress } from './traffic.js';

const failuresMax = 20;

export type OperationCounts = {
  readonly operations: number;
  /** The number of writes that the store acknowledged. */
  readonly acknowledged: number;
  /** The number of requests that no member accepted, plus reads that failed. */
  readonly notTaken: number;
  /** The number of writes that got no response. */
  readonly unknown: number;
};

export class Recorder {
  #operations: Operation[] = [];
  readonly #latest = new Map<string, KeyVersion>();
  readonly #waiters = new Set<{ readonly target: number; readonly reached: () => void }>();
  readonly #failures: string[] = [];
  readonly #tracksLatest: boolean;
  #lastClient = 0;
  #acknowledged = 0;
  #notTaken = 0;
  #unknown = 0;

  /** `tracksLatest` enables `latest()`. Disable it for keys that are written only once. */
  constructor(options: { readonly tracksLatest: boolean }) {
    this.#tracksLatest = options.tracksLatest;
  }

  get operations(): readonly Operation[] {
    return this.#operations;
  }

  get counts(): OperationCounts {
    return {
      operations: this.#operations.length,
      acknowledged: this.#acknowledged,
      notTaken: this.#notTaken,
      unknown: this.#unknown,
    };
  }

  get failures(): readonly string[] {
    return this.#failures;
  }

  newClient(): number {
    this.#lastClient += 1;
    return this.#lastClient;
  }

  latest(key: string): KeyVersion | undefined {
    return this.#latest.get(key);
  }

  add(operation: Operation, failure?: string): void {
    this.#operations.push(this.#deduplicate(operation));
    const { kind } = operation.outcome;
    if (kind === 'not-taken') this.#notTaken += 1;
    if (kind === 'unknown') this.#unknown += 1;
    if (failure !== undefined && kind !== 'refused') {
      this.#failures.push(failure);
      if (this.#failures.length > failuresMax) this.#failures.shift();
    }
    if (!isProgress(operation)) return;
    this.#acknowledged += 1;
    for (const waiter of this.#waiters) {
      if (this.#acknowledged < waiter.target) continue;
      this.#waiters.delete(waiter);
      waiter.reached();
    }
  }

  revise(transform: (operations: readonly Operation[]) => readonly Operation[]): void {
    const revised = transform(this.#operations);
    if (revised !== this.#operations) this.#operations = [...revised];
  }

  /** Resolves to true when `count` more writes have been acknowledged, or to false after `withinMs` or an abort. */
  async progress(count: number, withinMs: number, signal?: AbortSignal): Promise<boolean> {
    if (count <= 0) return true;
    const reached = new AbortController();
    const waiter = { target: this.#acknowledged + count, reached: () => reached.abort() };
    this.#waiters.add(waiter);
    const endOfWait = AbortSignal.any([reached.signal, ...(signal ? [signal] : [])]);
    await systemClock.sleep(withinMs, { signal: endOfWait }).catch(() => undefined);
    this.#waiters.delete(waiter);
    return reached.signal.aborted;
  }

  #deduplicate(operation: Operation): Operation {
    const { key, outcome } = operation;
    if (outcome.kind !== 'ok' || !this.#tracksLatest) return operation;
    const latest = this.#latest.get(key);
    const share = (version: KeyVersion | undefined): KeyVersion | undefined =>
      isSameVersion(version, latest) ? latest : version;
    const node = share(outcome.node);
    const previous = share(outcome.previous);
    if (node !== undefined) {
      if (node.modifiedIndex > (latest?.modifiedIndex ?? 0)) this.#latest.set(key, node);
    } else this.#latest.delete(key);
    return { ...operation, outcome: { ...outcome, node, previous } };
  }
}

/**
 * Returns whether two versions have the same indexes and the same value. The value matters, because if two
 * members report different values for one index, both must stay in the history.
 */
function isSameVersion(a: KeyVersion | undefined, b: KeyVersion | undefined): boolean {
  return (
    a?.modifiedIndex === b?.modifiedIndex &&
    a?.createdIndex === b?.createdIndex &&
    a?.value === b?.value
  );
}
