// Failures of single requests, each with an id: those that wait for their request, and what became of the others.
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
  /** Aborted when the outcome is there. */
  readonly over: AbortController;
};

/** So many are remembered: a test suite may ask for one again and again. */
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

  /** Throws ClusterError E_FAULT_UNAVAILABLE where no request can fail. */
  watch(): Promise<void> {
    return this.#options.requests.watch(this.#options.killLeader);
  }

  /** Resolves when each request that comes is counted. Throws ClusterError, as `watch` does. */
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

  /** At once when it is over, else as soon as it is, or after `waitMs`. Undefined where it is not known. */
  async look(id: number, waitMs: number, signal: AbortSignal): Promise<NextFailure | undefined> {
    const known = this.#known.get(id);
    if (known === undefined) return undefined;
    const isOver = AbortSignal.any([signal, known.over.signal]);
    if (waitMs > 0)
      await this.#options.clock.sleep(waitMs, { signal: isOver }).catch(() => undefined);
    return this.#tell(known);
  }

  /** None waits any more. */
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
