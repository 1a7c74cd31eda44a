// A client for hand-written sequences of requests. Each request goes to one chosen node, once for
// each API, and is recorded like those of a workload, so the same checkers can validate the responses.
import { randomBytes } from 'node:crypto';
import type { Action, History, Outcome, TimelineEvent } from '@corral/history-checker';
import { ClusterError, PollTimeoutError, poll, systemClock } from '@corral/kit';
import { checkMethodArguments } from '../arguments/unused-arguments.js';
import { toNodeName } from '../arguments/node-arguments.js';
import type { NodeRef } from '../arguments/node-arguments.js';
import type { StoreClient } from '../store/store-api.js';
import { storeApis } from '../store/store-apis.js';
import type { ApiName } from '../store/store-apis.js';
import { listEventsSince } from './cluster-events.js';
import { readFinalValues } from './final-reads.js';
import { settleOperations } from './in-flight.js';
import { performOperation } from './job.js';
import type { CompletedOperation } from './job.js';
import type { StoreAddress } from './options.js';
import { Recorder } from './recorder.js';
import { hasSucceeded } from './traffic.js';

export type RecordingClientOptions = {
  readonly apis: readonly ApiName[];
  /** Returns the address of the named node, or of all voting members. */
  readonly stores: (node?: string) => Promise<readonly StoreAddress[]>;
  /** Returns the cluster's events so far, which are included in the histories. */
  readonly marks?: () => readonly TimelineEvent[];
};

/** Sends requests through one node. Keys are plain names, without slashes. */
type NodeClient = {
  /**
   * Writes `key`, and resolves when the write is acknowledged. Like an application, it retries a failed
   * request for up to 20 s.
   */
  put(key: string, value: string): Promise<void>;
  /** Reads `key` linearizably, with the same retries as `put`. Rejects if the APIs return different values. */
  get(key: string): Promise<string | undefined>;
  /** Sends one write through each API, and returns whether any of them was acknowledged. */
  tryPut(key: string, value: string): Promise<boolean>;
  /** Sends one linearizable read through each API, and returns the values of those that got a response. */
  tryGet(key: string): Promise<readonly (string | undefined)[]>;
  /** Like `tryGet`, but reads the member's local data, which may be stale and needs no quorum. */
  tryLocalGet(key: string): Promise<readonly (string | undefined)[]>;
};

/**
 * How long `put` and `get` keep retrying. This is longer than the 7 s after which etcd gives up on a write
 * that was sent to a lost leader.
 */
const responseTimeoutMs = 20_000;

export class RecordingClient {
  static {
    checkMethodArguments('client', this.prototype, {
      getSettledHistory: [true],
      via: [true, { timeoutMs: true, signal: true }],
      halt: [],
      stop: [true, true],
    });
  }

  /** The store directory that holds this client's keys, and nothing else. */
  readonly directory = `/corral-check/${randomBytes(4).toString('hex')}`;
  readonly #options: RecordingClientOptions;
  readonly #recorders: ReadonlyMap<ApiName, Recorder>;
  readonly #urls = new Map<string, string>();
  readonly #connections = new Map<string, StoreClient>();
  /** The requests in flight, and when each was started. */
  readonly #inFlight = new Map<Promise<unknown>, number>();
  readonly #startedAt = systemClock.now();
  #isHalted = false;

  constructor(options: RecordingClientOptions) {
    this.#options = options;
    this.#recorders = new Map(
      options.apis.map((api) => [api, new Recorder({ tracksLatest: false })]),
    );
  }

  /**
   * The recorded histories. Each etcd API has a separate history, because v2 and v3 number their writes
   * separately.
   */
  get histories(): ReadonlyMap<ApiName, History> {
    const marks = listEventsSince(this.#startedAt, this.#options);
    return new Map(
      [...this.#recorders].map(([api, { operations }]) => [api, { operations, marks }]),
    );
  }

  /**
   * Returns the history of `api` up to the oldest request in flight. Unlike `histories`, the result can be
   * checked at any time.
   */
  getSettledHistory(api: ApiName): History {
    const { operations = [], marks = [] } = this.histories.get(api) ?? {};
    return { operations: settleOperations(operations, this.#inFlight.values()), marks };
  }

  /**
   * Returns a client that sends its requests to `target`. Requests with the same node and `timeoutMs` reuse
   * their connections. So if an earlier request has opened a connection, a request to a paused node waits in
   * that node's socket. Aborting `signal` makes `put` and `get` reject.
   */
  via(
    target: NodeRef,
    {
      timeoutMs = 3_000,
      signal,
    }: { readonly timeoutMs?: number; readonly signal?: AbortSignal } = {},
  ): NodeClient {
    const node = toNodeName(target);
    const { apis } = this.#options;
    const sendOnce = (key: string, action: Action): Promise<readonly CompletedOperation[]> =>
      Promise.all(apis.map((api) => this.#send({ api, node, timeoutMs }, key, action)));
    const sendUntilResponse = (key: string, action: Action): Promise<readonly Outcome[]> =>
      Promise.all(
        apis.map((api) => this.#sendUntilResponse({ api, node, timeoutMs }, key, action, signal)),
      );
    const tryRead = async (key: string, quorum: boolean): Promise<(string | undefined)[]> =>
      (await sendOnce(key, { kind: 'get', quorum }))
        .filter(hasSucceeded)
        .map(({ outcome }) => toValue(outcome));
    return {
      async put(key, value) {
        await sendUntilResponse(key, { kind: 'set', value });
      },
      async get(key) {
        const values = (await sendUntilResponse(key, { kind: 'get', quorum: true })).map(toValue);
        if (new Set(values).size === 1) return values[0];
        const responses = apis.map((api, i) => `${JSON.stringify(values[i] ?? null)} (${api})`);
        throw new ClusterError(
          'E_FAILED',
          `a write was lost, or a read is stale: every write of ${key} went to all APIs, but a linearizable read via ${node} returned ${responses.join(' and ')}`,
        );
      },
      tryPut: async (key, value) =>
        (await sendOnce(key, { kind: 'set', value })).some(({ outcome }) => outcome.kind === 'ok'),
      tryGet: (key) => tryRead(key, true),
      tryLocalGet: (key) => tryRead(key, false),
    };
  }

  /** Waits for the requests in flight, and closes the connections. Later requests are rejected. */
  async halt(): Promise<void> {
    this.#isHalted = true;
    await Promise.allSettled(this.#inFlight.keys());
    for (const connection of this.#connections.values()) connection.close();
  }

  /** Halts, and reads every key once more, so that the histories show a lost write. Heal the cluster first. */
  async stop(withinMs = responseTimeoutMs, signal?: AbortSignal): Promise<void> {
    await this.halt();
    for (const [api, recorder] of this.#recorders) {
      const keys = new Set(recorder.operations.map(({ key }) => key));
      if (keys.size === 0) continue;
      const locations = [...keys].map((key) => ({ dir: this.directory, key }));
      const endpoints = (await this.#options.stores()).map(({ url }) => url);
      const reader = storeApis[api].connect({ endpoints });
      const finalReads = await poll(
        () => readFinalValues(reader, recorder.newClient(), locations).catch(() => undefined),
        { clock: systemClock, what: `the final reads (${api})`, timeoutMs: withinMs, signal },
      ).finally(() => reader.close());
      for (const operation of finalReads) recorder.add(operation);
    }
  }

  async #sendUntilResponse(
    route: Route,
    key: string,
    action: Action,
    signal: AbortSignal | undefined,
  ): Promise<Outcome> {
    let failure: string | undefined;
    const attempt = async (): Promise<Outcome | undefined> => {
      const completed = await this.#send(route, key, action);
      ({ failure } = completed);
      return hasSucceeded(completed) ? completed.outcome : undefined;
    };
    const what = `a ${route.api} ${action.kind === 'get' ? 'read' : 'write'} of ${key} via ${route.node}`;
    try {
      return await poll(attempt, {
        clock: systemClock,
        what,
        timeoutMs: responseTimeoutMs,
        signal,
      });
    } catch (error) {
      if (!(error instanceof PollTimeoutError)) throw error;
      const message = `${what} did not succeed within ${responseTimeoutMs} ms: ${failure ?? 'no response'}`;
      throw new ClusterError('E_TIMEOUT', message, { cause: error });
    }
  }

  async #send(route: Route, key: string, action: Action): Promise<CompletedOperation> {
    if (this.#isHalted) throw new ClusterError('E_USAGE', 'this client has been stopped');
    if (!/^[^/_][^/]*$/.test(key))
      throw new ClusterError(
        'E_USAGE',
        `key "${key}": expected a name without slashes or a leading underscore`,
      );
    const startedAt = systemClock.now();
    const request = this.#perform(route, `${this.directory}/${key}`, action);
    this.#inFlight.set(request, startedAt);
    return request.finally(() => this.#inFlight.delete(request));
  }

  async #perform(route: Route, key: string, action: Action): Promise<CompletedOperation> {
    const completed = await performOperation(await this.#connect(route), key, action);
    const { invokedAt, outcome, failure } = completed;
    const returnedAt = outcome.kind === 'unknown' ? undefined : systemClock.now();
    const recorder = this.#recorders.get(route.api);
    // Each request has a client number of its own, because requests may overlap.
    const client = recorder?.newClient() ?? 0;
    recorder?.add(
      { client, node: route.node, key, action, invokedAt, returnedAt, outcome },
      failure,
    );
    return completed;
  }

  async #connect({ api, node, timeoutMs }: Route): Promise<StoreClient> {
    const url = this.#urls.get(node) ?? (await this.#options.stores(node))[0]?.url ?? '';
    this.#urls.set(node, url);
    const id = `${api} ${node} ${timeoutMs}`;
    return this.#connections.getOrInsertComputed(id, () =>
      storeApis[api].connect({ endpoints: [url], timeoutMs }),
    );
  }
}

type Route = { readonly api: ApiName; readonly node: string; readonly timeoutMs: number };

function toValue(outcome: Outcome): string | undefined {
  return outcome.kind === 'ok' ? outcome.node?.value : undefined;
}
