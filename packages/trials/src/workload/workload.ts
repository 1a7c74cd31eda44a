// Clients at work on a live cluster, and the true record of what they did and were told. Each has one
// request at a time; one that got no answer goes on as a new client, since its request may still happen.
import { randomBytes } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import type { Operation } from '@corral/checker';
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
import { lostMsMax, quickerWay } from '../store/short-limits.js';
import type { HistoryOfStore } from '../store/short-limits.js';
import type { StoreAccess, StoreApi, StoreClient } from '../store/store-api.js';
import { storeApis } from '../store/store-apis.js';
import { readAll } from './final-reads.js';
import { take } from './job.js';
import type { Job, Turn, Worker } from './job.js';
import { checkApi, makeJob } from './make-job.js';
import type { WorkloadOptions, WorkloadWorld } from './options.js';
import { Recorder } from './recorder.js';
import type { Counts } from './recorder.js';
import { Watchers } from './watchers.js';

/** For the revision from which watchers begin. */
const readMs = 10_000;

/** What a client without luck waits, growing, before it asks again. */
const pauseMs = { firstMs: 5, maxMs: 50 };

/** Who was held up longer does not make up for it. */
const catchUpMs = 50;

export class Workload {
  /** The directory that holds its keys and no others. */
  readonly directory: string;
  readonly #options: WorkloadOptions;
  readonly #world: WorkloadWorld;
  readonly #api: StoreApi;
  readonly #job: Job;
  readonly #recorder: Recorder;
  readonly #clients: StoreClient[] = [];
  readonly #end = new AbortController();
  readonly #prng: Prng;
  #names: ReadonlyMap<string, string> = new Map();
  #watchers: Watchers | undefined;
  #running: Promise<unknown> | undefined;
  #begunAt = 0;
  #isRead = false;

  constructor(options: WorkloadOptions, world: WorkloadWorld) {
    const { keys = 6, directory = '/corral-check' } = options;
    // Each client that waits listens to it.
    setMaxListeners(0, this.#end.signal);
    this.#options = options;
    this.#world = world;
    const api = options.api ?? world.api ?? 'v2';
    checkApi(options, api);
    this.#api = reachedBy(storeApis[api], world.access);
    this.#prng = options.seed === undefined ? randomPrng() : seededPrng(options.seed);
    this.directory = `${directory}/${randomBytes(4).toString('hex')}`;
    this.#recorder = new Recorder({ remembers: typeof keys === 'number' });
    this.#job = makeJob(options, this.directory, (key) => this.#recorder.latest(key));
  }

  get counts(): Counts {
    return this.#recorder.counts;
  }

  /** Why requests were not taken or got no answer, newest last; at most twenty. */
  get failures(): readonly string[] {
    return this.#recorder.failures;
  }

  get isHalted(): boolean {
    return this.#end.signal.aborted;
  }

  /** What is recorded so far; it grows while clients work. */
  get history(): HistoryOfStore {
    const marks = this.#world.marks?.() ?? [];
    const { holds } = this.#job;
    const watchers = this.#watchers?.records;
    return {
      operations: this.#recorder.operations,
      marks: marks.filter(({ at, until = at }) => until >= this.#begunAt),
      ...(holds === undefined ? {} : { holds }),
      ...(watchers === undefined ? {} : { watchers }),
      ...(this.#world.couldBeQuicker === true ? { couldBeQuicker: true } : {}),
    };
  }

  /** Sets the clients to work; resolves when the first write was acknowledged. */
  async start(): Promise<void> {
    if (this.#running !== undefined)
      throw new ClusterError('E_USAGE', 'this workload has already been started');
    const addresses = await this.#world.stores();
    this.#names = new Map(addresses.map(({ name, url }) => [url, name]));
    this.#begunAt = systemClock.now();
    const { clients = 4, through } = this.#options;
    const urls = addresses.map(({ url }) => url);
    await this.#watch();
    const work = Array.from({ length: clients }, (_, i) => {
      const at = i % urls.length;
      const turned = [...urls.slice(at), ...urls.slice(0, at)];
      const endpoints = through === undefined ? turned : turned.slice(0, 1);
      return this.#work(i, endpoints, this.#job.begin(this.#prng.fork(`client ${i}`)));
    });
    this.#running = Promise.all(work);
    await this.progress(1);
  }

  /** Resolves when `count` more writes have been acknowledged. Rejects with ClusterError E_TIMEOUT. */
  async progress(count: number, withinMs = 10_000): Promise<void> {
    const before = this.counts.acknowledged;
    const { reached, cancel } = this.#recorder.progress(count);
    const end = new AbortController();
    const late = systemClock.sleep(withinMs, { signal: end.signal }).then(
      () => true,
      () => false,
    );
    const isLate = await Promise.race([reached.then(() => false), late]);
    cancel();
    end.abort();
    if (!isLate) return;
    throw new ClusterError(
      'E_TIMEOUT',
      `only ${this.counts.acknowledged - before} of ${count} writes were acknowledged within ` +
        `${withinMs} ms; last error: ${this.failures.at(-1) ?? 'none'}` +
        quickerWay(withinMs, this.#world.couldBeQuicker, lostMsMax),
    );
  }

  /** Clients that know all central nodes learn of those that have joined; who has left stays known. */
  async learn(): Promise<void> {
    const addresses = await this.#world.stores();
    this.#names = new Map([
      ...this.#names,
      ...addresses.map(({ name, url }) => [url, name] as const),
    ]);
    if (this.#options.through !== undefined) return;
    for (const client of this.#clients) client.addEndpoints(addresses.map(({ url }) => url));
  }

  /** Ends the clients; resolves when their last answers are there. What they wrote is not looked at. */
  async halt(): Promise<void> {
    this.#end.abort();
    await this.#running;
    await this.#watchers?.end();
  }

  /**
   * Halts the clients, reads every key once more, and gives the whole history. Rejects with
   * ClusterError E_TIMEOUT when the keys cannot be read `withinMs`: heal the cluster first. What was
   * recorded stays in `history`.
   */
  async stop(withinMs = 15_000): Promise<HistoryOfStore> {
    await this.halt();
    await this.#world.catchUp?.();
    if (this.#isRead) return this.history;
    const endpoints = [...this.#names.keys()];
    // Asked again below, and with the reason at hand when the time is over.
    const reader = this.#api.connect({ endpoints });
    let cause: unknown;
    const note = (error: unknown): undefined => void (cause = error);
    const limits = { clock: systemClock, what: 'the last reads', timeoutMs: withinMs };
    try {
      const last = await poll(() => this.#markEnd(reader), limits);
      const read = await poll(() => this.#readAll(reader).catch(note), limits);
      for (const operation of read) this.#recorder.add(operation);
      this.#recorder.revise((operations) => this.#job.settle(operations));
      await this.#job.drain?.(reader, withinMs);
      await this.#watchers?.finish(last, withinMs);
      this.#isRead = true;
    } catch {
      throw new ClusterError(
        'E_TIMEOUT',
        `could not read back the workload's keys within ${withinMs} ms: ${errorMessage(cause)}` +
          quickerWay(withinMs, this.#world.couldBeQuicker, lostMsMax),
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

  /** Begins to watch, from behind the present revision on. */
  async #watch(): Promise<void> {
    const { watchers: count = 0 } = this.#options;
    if (count === 0) return;
    const endpoints = (): readonly string[] => [...this.#names.keys()];
    const { directory } = this;
    const reader = this.#api.connect({ endpoints: endpoints() });
    try {
      const { index } = await reader.list(directory, readMs);
      const options = { api: this.#api, directory, endpoints, prng: this.#prng.fork('watchers') };
      this.#watchers = new Watchers(count, index + 1, options);
    } finally {
      reader.close();
    }
  }

  /** A last write, which tells watchers how far they have to come; 0 without any. Undefined when it fails. */
  async #markEnd(writer: StoreClient): Promise<number | undefined> {
    if (this.#watchers === undefined) return 0;
    const [{ folder } = { folder: this.directory }] = this.#job.places(this.#recorder.operations);
    const number = this.#recorder.newClient();
    const turn = await take(writer, `${folder}/end`, { kind: 'set', value: `end-${number}` });
    this.#record(number, turn);
    return turn.outcome.kind === 'ok' ? turn.outcome.node?.modifiedIndex : undefined;
  }

  #readAll(reader: StoreClient): Promise<readonly Operation[]> {
    const places = this.#job.places(this.#recorder.operations);
    return readAll(reader, this.#recorder.newClient(), places);
  }

  async #work(i: number, endpoints: readonly string[], worker: Worker): Promise<void> {
    const { clients = 4, rate, timeoutMs = 3_000 } = this.#options;
    // What a member that was started again tells may be older than what it told before.
    const link = { isNew: false };
    const onConnect = (): void => void (link.isNew = true);
    const writesPairs = this.#watchers !== undefined;
    const client = this.#api.connect({ endpoints, timeoutMs, onConnect, writesPairs });
    this.#clients.push(client);
    const periodMs = rate === undefined ? 0 : (1_000 * clients) / rate;
    const pauses = backoff(pauseMs);
    let number = this.#recorder.newClient();
    let due = systemClock.now() + (periodMs * i) / clients;
    while (await this.#isTime(due)) {
      const turn = await worker.turn(client, number);
      const now = systemClock.now();
      const { kind } = turn.outcome;
      if (link.isNew) number = this.#recorder.newClient();
      link.isNew = false;
      this.#record(number, { ...turn, endpoint: turn.endpoint ?? endpoints[0] }, now);
      const isBad = kind === 'unknown' || kind === 'not-taken';
      if (kind === 'unknown') number = this.#recorder.newClient();
      if (!isBad) pauses.reset();
      due = Math.max(due + periodMs, isBad ? now + pauses.next() : now - catchUpMs);
    }
    await worker.end?.(client);
    client.close();
  }

  #record(client: number, turn: Turn, now = systemClock.now()): void {
    const { key, action, invokedAt, outcome, failure, endpoint = '' } = turn;
    const node = this.#names.get(endpoint);
    const where = node === undefined ? {} : { node };
    const returnedAt = outcome.kind === 'unknown' ? undefined : now;
    const operation = { client, ...where, key, action, invokedAt, returnedAt, outcome };
    this.#recorder.add(operation, failure);
  }

  /** Waits until it is `dueAt`; false when the workload is over. */
  async #isTime(due: number): Promise<boolean> {
    const { signal } = this.#end;
    const earlyMs = due - systemClock.now();
    if (earlyMs > 0) await systemClock.sleep(earlyMs, { signal }).catch(() => undefined);
    return !signal.aborted;
  }
}

/** The API of a cluster that asks its clients for something. */
function reachedBy(api: StoreApi, access: StoreAccess = {}): StoreApi {
  return {
    connect: (options) => api.connect({ ...access, ...options }),
    content: (url) => api.content(url),
  };
}
