// The interface between workloads and a store's API: the requests that clients send, and the data
// that a member holds.
import type { Action, Outcome, KeyVersion } from '@corral/history-checker';
import type { EtcdClient, EtcdClientOptions } from '@corral/etcd-client';
import type { Etcd3Client } from '@corral/etcd-client/v3';

export type OperationResult = {
  readonly outcome: Outcome;
  /** The endpoint that responded or, if none did, the one that the request was sent to. */
  readonly endpoint: string | undefined;
  /** Why the request failed. */
  readonly failure?: string;
};

/** The certificates (in PEM format) and credentials that a cluster requires from its clients. */
export type StoreAccess = Pick<
  EtcdClientOptions,
  'ca' | 'cert' | 'key' | 'ciphers' | 'username' | 'password'
>;

export type StoreClientOptions = StoreAccess & {
  readonly endpoints: readonly string[];
  readonly timeoutMs?: number;
  /**
   * With the v3 API, makes each `set` write a second key in the same transaction, so that one
   * revision has two changes.
   */
  readonly writesPairs?: boolean;
  /** With the v3 API, whether a watch ends when its member has no leader. Default: true. */
  readonly requiresLeader?: boolean;
  readonly onConnect?: () => void;
};

/** A snapshot of all keys in one directory. */
export type Listing = { readonly keys: ReadonlyMap<string, KeyVersion>; readonly index: number };

/**
 * A workload's client for either etcd API. Each request tries the endpoints in turn, at most once each, until
 * one accepts it.
 */
export interface StoreClient {
  /** The underlying v3 client, for leases, transactions and watches. Absent with the v2 API. */
  readonly etcd3?: Etcd3Client;
  /** The underlying v2 client, for watches. Absent with the v3 API. */
  readonly etcd2?: EtcdClient;
  /** Performs `action` on `key`. Never rejects: a failure is reported in the result. */
  perform(key: string, action: Action): Promise<OperationResult>;
  /**
   * Creates a key that is ordered after all others in the directory. Never rejects. `key` is
   * undefined if the server chooses the name and the request failed.
   */
  enqueue(
    dir: string,
    value: string,
  ): Promise<OperationResult & { readonly key: string | undefined }>;
  /** Returns the oldest key in the directory, or undefined if there is none or no member responds. */
  first(dir: string): Promise<{ readonly key: string; readonly modifiedIndex: number } | undefined>;
  /** Lists the keys in the directory with a linearizable read. Rejects if no member responds. */
  list(dir: string, timeoutMs: number): Promise<Listing>;
  /**
   * Hashes everything under the directory, from the responding member's local data. Rejects if no
   * member responds.
   */
  content(dir: string): Promise<ContentDigest>;
  /** Deletes the directory and everything in it. Rejects if no member confirms the deletion. */
  remove(dir: string): Promise<void>;
  addEndpoints(urls: readonly string[]): void;
  close(): void;
}

/** A digest of a member's keys. Two members with the same index but different hashes have diverged. */
export type ContentDigest = { readonly hash: string; readonly index: number };

export interface StoreApi {
  connect(options: StoreClientOptions): StoreClient;
  /** Hashes the local data of a single member. Returns undefined if that member does not respond. */
  content(url: string): Promise<ContentDigest | undefined>;
}
