// The life cycle that all workloads for the user's own service share: clients call the user's functions
// in a loop, and a final read ends the history. These workloads send no request to etcd.
import type { History, Operation, Outcome } from '@corral/history-checker';
import { ClusterError, backoff, errorMessage, systemClock } from '@corral/kit';
import { listEventsSince } from './cluster-events.js';
import type { IdSequence } from './id-sequence.js';
import type { WorkloadEnvironment } from './options.js';
import { Recorder } from './recorder.js';
import type { OperationCounts } from './recorder.js';
import { callService } from './service-calls.js';
import type { CallContext, ContractError } from './service-calls.js';
import type { ResolvedClientOptions } from './service-options.js';
import type { SetVerifier, Verification } from './set-verifier.js';
import { announceStart } from './started-workloads.js';
import { nameRequests } from './traffic.js';
import { WritePace } from './write-pace.js';

/**
 * The default time limit of `progress` and `stop`. It is longer than in an etcd workload, because services
 * commonly take 30 s to detect a failed primary.
 */
const defaultWaitMs = 60_000;
/**
 * The minimum pause between a client's calls. Without it, a call that does no I/O would starve the event loop
 * and flood the history.
 */
const pauseMs = 1;
const retryBackoff = { firstMs: 5, maxMs: 100 };
const failuresMax = 100;
const noEffectOutcome = { kind: 'not-taken' } as const;
const unknownOutcome = { kind: 'unknown' } as const;

export type ServiceEnvironment = Pick<WorkloadEnvironment, 'marks' | 'catchUp' | 'cluster'> & {
  readonly ids: IdSequence;
};

export type ServiceRequest = Pick<Operation, 'key' | 'action'> & {
  /** Calls the user's function, and converts its result. */
  readonly send: (context: CallContext) => Promise<Outcome>;
};

/** What a schedule of faults can find out through a running workload, beyond its history. */
export type WorkloadProbe = Pick<ResolvedClientOptions, 'nodes' | 'timeoutMs' | 'findPrimary'> & {
  /** The number of clients. It is set only if they keep sending writes, whatever the responses are. */
  readonly clients?: number;
  /** The time between one client's requests, in a workload without `clients`. */
  readonly requestIntervalMs?: number;
  readonly readCopy?: ((context: CallContext) => Promise<readonly string[]>) | undefined;
  /**
   * Checks the writes that have been acknowledged so far, and returns true for a confirmed anomaly. Rejects with
   * `ClusterError` E_TIMEOUT if they cannot be read. Absent unless `read` is repeatable.
   */
  readonly hasAnomaly?: ((verification: Verification) => Promise<boolean>) | undefined;
  /** Reads a set. Absent unless `read` is repeatable. */
  readonly readSet?: (context: CallContext) => Promise<readonly string[]>;
  /** Present for a set. Only `lateWriteMs` applies unless `read` is repeatable. */
  readonly verifier?: Pick<SetVerifier, 'lateWriteMs' | 'rampUp' | 'isThrottled'>;
  readonly pace?: Pick<WritePace, 'rate'>;
  /** Resolves when the calls that are now in flight have ended. */
  readonly waitForCalls?: () => Promise<void>;
  /** Sends the next `count` requests faster, if the workload is allowed to. */
  readonly hurry?: (count: number) => void;
  /** Called before the first fault. The responses so far are the usual ones. */
  readonly endBaseline?: () => void;
  /** Whether the last failed request got a response that is no error, but unlike the usual ones. */
  readonly isResponseChanged?: () => boolean;
};

/** The key of a workload's probe. It is a symbol, because the probe is not part of the public API. */
export const probe = Symbol('probe');

/** What a schedule of faults needs from any workload, including one of etcd. */
export type RunningWorkload = Pick<
  ServiceWorkload,
  'progress' | 'history' | 'isHalted' | 'failures' | typeof probe
>;

export abstract class ServiceWorkload {
  protected readonly pace: WritePace;
  readonly #options: ResolvedClientOptions;
  readonly #environment: Omit<ServiceEnvironment, 'ids'>;
  readonly #recorder = new Recorder({ tracksLatest: false });
  readonly #halted = new AbortController();
  /**
   * The recent error messages. The map's key is the message without the request's ID, so that messages that
   * differ only in the ID share an entry.
   */
  readonly #failures = new Map<string, string>();
  /** One controller for each final read in progress. Aborting a controller ends the retries of its read. */
  readonly #activeReads = new Set<AbortController>();
  readonly #inFlight = new Set<Omit<Operation, 'returnedAt' | 'outcome'>>();
  readonly #calls = new Set<Promise<boolean>>();
  #running: Promise<unknown> | undefined;
  #contractError: ContractError | undefined;
  #startedAt = 0;
  #haltedAt = Infinity;

  constructor(options: ResolvedClientOptions, environment: Omit<ServiceEnvironment, 'ids'>) {
    this.#options = options;
    this.#environment = environment;
    this.pace = new WritePace(options.rate);
    this.#halted.signal.addEventListener('abort', () => this.pace.resume());
  }

  abstract readonly [probe]: WorkloadProbe;

  protected abstract nextRequest(node: string | undefined): ServiceRequest;

  /**
   * Makes the final reads that complete the history, after the clients have stopped. It may be called more
   * than once.
   */
  protected abstract readFinalState(withinMs: number, signal: AbortSignal): Promise<void>;

  get counts(): OperationCounts {
    return this.#recorder.counts;
  }

  /** The last hundred distinct errors of the clients' calls, newest last. A frequent error does not displace a rare one. */
  get failures(): readonly string[] {
    return [...this.#failures.values()];
  }

  get isHalted(): boolean {
    return this.#halted.signal.aborted;
  }

  get history(): History {
    return {
      operations: this.#recorder.operations,
      marks: listEventsSince(this.#startedAt, this.#environment),
    };
  }

  /** Like `history`, but also includes the calls in flight, as operations with an unknown outcome. */
  get settledHistory(): History {
    const returnedAt = Math.min(systemClock.now(), this.#haltedAt);
    const inFlight = [...this.#inFlight].map((request) => ({
      ...request,
      returnedAt,
      outcome: unknownOutcome,
    }));
    return { ...this.history, operations: [...this.#recorder.operations, ...inFlight] };
  }

  /** Starts the clients, and resolves when the first write has been acknowledged. */
  async start(withinMs?: number): Promise<void> {
    if (this.#running !== undefined)
      throw new ClusterError('E_USAGE', 'this workload has already been started');
    announceStart(this, this.#environment);
    this.#startedAt = systemClock.now();
    const { clients, nodes } = this.#options;
    this.#running = Promise.all(
      Array.from({ length: clients }, (_, i) => this.#runClient(nodes?.[i % nodes.length])),
    );
    await this.progress(1, withinMs);
  }

  /**
   * Resolves when `count` more writes have been acknowledged. Rejects with `ClusterError` E_TIMEOUT
   * after `withinMs` (default: 60 s), and with the reason of `signal` if that aborts.
   */
  async progress(count: number, withinMs = defaultWaitMs, signal?: AbortSignal): Promise<void> {
    this.#validateWait(withinMs);
    if (!Number.isInteger(count))
      throw new ClusterError('E_USAGE', `progress() needs a number of writes, not ${count}`);
    this.pace.resume();
    const acknowledgedBefore = this.counts.acknowledged;
    const endOfWait = AbortSignal.any([this.#halted.signal, ...(signal ? [signal] : [])]);
    if (await this.#recorder.progress(count, withinMs, endOfWait)) return;
    if (this.#contractError !== undefined) throw this.#contractError;
    signal?.throwIfAborted();
    const limit = this.isHalted ? 'before the workload was halted' : `within ${withinMs} ms`;
    const outcome =
      nameRequests([this]) === 'probe' ? 'probes succeeded' : 'writes were acknowledged';
    throw new ClusterError(
      this.isHalted ? 'E_USAGE' : 'E_TIMEOUT',
      `only ${this.counts.acknowledged - acknowledgedBefore} of ${count} ${outcome} ` +
        `${limit}; last error: ${this.failures.at(-1) ?? 'none'}`,
    );
  }

  /** Stops the clients and any final read. Resolves when the last calls have ended or timed out. */
  async halt(): Promise<void> {
    for (const read of this.#activeReads)
      read.abort(new ClusterError('E_USAGE', 'the workload was halted during its final read'));
    await this.#stopClients();
  }

  /**
   * Stops the clients, retries `read` until it succeeds, and returns the complete history. Rejects
   * with `ClusterError` E_TIMEOUT after `withinMs` (default: 60 s), and may then be called again.
   */
  async stop(withinMs = defaultWaitMs, signal?: AbortSignal): Promise<History> {
    this.#validateWait(withinMs);
    const read = new AbortController();
    this.#activeReads.add(read);
    try {
      await this.#stopClients();
      const endOfRead = AbortSignal.any([read.signal, ...(signal ? [signal] : [])]);
      if (this.#contractError !== undefined) throw this.#contractError;
      await this.readFinalState(withinMs, endOfRead);
    } finally {
      read.abort();
      this.#activeReads.delete(read);
      await this.#environment.catchUp?.();
    }
    return this.history;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.halt();
  }

  /** The current limit of requests per second. */
  protected get rate(): number {
    return this.pace.rate;
  }

  protected recordFinalRead(read: Omit<Operation, 'client'>): void {
    this.#recorder.add({ ...read, client: this.#recorder.newClient() });
  }

  /** Resolves when the calls that are now in flight have ended. */
  protected async waitForCalls(): Promise<void> {
    await Promise.all(this.#calls);
  }

  #validateWait(withinMs: number): void {
    if (this.#running === undefined)
      throw new ClusterError('E_USAGE', 'this workload has not been started: call start() first');
    if (typeof withinMs === 'number' && withinMs >= 0) return;
    throw new ClusterError(
      'E_USAGE',
      `workload: the time limit must be a number of milliseconds, not ${JSON.stringify(withinMs)}`,
    );
  }

  async #stopClients(): Promise<void> {
    this.#haltedAt = Math.min(this.#haltedAt, systemClock.now());
    this.#halted.abort();
    await this.#running;
  }

  async #runClient(node: string | undefined): Promise<void> {
    const { clients } = this.#options;
    const retryDelays = backoff(retryBackoff);
    let client = this.#recorder.newClient();
    while (!this.isHalted) {
      if (this.pace.resumption !== undefined) {
        await this.pace.resumption;
        continue;
      }
      const nextAt = systemClock.now() + (1_000 * clients) / this.rate;
      const call = this.#send(client, node);
      this.#calls.add(call);
      const hasSucceeded = await call;
      this.#calls.delete(call);
      if (hasSucceeded) retryDelays.reset();
      else client = this.#recorder.newClient();
      const pauseMinMs = hasSucceeded ? pauseMs : retryDelays.next();
      const delayMs = Math.max(pauseMinMs, nextAt - systemClock.now());
      await systemClock.sleep(delayMs, { signal: this.#halted.signal }).catch(() => undefined);
    }
  }

  /** Sends the next request, and returns whether it succeeded. */
  async #send(client: number, node: string | undefined): Promise<boolean> {
    const { key, action, send } = this.nextRequest(node);
    const route = node === undefined ? {} : { node };
    const request = { client, ...route, key, action, invokedAt: systemClock.now() };
    this.#inFlight.add(request);
    const result = await callService(send, this.#options.timeoutMs, undefined, node).catch(
      (error: unknown) => {
        this.#contractError ??= error as ContractError;
        this.#halted.abort();
        return { kind: 'error', failure: errorMessage(error) } as const;
      },
    );
    this.#inFlight.delete(request);
    const now = systemClock.now();
    if (result.kind === 'ok') {
      this.#recorder.add({ ...request, returnedAt: now, outcome: result.value });
      return true;
    }
    // A call that fails after the workload was stopped is recorded as ending at that stop. Otherwise, the
    // wait for its timeout would look like an outage, because no other client was writing by then.
    const returnedAt = Math.min(now, this.#haltedAt);
    const hadNoEffect = result.kind === 'no-effect' || action.kind === 'get';
    const outcome = hadNoEffect ? noEffectOutcome : unknownOutcome;
    this.#recorder.add({ ...request, returnedAt, outcome });
    this.#recordFailure('value' in action ? action.value : key, result.failure);
    return false;
  }

  #recordFailure(id: string, failure: string): void {
    const pattern = failure.replaceAll(id, '');
    this.#failures.delete(pattern);
    this.#failures.set(pattern, failure);
    const [oldest = ''] = this.#failures.keys();
    if (this.#failures.size > failuresMax) this.#failures.delete(oldest);
  }
}
