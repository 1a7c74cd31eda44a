// Tracks request faults by ID, both while they wait for a matching request and after they have an
// outcome.
import { ClusterError, errorMessage } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type {
  RequestFaultSpec,
  RequestFaultOutcome,
  KillLeader,
  RequestFaultStatus,
  RequestFaultInjector,
} from '../../model/runtime/request-faults.js';

type TrackedFault = {
  readonly id: number;
  readonly spec: RequestFaultSpec;
  outcome: RequestFaultOutcome;
  /** Aborted once the outcome is known. */
  readonly done: AbortController;
};

/**
 * The maximum number of request faults that are remembered. The limit is needed because a test suite may
 * register faults indefinitely.
 */
const trackedMax = 1_000;

type RequestFaultTrackerOptions = {
  readonly requests: RequestFaultInjector;
  readonly clock: Clock;
  readonly killLeader: KillLeader;
};

export class RequestFaultTracker {
  readonly #options: RequestFaultTrackerOptions;
  readonly #tracked = new Map<number, TrackedFault>();
  #lastId = 0;

  constructor(options: RequestFaultTrackerOptions) {
    this.#options = options;
  }

  /**
   * Starts watching new client connections, so that faults can be injected into their requests.
   * Throws ClusterError E_FAULT_UNAVAILABLE if that is not supported.
   */
  watch(): Promise<void> {
    return this.#options.requests.watch(this.#options.killLeader);
  }

  /** Registers a fault, and resolves when it is armed. Throws ClusterError as `watch` does. */
  async add(spec: RequestFaultSpec): Promise<RequestFaultStatus> {
    await this.watch();
    this.#evictIfFull();
    this.#lastId += 1;
    const outcome = { hit: null, problem: null };
    const fault: TrackedFault = { id: this.#lastId, spec, outcome, done: new AbortController() };
    this.#tracked.set(fault.id, fault);
    void this.#awaitOutcome(fault);
    return this.#toStatus(fault);
  }

  /**
   * Returns the status of a request fault. Returns undefined for an unknown ID. If the fault is still
   * pending, waits up to `waitMs` for its outcome.
   */
  async getStatus(
    id: number,
    waitMs: number,
    signal: AbortSignal,
  ): Promise<RequestFaultStatus | undefined> {
    const fault = this.#tracked.get(id);
    if (fault === undefined) return undefined;
    const wakeSignal = AbortSignal.any([signal, fault.done.signal]);
    if (waitMs > 0)
      await this.#options.clock.sleep(waitMs, { signal: wakeSignal }).catch(() => undefined);
    return this.#toStatus(fault);
  }

  cancelPending(): Promise<void> {
    return this.#options.requests.cancelPending();
  }

  async #awaitOutcome(fault: TrackedFault): Promise<void> {
    try {
      fault.outcome = await this.#options.requests.failNext(fault.spec);
    } catch (error) {
      fault.outcome = { hit: null, problem: errorMessage(error) };
    }
    fault.done.abort();
  }

  async #toStatus({ id, spec, outcome }: TrackedFault): Promise<RequestFaultStatus> {
    return { id, ...spec, ...outcome, unwatched: await this.#options.requests.countUnwatched() };
  }

  #evictIfFull(): void {
    if (this.#tracked.size < trackedMax) return;
    const oldest = this.#tracked.values().find(({ done }) => done.signal.aborted);
    if (oldest === undefined) {
      const message = `too many request faults: ${trackedMax} are already waiting for a matching request`;
      throw new ClusterError('E_FAILED', message, { remedies: ['corral fault heal --all'] });
    }
    this.#tracked.delete(oldest.id);
  }
}
