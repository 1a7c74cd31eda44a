// Replaces one of the store's APIs during a test with an in-memory store that needs no sockets, and
// therefore runs on a fake clock. It treats every write as a `set`.
import type { Action, KeyVersion, Outcome } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { onTestFinished, vi } from 'vitest';
import type { StoreApi, StoreClient, StoreClientOptions } from '../../src/store/store-api.js';
import { storeApis } from '../../src/store/store-apis.js';
import type { ApiName } from '../../src/store/store-apis.js';

type Connection = StoreClientOptions & { readonly addedUrls: string[]; isClosed: boolean };
type WatchOptions = { readonly waitIndex: number; readonly signal: AbortSignal };

export class MemoryApi {
  readonly keys = new Map<string, KeyVersion>();
  readonly connections: Connection[] = [];
  latencyMs = 10;
  /** How the requests that end from now on fail. An `unknown` write takes effect. */
  failure: 'unknown' | 'not-taken' | undefined;
  /** The endpoint that responses name. */
  endpoint: string | undefined;
  deliversChanges = true;
  readonly #changes: (KeyVersion & { readonly key: string })[] = [];

  constructor(name: ApiName = 'v2') {
    const api: StoreApi = storeApis[name];
    const spy = vi.spyOn(api, 'connect').mockImplementation((options) => this.#connect(options));
    onTestFinished(() => spy.mockRestore());
  }

  get openConnections(): readonly Connection[] {
    return this.connections.filter(({ isClosed }) => !isClosed);
  }

  #connect(options: StoreClientOptions): StoreClient {
    const connection: Connection = { ...options, addedUrls: [], isClosed: false };
    this.connections.push(connection);
    const perform: StoreClient['perform'] = async (key, action) => {
      await systemClock.sleep(this.latencyMs);
      const { failure: kind, endpoint } = this;
      if (kind === undefined) return { outcome: this.#apply(key, action), endpoint };
      if (kind === 'unknown') this.#apply(key, action);
      return { outcome: { kind }, endpoint, failure: `failed at ${systemClock.now()}` };
    };
    const client: Partial<StoreClient> = {
      perform,
      first: () => Promise.resolve(undefined),
      enqueue: async (dir, value) => {
        const key = `${dir}/entry-${value}`;
        const result = await perform(key, { kind: 'create', value });
        return { ...result, key: result.outcome.kind === 'ok' ? key : undefined };
      },
      list: async () => {
        await systemClock.sleep(this.latencyMs);
        if (this.failure !== undefined) throw new Error('no leader');
        return { keys: this.keys, index: this.#changes.length };
      },
      addEndpoints: (urls) => void connection.addedUrls.push(...urls),
      close: () => void (connection.isClosed = true),
    };
    const etcd2 = { watch: (_: string, watchOptions: WatchOptions) => this.#watch(watchOptions) };
    return { ...client, etcd2 } as unknown as StoreClient;
  }

  #apply(key: string, action: Action): Outcome {
    if ('value' in action) {
      const modifiedIndex = this.#changes.length + 1;
      const version = { value: action.value, modifiedIndex, createdIndex: 0 };
      this.keys.set(key, version);
      this.#changes.push({ ...version, key });
    }
    const node = this.keys.get(key);
    return node === undefined
      ? { kind: 'refused', reason: 'not-found', index: undefined }
      : { kind: 'ok', node, previous: undefined };
  }

  async *#watch({ waitIndex, signal }: WatchOptions): AsyncIterable<object> {
    for (let index = waitIndex; ;) {
      await systemClock.sleep(this.latencyMs, { signal });
      for (; this.deliversChanges && index <= this.#changes.length; index += 1)
        yield { action: 'set', node: this.#changes[index - 1] };
    }
  }
}
