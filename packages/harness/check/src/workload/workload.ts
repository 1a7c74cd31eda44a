// Runs clients against a live cluster, and records the history of their requests and responses.
// Each client has one request in flight at a time. After a write with no response, a client
// continues under a new client number, because that write may still take effect.
import { randomBytes } from 'node:crypto';
import type { History, Operation } from '@corral/history-checker';
import {
  ClusterError,
  backoff,
  errorMessage,
  poll,
  randomPrng,
  seededPrng,
  systemClock,
} from '@corral/kit';
import type { Prng } from '@corral/kit';
import { lostWriteMsMax, suggestQuickFailover } from '../store/failover-advice.js';
import type { WorkloadHistory } from '../store/failover-advice.js';
import type { StoreAccess, StoreApi, StoreClient } from '../store/store-api.js';
import { storeApis } from '../store/store-apis.js';
import { listEventsSince } from './cluster-events.js';
import { readFinalValues } from './final-reads.js';
import { settleOperations } from './in-flight.js';
import { performOperation } from './job.js';
import type { Job, CompletedOperation, Worker } from './job.js';
import { validateApi, createJob } from './create-job.js';
import type { WorkloadOptions, WorkloadEnvironment } from './options.js';
import { Recorder } from './recorder.js';
import type { OperationCounts } from './recorder.js';
import { probe } from './service-workload.js';
import type { WorkloadProbe } from './service-workload.js';
import { announceStart } from './started-workloads.js';
import { hasSucceeded } from './traffic.js';
import { hold } from './waits.js';
import { WatcherGroup } from './watchers.js';

/** The timeout of the read that finds the revision at which the watchers start. */
const readTimeoutMs = 10_000;

const retryBackoff = { firstMs: 5, maxMs: 50 };

/** A client that falls behind its rate catches up on at most this much lost time. */
const catchUpMs = 50;

export class Workload {
  /** The store directory that holds this workload's keys, and nothing else. */
  readonly directory: string;
  readonly #options: WorkloadOptions;
  readonly #environment: WorkloadEnvironment;
  readonly #api: Pick<StoreApi, 'connect'>;
  readonly #job: Job;
  readonly #recorder: Recorder;
  readonly #clients: StoreClient[] = [];
  readonly #halted = new AbortController();
  /** For each client with a request in flight, the time at which that request started. */
  readonly #inFlightSince = new Map<Worker, number>();
  readonly #prng: Prng;
  #nodeNamesByUrl: ReadonlyMap<string, string> = new Map();
  #watchers: WatcherGroup | undefined;
  #running: Promise<unknown> | undefined;
  #startedAt = 0;
  #hasFinalReads = false;

  constructor(options: WorkloadOptions, environment: WorkloadEnvironment) {
    const { keys = 6, directory = '/corral-check' } = options;
    this.#options = options;
    this.#environment = environment;
    const api = options.api ?? environment.api ?? 'v2';
    validateApi(options, api);
    this.#api = withAccess(storeApis[api], environment.access);
    this.#prng = options.seed === undefined ? randomPrng() : seededPrng(options.seed);
    this.directory = `${directory}/${randomBytes(4).toString('hex')}`;
    this.#recorder = new Recorder({ tracksLatest: typeof keys === 'number' });
    this.#job = createJob(options, this.directory, (key) => this.#recorder.latest(key));
  }

  /** A workload of etcd shows nothing about the nodes of the user's service. */
  get [probe](): WorkloadProbe {
    const { clients = 4, rate = Infinity } = this.#options;
    return { timeoutMs: readTimeoutMs, requestIntervalMs: (1_000 * clients) / rate };
  }

  get counts(): OperationCounts {
    return this.#recorder.counts;
  }

  /** The last twenty errors of requests that were not accepted or got no response, newest last. */
  get failures(): readonly string[] {
    return this.#recorder.failures;
  }

  get isHalted(): boolean {
    return this.#halted.signal.aborted;
  }

  get history(): WorkloadHistory {
    const { lockAttempts } = this.#job;
    const watchers = this.#watchers?.records;
    return {
      operations: this.#recorder.operations,
      marks: listEventsSince(this.#startedAt, this.#environment),
      ...(lockAttempts === undefined ? {} : { holds: lockAttempts }),
      ...(watchers === undefined ? {} : { watchers }),
      ...(this.#environment.couldBeQuicker === true ? { couldBeQuicker: true } : {}),
    };
  }

  /**
   * The history up to the oldest request in flight. Unlike `history`, it can be checked while the clients
   * run.
   */
  get settledHistory(): History {
    const operations = this.#job.finalize(this.#recorder.operations);
    return {
      ...this.history,
      operations: settleOperations(operations, this.#inFlightSince.values()),
    };
  }

  /** Starts the clients, and resolves when the first write has been acknowledged. */
  async start(withinMs?: number): Promise<void> {
    if (this.#running !== undefined)
      throw new ClusterError('E_USAGE', 'this workload has already been started');
    announceStart(this, this.#environment);
    const addresses = await this.#environment.stores();
    this.#nodeNamesByUrl = new Map(addresses.map(({ name, url }) => [url, name]));
    this.#startedAt = systemClock.now();
    const { clients = 4, through } = this.#options;
    const urls = addresses.map(({ url }) => url);
    await this.#startWatchers();
    const clientLoops = Array.from({ length: clients }, (_, i) => {
      const offset = i % urls.length;
      const rotated = [...urls.slice(offset), ...urls.slice(0, offset)];
      const endpoints = through === undefined ? rotated : rotated.slice(0, 1);
      return this.#runClient(i, endpoints, this.#job.createWorker(this.#prng.fork(`client ${i}`)));
    });
    this.#running = Promise.all(clientLoops);
    await this.progress(1, withinMs);
  }

  /**
   * Resolves when `count` more writes have been acknowledged. Rejects with `ClusterError` E_TIMEOUT
   * after `withinMs`, and with the reason of `signal` if that aborts.
   */
  async progress(count: number, withinMs = 10_000, signal?: AbortSignal): Promise<void> {
    const acknowledgedBefore = this.counts.acknowledged;
    const isReached = await this.#recorder.progress(count, withinMs, signal);
    signal?.throwIfAborted();
    if (isReached) return;
    throw new ClusterError(
      'E_TIMEOUT',
      `only ${this.counts.acknowledged - acknowledgedBefore} of ${count} writes were acknowledged within ` +
        `${withinMs} ms; last error: ${this.failures.at(-1) ?? 'none'}` +
        suggestQuickFailover(withinMs, this.#environment.couldBeQuicker, lostWriteMsMax),
    );
  }

  /**
   * Refreshes the list of nodes, so that clients can use newly joined ones. Nodes that have left
   * are not removed. Clients that are pinned by `through` are unaffected.
   */
  async learn(): Promise<void> {
    const addresses = await this.#environment.stores();
    this.#nodeNamesByUrl = new Map([
      ...this.#nodeNamesByUrl,
      ...addresses.map(({ name, url }) => [url, name] as const),
    ]);
    if (this.#options.through !== undefined) return;
    for (const client of this.#clients) client.addEndpoints(addresses.map(({ url }) => url));
  }

  /**
   * Stops the clients, and resolves when their last responses have arrived. Unlike `stop`, it does
   * not read their writes back.
   */
  async halt(): Promise<void> {
    this.#halted.abort();
    await this.#running;
    await this.#watchers?.stop();
  }

  /**
   * Halts the clients, reads every key once more, and returns the complete history. Rejects with
   * `ClusterError` E_TIMEOUT if the keys cannot be read within `withinMs`, so heal the cluster first. The
   * operations recorded so far remain in `history`. Aborting `signal` during the reads acts like a timeout.
   * Aborting it later ends the wait for watchers to catch up and leases to expire, which does not count as a
   * violation.
   */
  async stop(withinMs = 15_000, signal?: AbortSignal): Promise<WorkloadHistory> {
    await this.halt();
    await this.#environment.catchUp?.();
    if (this.#hasFinalReads) return this.history;
    const endpoints = [...this.#nodeNamesByUrl.keys()];
    // `poll` retries the requests below. `cause` keeps their last error for the timeout message.
    const reader = this.#api.connect({ endpoints });
    let cause: unknown;
    const recordError = (error: unknown): undefined => void (cause = error);
    const pollOptions = {
      clock: systemClock,
      what: 'the final reads',
      timeoutMs: withinMs,
      signal,
    };
    try {
      const endRevision = await poll(
        () => this.#writeEndMarker(reader).catch(recordError),
        pollOptions,
      );
      const finalReads = await poll(
        () => this.#readFinalValues(reader).catch(recordError),
        pollOptions,
      );
      for (const operation of finalReads) this.#recorder.add(operation);
      this.#recorder.revise((operations) => this.#job.finalize(operations));
      await Promise.all([
        this.#job.drain?.(reader, withinMs, signal),
        this.#watchers?.finish(endRevision, withinMs, signal),
      ]);
      this.#hasFinalReads = true;
    } catch {
      throw new ClusterError(
        'E_TIMEOUT',
        `could not read back the workload's keys within ${withinMs} ms: ${errorMessage(cause ?? 'no response')}` +
          suggestQuickFailover(withinMs, this.#environment.couldBeQuicker, lostWriteMsMax),
        { cause, remedies: ['heal the cluster first'] },
      );
    } finally {
      reader.close();
    }
    return this.history;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.halt();
  }

  async #startWatchers(): Promise<void> {
    const { watchers: count = 0 } = this.#options;
    if (count === 0) return;
    const endpoints = (): readonly string[] => [...this.#nodeNamesByUrl.keys()];
    const { directory } = this;
    const reader = this.#api.connect({ endpoints: endpoints() });
    try {
      const { index } = await reader.list(directory, readTimeoutMs);
      const options = { api: this.#api, directory, endpoints, prng: this.#prng.fork('watchers') };
      const { toleratesSnapshotBugs: isRealEtcd } = this.#options;
      this.#watchers = new WatcherGroup(count, index + 1, { ...options, isRealEtcd });
    } finally {
      reader.close();
    }
  }

  /**
   * Makes a final write, and returns its revision as the target that the watchers must reach.
   * Returns 0 if there are no watchers. Rejects if the write fails.
   */
  async #writeEndMarker(writer: StoreClient): Promise<number | undefined> {
    if (this.#watchers === undefined) return 0;
    const [{ dir } = { dir: this.directory }] = this.#job.listKeys(this.#recorder.operations);
    const clientNumber = this.#recorder.newClient();
    const completed = await performOperation(writer, `${dir}/end`, {
      kind: 'set',
      value: `end-${clientNumber}`,
    });
    this.#record(clientNumber, completed);
    if (completed.outcome.kind !== 'ok') throw new Error(completed.failure);
    return completed.outcome.node?.modifiedIndex;
  }

  #readFinalValues(reader: StoreClient): Promise<readonly Operation[]> {
    const locations = this.#job.listKeys(this.#recorder.operations);
    return readFinalValues(reader, this.#recorder.newClient(), locations);
  }

  async #runClient(i: number, endpoints: readonly string[], worker: Worker): Promise<void> {
    const { clients = 4, rate, through, probeTimeoutMs } = this.#options;
    const isProbe = through !== undefined && i >= through.length;
    const timeoutMs = (isProbe ? probeTimeoutMs : undefined) ?? this.#options.timeoutMs ?? 3_000;
    // After a reconnect, continue under a new client number, because a restarted member may return
    // older data than it did before.
    const connection = { isNew: false };
    const onConnect = (): void => void (connection.isNew = true);
    const writesPairs = this.#watchers !== undefined;
    const client = this.#api.connect({ endpoints, timeoutMs, onConnect, writesPairs });
    this.#clients.push(client);
    const periodMs = rate === undefined ? 0 : (1_000 * clients) / rate;
    const retryDelays = backoff(retryBackoff);
    let clientNumber = this.#recorder.newClient();
    let dueAt = systemClock.now() + (periodMs * i) / clients;
    while (await this.#sleepUntil(dueAt)) {
      this.#inFlightSince.set(worker, systemClock.now());
      const completed = await worker.performNext(client, clientNumber);
      this.#inFlightSince.delete(worker);
      const now = systemClock.now();
      const { kind } = completed.outcome;
      if (connection.isNew) clientNumber = this.#recorder.newClient();
      connection.isNew = false;
      this.#record(
        clientNumber,
        { ...completed, endpoint: completed.endpoint ?? endpoints[0] },
        now,
      );
      const hasFailed = !hasSucceeded(completed);
      if (kind === 'unknown') clientNumber = this.#recorder.newClient();
      if (!hasFailed) retryDelays.reset();
      dueAt = Math.max(dueAt + periodMs, hasFailed ? now + retryDelays.next() : now - catchUpMs);
    }
    await worker.finish?.(client);
    client.close();
  }

  #record(client: number, completed: CompletedOperation, now = systemClock.now()): void {
    const { key, action, invokedAt, outcome, failure, endpoint = '' } = completed;
    const node = this.#nodeNamesByUrl.get(endpoint);
    const nodeField = node === undefined ? {} : { node };
    const returnedAt = outcome.kind === 'unknown' ? undefined : now;
    const operation = { client, ...nodeField, key, action, invokedAt, returnedAt, outcome };
    this.#recorder.add(operation, failure);
  }

  /** Sleeps until the time `dueAt`. Returns false if the workload has been halted. */
  async #sleepUntil(dueAt: number): Promise<boolean> {
    const { signal } = this.#halted;
    await hold(dueAt - systemClock.now(), signal);
    return !signal.aborted;
  }
}

function withAccess(api: StoreApi, access: StoreAccess = {}): Pick<StoreApi, 'connect'> {
  return { connect: (options) => api.connect({ ...access, ...options }) };
}
