// The options of the workloads for the user's own service, and their validation.
import { reject } from './service-calls.js';
import type { CallContext } from './service-calls.js';

const clientsMax = 1_000;

export type SetWorkloadOptions = {
  /** Stores `id`. Resolving acknowledges the write. If it throws or times out, the write is indeterminate. */
  readonly add: (id: number, context: CallContext) => Promise<unknown>;
  /** Returns all stored IDs, including duplicates. It is retried if it throws or times out. */
  readonly read: (context: CallContext) => Promise<Iterable<number | string | bigint>>;
  /** The number of concurrent calls of `add`. Default: 4. */
  readonly clients?: number;
  /** The timeout for each `add`. Default: 3,000. */
  readonly timeoutMs?: number;
};

export type ResolvedClientOptions = { readonly clients: number; readonly timeoutMs: number };

/** Applies the defaults. Throws `ClusterError` E_USAGE, because test runners do not type-check. */
export function resolveSetOptions(options: SetWorkloadOptions): Required<SetWorkloadOptions> {
  const { add, read, clients = 4, timeoutMs = 3_000, ...others } = options;
  if (typeof add !== 'function') reject('add must be a function that stores one ID', add);
  if (typeof read !== 'function') reject('read must be a function that returns all IDs', read);
  if (!Number.isInteger(clients) || clients < 1 || clients > clientsMax)
    reject(`clients must be an integer from 1 to ${clientsMax}`, clients);
  if (!Number.isFinite(timeoutMs) || timeoutMs <= 0)
    reject('timeoutMs must be a positive number', timeoutMs);
  for (const name of Object.keys(others))
    reject('with add and read, the other options are clients and timeoutMs', name);
  return { add, read, clients, timeoutMs };
}
