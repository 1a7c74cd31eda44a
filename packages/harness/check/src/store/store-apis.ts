// The etcd API versions that a workload can use.
import { EtcdClient } from '@corral/etcd-client';
import { Etcd3Client } from '@corral/etcd-client/v3';
import type { ContentDigest, StoreApi } from './store-api.js';
import { V2Client } from './v2-client.js';
import { hashTree } from './v2-tree.js';
import { V3Client } from './v3-client.js';

const contentTimeoutMs = 10_000;

export const storeApis = {
  v2: {
    connect: (options) => new V2Client(options),
    content: (url) => tryReadContent(new EtcdClient(singleAttemptOptions(url)), readV2Content),
  },
  v3: {
    connect: (options) => new V3Client(options),
    content: (url) => tryReadContent(new Etcd3Client(singleAttemptOptions(url)), readV3Content),
  },
} as const satisfies Record<string, StoreApi>;

export type ApiName = keyof typeof storeApis;

export const apiNames = Object.keys(storeApis) as readonly ApiName[];

function singleAttemptOptions(url: string) {
  return { endpoints: [url], timeoutMs: contentTimeoutMs, rounds: 1 };
}

async function tryReadContent<Client extends { close(): void }>(
  client: Client,
  read: (client: Client) => Promise<ContentDigest>,
): Promise<ContentDigest | undefined> {
  try {
    return await read(client);
  } catch {
    return undefined;
  } finally {
    client.close();
  }
}

async function readV2Content({ keys }: EtcdClient): Promise<ContentDigest> {
  const { node, etcdIndex } = await keys.get('', { recursive: true, sorted: true });
  return { hash: hashTree(node, String(etcdIndex)), index: etcdIndex };
}

/**
 * Hashes a member's v3 data with etcd's HashKV call, which covers all keys up to the revision in its
 * response.
 */
async function readV3Content(client: Etcd3Client): Promise<ContentDigest> {
  const { hash, compactRevision, header } = await client.call('hashKv', {});
  const index = header?.revision ?? 0;
  return { hash: `${hash.toString(16).padStart(8, '0')} ${compactRevision} ${index}`, index };
}
