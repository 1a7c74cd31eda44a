// The workload client for the v3 API.
import { createHash, randomUUID } from 'node:crypto';
import type { Action } from '@corral/history-checker';
import { Etcd3ApiError, Etcd3Client } from '@corral/etcd-client/v3';
import type { Condition, Operation } from '@corral/etcd-client/v3';
import { toFailedResult } from './failed-result.js';
import type {
  ContentDigest,
  Listing,
  OperationResult,
  StoreClient,
  StoreClientOptions,
} from './store-api.js';
import { toResult, toKeyVersion, writtenValue } from './v3-outcomes.js';

export class V3Client implements StoreClient {
  readonly etcd3: Etcd3Client;
  readonly #writesPairs: boolean;

  constructor({ writesPairs = false, ...options }: StoreClientOptions) {
    this.#writesPairs = writesPairs;
    // Do not retry: the history must also record requests that no member accepted.
    this.etcd3 = new Etcd3Client({ ...options, rounds: 1 });
  }

  async perform(key: string, action: Action): Promise<OperationResult> {
    try {
      if (this.#writesPairs && action.kind === 'set') return await this.#setPair(key, action.value);
      return await send(this.etcd3, key, action);
    } catch (error) {
      const isNotTaken = action.kind === 'get' || error instanceof Etcd3ApiError;
      return toFailedResult(error, isNotTaken);
    }
  }

  /**
   * Adds an entry to the queue in `dir`. The key name is random, because the queue is ordered by create
   * revision.
   */
  async enqueue(dir: string, value: string): Promise<OperationResult & { readonly key: string }> {
    const key = `${dir}/${randomUUID()}`;
    return { key, ...(await this.perform(key, { kind: 'create', value })) };
  }

  async first(
    dir: string,
  ): Promise<{ readonly key: string; readonly modifiedIndex: number } | undefined> {
    try {
      const oldestFirst = { sortBy: 'createRevision', limit: 1 } as const;
      const { kvs } = await this.etcd3.list({ prefix: `${dir}/` }, oldestFirst);
      return kvs[0] && { key: kvs[0].key, modifiedIndex: kvs[0].modRevision };
    } catch {
      return undefined;
    }
  }

  async list(dir: string, timeoutMs: number): Promise<Listing> {
    const { kvs, revision } = await this.etcd3.list({ prefix: `${dir}/` }, { timeoutMs });
    const directChildren = kvs.filter(({ key }) => !key.slice(dir.length + 1).includes('/'));
    return {
      keys: new Map(directChildren.map((kv) => [kv.key, toKeyVersion(kv)])),
      index: revision,
    };
  }

  async content(dir: string): Promise<ContentDigest> {
    const { kvs, revision } = await this.etcd3.list({ prefix: `${dir}/` }, { serializable: true });
    const hash = createHash('sha256');
    for (const { key, value, modRevision, createRevision, version } of kvs) {
      hash.update(JSON.stringify([key, value, modRevision, createRevision, version]));
    }
    return { hash: hash.digest('hex'), index: revision };
  }

  async remove(dir: string): Promise<void> {
    await this.etcd3.delete({ prefix: `${dir}/` });
  }

  /**
   * Writes `key` and `key/pair` in one transaction. The second key is nested under the first, so that `list`
   * omits it.
   */
  async #setPair(key: string, value: string): Promise<OperationResult> {
    const response = await this.etcd3.txn({
      then: [
        { put: key, value, previous: true },
        { put: `${key}/pair`, value },
      ],
    });
    return toResult(response, writtenValue(value, response.revision), response.results[0]?.kvs[0]);
  }

  addEndpoints(urls: readonly string[]): void {
    this.etcd3.addEndpoints(urls);
  }

  close(): void {
    this.etcd3.close();
  }
}

async function send(client: Etcd3Client, key: string, action: Action): Promise<OperationResult> {
  switch (action.kind) {
    case 'get': {
      const response = await client.list(key, { serializable: !action.quorum });
      return toResult(response, response.kvs[0] ?? 'not-found');
    }
    case 'set': {
      const response = await client.put(key, action.value, { previous: true });
      return toResult(response, writtenValue(action.value, response.revision), response.previous);
    }
    case 'delete': {
      const response = await client.delete(key, { previous: true });
      const [previous] = response.previous;
      return toResult(response, previous === undefined ? 'not-found' : undefined, previous);
    }
    case 'create':
      return sendConditional(client, key, action, [{ key, createRevision: 0 }]);
    case 'update':
      return sendConditional(client, key, action, [{ key, is: '>', createRevision: 0 }]);
    case 'compareAndSwap':
    case 'compareAndDelete':
      return sendConditional(client, key, action, buildConditions(key, action.previous));
    default:
      return action satisfies never;
  }
}

async function sendConditional(
  client: Etcd3Client,
  key: string,
  action: Extract<Action, { kind: 'create' | 'update' | 'compareAndSwap' | 'compareAndDelete' }>,
  conditions: readonly Condition[],
): Promise<OperationResult> {
  const value = action.kind === 'compareAndDelete' ? undefined : action.value;
  const change: Operation =
    value === undefined ? { delete: key, previous: true } : { put: key, value, previous: true };
  const response = await client.txn({ if: conditions, then: [change], else: [{ get: key }] });
  const existing = response.results[0]?.kvs[0];
  if (response.succeeded) {
    return toResult(
      response,
      value === undefined ? undefined : writtenValue(value, response.revision),
      existing,
    );
  }
  if (action.kind === 'create') return toResult(response, 'exists');
  return toResult(response, existing === undefined ? 'not-found' : 'compare-failed');
}

type ExpectedVersion = Extract<Action, { kind: 'compareAndSwap' }>['previous'];

function buildConditions(
  key: string,
  { value, modifiedIndex }: ExpectedVersion,
): readonly Condition[] {
  return [
    ...(value === undefined ? [] : [{ key, value }]),
    ...(modifiedIndex === undefined ? [] : [{ key, modRevision: modifiedIndex }]),
  ];
}
