// The workload client for the v3 API.
import { createHash, randomUUID } from 'node:crypto';
import type { Action } from '@corral/checker';
import { Etcd3ApiError, Etcd3Client } from '@corral/etcd-client/v3';
import type { Condition, Operation } from '@corral/etcd-client/v3';
import { failureOf } from './failure.js';
import type { Content, Listing, Performed, StoreClient, StoreClientOptions } from './store-api.js';
import { done, versionOf, written } from './v3-outcomes.js';

export class V3Client implements StoreClient {
  readonly etcd3: Etcd3Client;
  readonly #writesPairs: boolean;

  constructor({ writesPairs = false, ...options }: StoreClientOptions) {
    this.#writesPairs = writesPairs;
    // Do not retry, because a request that no member accepts is part of the history too.
    this.etcd3 = new Etcd3Client({ ...options, rounds: 1 });
  }

  async perform(key: string, action: Action): Promise<Performed> {
    try {
      if (this.#writesPairs && action.kind === 'set') return await this.#setPair(key, action.value);
      return await send(this.etcd3, key, action);
    } catch (error) {
      const isUntaken = action.kind === 'get' || error instanceof Etcd3ApiError;
      return failureOf(error, isUntaken);
    }
  }

  /** The name can be random, because the queue is ordered by create revision. */
  async enqueue(folder: string, value: string): Promise<Performed & { readonly key: string }> {
    const key = `${folder}/${randomUUID()}`;
    return { key, ...(await this.perform(key, { kind: 'create', value })) };
  }

  async first(
    folder: string,
  ): Promise<{ readonly key: string; readonly modifiedIndex: number } | undefined> {
    try {
      const oldest = { sortBy: 'createRevision', limit: 1 } as const;
      const { kvs } = await this.etcd3.list({ prefix: `${folder}/` }, oldest);
      return kvs[0] && { key: kvs[0].key, modifiedIndex: kvs[0].modRevision };
    } catch {
      return undefined;
    }
  }

  async list(folder: string, timeoutMs: number): Promise<Listing> {
    const { kvs, revision } = await this.etcd3.list({ prefix: `${folder}/` }, { timeoutMs });
    const own = kvs.filter(({ key }) => !key.slice(folder.length + 1).includes('/'));
    return { keys: new Map(own.map((kv) => [kv.key, versionOf(kv)])), index: revision };
  }

  async content(folder: string): Promise<Content> {
    const { kvs, revision } = await this.etcd3.list(
      { prefix: `${folder}/` },
      { serializable: true },
    );
    const hash = createHash('sha256');
    for (const { key, value, modRevision, createRevision, version } of kvs) {
      hash.update(JSON.stringify([key, value, modRevision, createRevision, version]));
    }
    return { hash: hash.digest('hex'), index: revision };
  }

  async remove(folder: string): Promise<void> {
    await this.etcd3.delete({ prefix: `${folder}/` });
  }

  /** The second key is nested under the first, so that listings of the directory omit it. */
  async #setPair(key: string, value: string): Promise<Performed> {
    const answer = await this.etcd3.txn({
      then: [
        { put: key, value, previous: true },
        { put: `${key}/pair`, value },
      ],
    });
    return done(answer, written(value, answer.revision), answer.results[0]?.kvs[0]);
  }

  addEndpoints(urls: readonly string[]): void {
    this.etcd3.addEndpoints(urls);
  }

  close(): void {
    this.etcd3.close();
  }
}

async function send(client: Etcd3Client, key: string, action: Action): Promise<Performed> {
  switch (action.kind) {
    case 'get': {
      const answer = await client.list(key, { serializable: !action.quorum });
      return done(answer, answer.kvs[0] ?? 'not-found');
    }
    case 'set': {
      const answer = await client.put(key, action.value, { previous: true });
      return done(answer, written(action.value, answer.revision), answer.previous);
    }
    case 'delete': {
      const answer = await client.delete(key, { previous: true });
      const [previous] = answer.previous;
      return done(answer, previous === undefined ? 'not-found' : undefined, previous);
    }
    case 'create':
      return when(client, key, action, [{ key, createRevision: 0 }]);
    case 'update':
      return when(client, key, action, [{ key, is: '>', createRevision: 0 }]);
    case 'compareAndSwap':
    case 'compareAndDelete':
      return when(client, key, action, conditionsOf(key, action.previous));
    default:
      return action satisfies never;
  }
}

async function when(
  client: Etcd3Client,
  key: string,
  action: Extract<Action, { kind: 'create' | 'update' | 'compareAndSwap' | 'compareAndDelete' }>,
  conditions: readonly Condition[],
): Promise<Performed> {
  const value = action.kind === 'compareAndDelete' ? undefined : action.value;
  const change: Operation =
    value === undefined ? { delete: key, previous: true } : { put: key, value, previous: true };
  const answer = await client.txn({ if: conditions, then: [change], else: [{ get: key }] });
  const found = answer.results[0]?.kvs[0];
  if (answer.succeeded) {
    return done(answer, value === undefined ? undefined : written(value, answer.revision), found);
  }
  if (action.kind === 'create') return done(answer, 'exists');
  return done(answer, found === undefined ? 'not-found' : 'compare-failed');
}

type Previous = Extract<Action, { kind: 'compareAndSwap' }>['previous'];

function conditionsOf(key: string, { value, modifiedIndex }: Previous): readonly Condition[] {
  return [
    ...(value === undefined ? [] : [{ key, value }]),
    ...(modifiedIndex === undefined ? [] : [{ key, modRevision: modifiedIndex }]),
  ];
}
