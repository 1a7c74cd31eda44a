// The options of a workload, and what it needs to know of its cluster.
import type { TimelineEvent } from '@corral/checker';
import type { StoreAccess } from '../store/store-api.js';
import type { ApiName } from '../store/store-apis.js';
import type { KeyCount, Mix } from './draw.js';

export type WorkloadOptions = {
  /** Default 4. */
  readonly clients?: number;
  /**
   * How many, shared by all clients (default 6); `fresh` for one of its own for each write; `queue`
   * for in-order keys that are created and taken; `lock` for writes under locks by lease, which need the v3 API.
   */
  readonly keys?: WorkloadKeys;
  /** How many clients watch all that is written; default none. They need the v3 API. */
  readonly watchers?: number;
  /** Default: set 5, cas 2, get 3; with fresh keys: create 9, get 1. */
  readonly mix?: Mix;
  /** Operations a second of all clients together; without it as many as are answered. */
  readonly rate?: number | undefined;
  /** Determines what each client asks for. */
  readonly seed?: number | undefined;
  /**
   * Names of nodes: the first client asks the first one alone, the second one the second, and so on,
   * round and round. Without it every client knows all central nodes and goes on to the next one
   * when one does not take its request.
   */
  readonly through?: readonly string[];
  /** The directory in which each workload makes one of its own; default /corral-check. */
  readonly directory?: string;
  /** Default: the one that the cluster's store is made for. */
  readonly api?: ApiName | undefined;
  /** For each request; default 3,000. */
  readonly timeoutMs?: number;
};

export type WorkloadKeys = KeyCount | 'queue' | 'lock';

/** Where a node's store listens. */
export type StoreAddress = { readonly name: string; readonly url: string };

export type WorkloadWorld = {
  /** The stores that `through` names, in that order, or all that clients may know. */
  readonly stores: () => Promise<readonly StoreAddress[]>;
  /** Where the options name none; default `v2`. */
  readonly api?: ApiName;
  /** Its store fails over as etcd does, and has another way; default false. */
  readonly couldBeQuicker?: boolean;
  /** Where the cluster does not take everybody. */
  readonly access?: StoreAccess;
  /** Events of the cluster meanwhile, for those who read the history. */
  readonly marks?: () => readonly TimelineEvent[];
  /** Resolves when `marks` has all that has happened by now. */
  readonly catchUp?: () => Promise<void>;
};
