// The seam between trials and the API of a store: what clients ask of it, and what a member holds.
import type { Action, Outcome, KeyVersion } from '@corral/checker';
import type { EtcdClientOptions } from '@corral/etcd-client';
import type { Etcd3Client } from '@corral/etcd-client/v3';

export type Performed = {
  readonly outcome: Outcome;
  /** The endpoint that answered, or that was asked when no answer came. */
  readonly endpoint: string | undefined;
  /** Why it gave nothing, for people. */
  readonly failure?: string;
};

/** Certificates, as PEM, and the log-in that a cluster asks its clients for. */
export type StoreAccess = Pick<
  EtcdClientOptions,
  'ca' | 'cert' | 'key' | 'ciphers' | 'username' | 'password'
>;

export type StoreClientOptions = StoreAccess & {
  readonly endpoints: readonly string[];
  /** For each request. */
  readonly timeoutMs?: number;
  /** With the v3 API a set writes a second key in the same transaction: one revision, two changes. */
  readonly writesPairs?: boolean;
  /** Told of every new connection when it is up. */
  readonly onConnect?: () => void;
};

/** All keys of one folder, as one moment had them. */
export type Listing = { readonly keys: ReadonlyMap<string, KeyVersion>; readonly index: number };

/** A client of one cluster. It asks each endpoint once, until one takes the request. */
export interface StoreClient {
  /** For leases, transactions and watches, which only the v3 API has. */
  readonly etcd3?: Etcd3Client;
  /** Never rejects. */
  perform(key: string, action: Action): Promise<Performed>;
  /** Creates a key that comes after all others of the folder; never rejects. `key` is undefined where nobody told it. */
  enqueue(folder: string, value: string): Promise<Performed & { readonly key: string | undefined }>;
  /** The key of the folder that was created first; undefined also where no member answers. */
  first(
    folder: string,
  ): Promise<{ readonly key: string; readonly modifiedIndex: number } | undefined>;
  /** Linearizable; rejects when no member answers. */
  list(folder: string, timeoutMs: number): Promise<Listing>;
  /** All that is below the folder, as the member that answers has it itself; rejects when none answers. */
  content(folder: string): Promise<Content>;
  /** Removes the folder and all below it; rejects when nobody says that it is gone. */
  remove(folder: string): Promise<void>;
  /** Knows these endpoints too. */
  addEndpoints(urls: readonly string[]): void;
  close(): void;
}

/** The keys of a member, in short: two with one index and two hashes have diverged. */
export type Content = { readonly hash: string; readonly index: number };

export interface StoreApi {
  connect(options: StoreClientOptions): StoreClient;
  /** Asks one member alone for the keys that it has itself; undefined when it does not answer. */
  content(url: string): Promise<Content | undefined>;
}
