// Connects to a single member, for the requests that a history cannot record, such as leases and compactions.
import { ClientError, EtcdApiError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { Etcd3ApiError } from '@corral/etcd-client/v3';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import type { ClusterView } from '../../cluster-view.js';
import type { StoreClient } from '../../store/store-api.js';
import { storeApis } from '../../store/store-apis.js';
import type { ApiName } from '../../store/store-apis.js';
import type { StoreAddress } from '../../workload/options.js';
import type { SequenceResult } from './sequence.js';

export type MemberClient = StoreAddress &
  Disposable & {
    readonly clients: ReadonlyMap<ApiName, StoreClient>;
    readonly etcd2: EtcdClient | undefined;
    readonly etcd3: Etcd3Client | undefined;
  };

export const requestTimeoutMs = 10_000;

export function connectMember(address: StoreAddress, apis: readonly ApiName[]): MemberClient {
  // A watch must stay open while its member is disconnected from the leader.
  const options = { endpoints: [address.url], timeoutMs: requestTimeoutMs, requiresLeader: false };
  const clients = new Map<ApiName, StoreClient>(
    apis.map((api) => [api, storeApis[api].connect(options)]),
  );
  return {
    ...address,
    clients,
    etcd2: clients.get('v2')?.etcd2,
    etcd3: clients.get('v3')?.etcd3,
    [Symbol.dispose]() {
      for (const client of clients.values()) client.close();
    },
  };
}

export function findAddress({ nodes }: ClusterView, name: string): StoreAddress {
  return { name, url: nodes.find((node) => node.name === name)?.clientUrls[0] ?? '' };
}

/** Reports a failed request as `not-covered`, because any election can cause one. Rethrows other errors. */
export function toNotCovered(error: unknown): Extract<SequenceResult, { kind: 'not-covered' }> {
  if (
    error instanceof ClientError ||
    error instanceof EtcdApiError ||
    error instanceof Etcd3ApiError
  )
    return { kind: 'not-covered', reason: `a request failed: ${error.message}` };
  throw error;
}
