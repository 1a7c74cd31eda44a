// Tracks request faults by ID: those that are waiting for a matching request, and the outcomes of
// the others.
import { ClusterError, errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type {
  FailureOrder,
  FailureOutcome,
  KillLeader,
  NextFailure,
  RequestFailures,
} from '../../model/runtime/request-failures.js';

type Known = {
  readonly id: number;
  readonly order: FailureOrder;
  outcome: FailureOutcome;
  /** Aborted once the outcome is known. */
  readonly over: AbortController;
};

/** The number of faults to remember. A test suite may register faults indefinitely. */
const knownMax = 1_000;

export type NextFailuresOptions = {
  readonly requests: RequestFailures;
  readonly clock: Clock;
  readonly killLeader: KillLeader;
};

export class NextFailures {
  readonly #options: NextFailuresOptions;
  readonly #known = new Map<number, Known>();
  #lastId = 0;

  constructor(options: NextFailuresOptions) {
    this.#options = options;
  }

  /**
   * Makes new connections eligible for request faults. Throws ClusterError E_FAULT_UNAVAILABLE if
   * request faults are not supported.
   */
  watch(): Promise<void> {
    return this.#options.requests.watch(this.#options.killLeader);
  }

  /**
   * Registers a fault, and resolves once arriving requests count toward it. Throws ClusterError as
   * `watch` does.
   */
  async ask(order: FailureOrder): Promise<NextFailure> {
    await this.watch();
    this.#makeRoom();
    this.#lastId += 1;
    const outcome = { hit: null, problem: null };
    const known: Known = { id: this.#lastId, order, outcome, over: new AbortController() };
    this.#known.set(known.id, known);
    void this.#follow(known);
    return this.#tell(known);
  }

  /**
   * Returns a fault's status, or undefined for an unknown ID. If the fault is still pending, waits
   * up to `waitMs` for its outcome.
   */
  async look(id: number, waitMs: number, signal: AbortSignal): Promise<NextFailure | undefined> {
    const known = this.#known.get(id);
    if (known === undefined) return undefined;
    const isOver = AbortSignal.any([signal, known.over.signal]);
    if (waitMs > 0)
      await this.#options.clock.sleep(waitMs, { signal: isOver }).catch(() => undefined);
    return this.#tell(known);
  }

  /** Cancels all pending faults. */
  forget(): Promise<void> {
    return this.#options.requests.forget();
  }

  async #follow(known: Known): Promise<void> {
    try {
      known.outcome = await this.#options.requests.failNext(known.order);
    } catch (error) {
      known.outcome = { hit: null, problem: errorMessage(error) };
    }
    known.over.abort();
  }

  async #tell({ id, order, outcome }: Known): Promise<NextFailure> {
    return { id, ...order, ...outcome, unwatched: await this.#options.requests.unwatched() };
  }

  #makeRoom(): void {
    if (this.#known.size < knownMax) return;
    const oldest = [...this.#known.values()].find(({ over }) => over.signal.aborted);
    if (oldest === undefined) {
      const message = `too many request faults: ${knownMax} are already waiting for a matching request`;
      throw new ClusterError('E_FAILED', message, { remedies: ['corral fault heal --all'] });
    }
    this.#known.delete(oldest.id);
  }
}
