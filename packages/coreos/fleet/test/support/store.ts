// A real in-process store, with a client.
import type { EtcdClient, EtcdNode } from '@corral/etcd-client';
import { startTestStore } from '@corral/kv-raft/testing';
import type { TestStore } from '@corral/kv-raft/testing';
import { afterAll, beforeAll } from 'vitest';

/** Starts one store that all tests in the file share. */
export function useStore(): () => EtcdClient {
  let store: TestStore;
  beforeAll(async () => {
    store = await startTestStore();
  });
  afterAll(() => store.close());
  return () => store.client;
}

/** Returns all values under `prefix`, keyed by their path relative to it. */
export async function readValuesUnder(
  etcd: EtcdClient,
  prefix: string,
): Promise<Map<string, string>> {
  const values = new Map<string, string>();
  const walk = (node: EtcdNode): void => {
    if (!node.dir) values.set(node.key.slice(prefix.length), node.value ?? '');
    node.nodes.forEach(walk);
  };
  walk((await etcd.keys.get(prefix, { recursive: true, sorted: true })).node);
  return values;
}
