// The options of a workload, and what it needs to know about its cluster.
import type { TimelineEvent } from '@corral/history-checker';
import type { NodeRef } from '../arguments/node-arguments.js';
import type { StoreAccess } from '../store/store-api.js';
import type { ApiName } from '../store/store-apis.js';
import type { KeyCount, OperationMix } from './task-generator.js';

/** A search for a linearization blocks the clients, so a hard one is left to the end of the run. */
export const quickSearchOptions = { stepsMax: 200_000 };

export type WorkloadOptions = {
  /** The number of concurrent clients. Default: 4. */
  readonly clients?: number;
  /**
   * The number of keys that all clients share (default: 6), or one of these modes:
   * - `fresh`: each write uses a new key.
   * - `queue`: in-order keys are enqueued and dequeued.
   * - `lock`: writes are guarded by lease-based locks. Requires the v3 API.
   */
  readonly keys?: WorkloadKeys;
  /** The number of clients that watch all writes. Default: 0. */
  readonly watchers?: number;
  /** The TTL of the leases in `lock` mode. Default: 2, the shortest that etcd grants with its default election timeout. */
  readonly leaseTtlSeconds?: number | undefined;
  /**
   * The relative frequency of each kind of operation. Default: set 5, cas 2, get 3; with fresh keys: create
   * 9, get 1.
   */
  readonly mix?: OperationMix;
  /** Operations per second, across all clients. Default: as fast as the store responds. */
  readonly rate?: number | undefined;
  readonly seed?: number | undefined;
  /**
   * The nodes to connect to, by name. They are assigned to clients round-robin, and each client
   * uses only its own. By default, every client knows all central nodes, and tries the next if one
   * does not accept a request.
   */
  readonly through?: readonly NodeRef[];
  /** The directory in which each workload creates its own subdirectory. Default: /corral-check. */
  readonly directory?: string;
  /** The etcd API that the clients use. Default: the API that the cluster's store is configured for. */
  readonly api?: ApiName | undefined;
  /** The timeout for each request. Default: 3,000. */
  readonly timeoutMs?: number;
  /**
   * A separate request timeout for use with `through`. The first client of each node uses `timeoutMs`, and
   * the node's other clients use this timeout.
   */
  readonly probeTimeoutMs?: number;
  /** Makes the watchers work around the events that a real etcd skips or repeats when it installs a snapshot. */
  readonly toleratesSnapshotBugs?: boolean | undefined;
};

type WorkloadKeys = KeyCount | 'queue' | 'lock';

export type StoreAddress = { readonly name: string; readonly url: string };

export type WorkloadEnvironment = {
  /** Returns the members named in `through`, in that order, or else all members that clients may use. */
  readonly stores: () => Promise<readonly StoreAddress[]>;
  /** The API to use if the options name none. Default: `v2`. */
  readonly api?: ApiName;
  /** Whether the cluster supports quick failover but does not have it enabled. Default: false. */
  readonly couldBeQuicker?: boolean;
  readonly access?: StoreAccess;
  /** Returns the cluster's events so far, which are included in the history. */
  readonly marks?: () => readonly TimelineEvent[];
  /** Resolves when `marks` includes everything that has happened so far. */
  readonly catchUp?: () => Promise<void>;
  /**
   * An object that identifies the cluster. Concurrent tests compare it with their own cluster to recognize
   * their workloads.
   */
  readonly cluster?: object;
};
