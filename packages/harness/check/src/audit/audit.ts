// Runs the audited clients of the default check. They use the store as applications do, with requests that a history
// of single keys cannot describe. Each response is verified against the ledger while the check runs.
import { ClusterError, seededPrng } from '@corral/kit';
import type { Prng } from '@corral/kit';
import type { ApiName } from '../store/store-apis.js';
import { eventually } from '../workload/waits.js';
import type { ApiAudit, AuditOptions } from './context.js';
import { createV2Audit } from './v2-audit.js';
import { createV3Audit } from './v3-audit.js';

type Task = { readonly unfinished: string; readonly isWatcher?: boolean | undefined };

export class Audit implements AsyncDisposable {
  readonly #halted = new AbortController();
  readonly #audits: readonly ApiAudit[];
  readonly #prng: Prng;
  readonly #tasks = new Map<Task, Promise<void>>();
  #failure: { readonly error: unknown } | undefined;

  constructor(apis: readonly ApiName[], seed: number, options: AuditOptions) {
    const { signal } = this.#halted;
    // Report only the first violation, because the ledger may be wrong from then on.
    const onViolation = (reason: string): void => {
      if (signal.aborted) return;
      this.#halted.abort();
      options.onViolation(reason);
    };
    const create = { v2: createV2Audit, v3: createV3Audit };
    this.#audits = apis.map((api) => create[api]({ ...options, onViolation }, signal));
    this.#prng = seededPrng(seed).fork('audit');
  }

  /** The number of responses and watch events that have been verified so far. */
  get verifiedCount(): number {
    return this.#audits.reduce((sum, { context }) => sum + context.ledger.verifiedCount, 0);
  }

  /** Starts the clients. Rejects with `ClusterError` E_TIMEOUT if the cluster does not serve their first read. */
  async start(withinMs: number, signal?: AbortSignal): Promise<void> {
    for (const audit of this.#audits)
      this.#spawn({ unfinished: 'no member serves a linearizable read' }, audit.start(this.#prng));
    await this.#awaitTasks('the check cannot start', () => true, withinMs, signal);
    if (signal?.aborted === true) return this.halt();
    for (const [i, client] of this.#audits.flatMap(({ clients }) => clients).entries())
      this.#spawn(client, client.run(this.#prng.fork(`client ${i}`)));
  }

  /**
   * Lets each client finish on a cluster that has recovered, and then halts. Rejects with `ClusterError` E_TIMEOUT
   * if one hangs. Resolves early after a violation, or if `signal` aborts.
   */
  async finish(withinMs: number, signal?: AbortSignal): Promise<void> {
    const problem = 'the cluster did not recover';
    try {
      for (const { context } of this.#audits) context.startFinishing();
      await this.#awaitTasks(problem, ({ isWatcher }) => isWatcher !== true, withinMs, signal);
      for (const audit of this.#audits)
        this.#spawn(
          { unfinished: 'no member acknowledges a write' },
          audit.writeFinalKey(this.#prng),
        );
      await this.#awaitTasks(problem, () => true, withinMs, signal);
    } finally {
      await this.halt();
    }
  }

  async halt(): Promise<void> {
    this.#halted.abort();
    await Promise.all(this.#tasks.values());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.halt();
  }

  #spawn(task: Task, work: Promise<void>): void {
    const settled = work.catch((error: unknown) => void (this.#failure ??= { error }));
    this.#tasks.set(
      task,
      settled.then(() => void this.#tasks.delete(task)),
    );
  }

  async #awaitTasks(
    problem: string,
    isAwaited: (task: Task) => boolean,
    withinMs: number,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    const findUnfinished = (): Task | undefined => [...this.#tasks.keys()].find(isAwaited);
    await eventually(() => findUnfinished() === undefined, withinMs, signal, 20);
    if (this.#failure !== undefined) throw this.#failure.error;
    const task = findUnfinished();
    if (task === undefined || signal?.aborted === true || this.#halted.signal.aborted) return;
    throw new ClusterError(
      'E_TIMEOUT',
      `${problem}: after ${withinMs / 1_000} s, ${task.unfinished}`,
    );
  }
}
