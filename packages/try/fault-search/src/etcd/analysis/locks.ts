// Recognizes the requests that acquire and release a lock.
import type { EtcdRequestRecord, KeyWrite } from '@corral/fault-proxy';
import { hasSucceeded, isReadOrWrite } from './fault-trace.js';

const lockKeyPattern = /(?<![bc])lock|mutex|claim|owner|leader|semaphore/i;

/** Returns the key that a request created on the condition that it did not exist yet. */
export function getAcquiredKey(request: EtcdRequestRecord): KeyWrite | undefined {
  const [write, ...others] = request.writes ?? [];
  const isConditional = /does not exist|^(Lock|Campaign) /.test(request.name);
  return isConditional && others.length === 0 && write?.isDelete === false ? write : undefined;
}

/**
 * Whether the request seems to acquire a lock. It must create a key conditionally. Ordinary records are created
 * that way too, so the key must also have a lease or a name such as `lock`.
 */
export function looksLikeLock(request: EtcdRequestRecord): boolean {
  const write = getAcquiredKey(request);
  return write !== undefined && (write.lease !== undefined || lockKeyPattern.test(write.keys.from));
}

/**
 * Whether the request acquires a lock that has a lease. A lease alone is not enough, because an ordinary record
 * with a TTL has one too. The lease must be renewed, or the key's name must suggest a lock.
 */
export function isLeasedLock(
  requests: readonly EtcdRequestRecord[],
  request: EtcdRequestRecord,
): boolean {
  const { lease, keys } = getAcquiredKey(request) ?? {};
  if (lease === undefined || keys === undefined) return false;
  const isRenewed = requests.some((other) => other.sort === 'renewal' && other.lease === lease);
  return isRenewed || isOwnedByLease(request) || lockKeyPattern.test(keys.from);
}

/** Whether the key's name contains the client's lease ID, as in etcd's lock recipe. No other client uses such a key. */
export function isOwnedByLease({ name }: EtcdRequestRecord): boolean {
  return name.includes('{lease}') || /^(Lock|Campaign) /.test(name);
}

/**
 * Returns the first request after `acquisition` that tries to delete its key or revoke its lease. A
 * range delete does not count, because that is how tests clean up.
 */
export function findRelease(
  requests: readonly EtcdRequestRecord[],
  acquisition: EtcdRequestRecord,
): EtcdRequestRecord | undefined {
  const write = getAcquiredKey(acquisition);
  if (write === undefined || !hasSucceeded(acquisition)) return undefined;
  return requests
    .slice(requests.indexOf(acquisition) + 1)
    .find((request) => removesKey(request, write));
}

/**
 * Finds the client's reaction after it has acquired a lock but lost the response. This is the first later
 * request that tries to release the lock's key, or that successfully reads or writes the key, as a client does
 * when it finds that it already owns the lock.
 */
export function findReleaseOrTakeover(
  requests: readonly EtcdRequestRecord[],
  acquisition: EtcdRequestRecord,
): EtcdRequestRecord | undefined {
  const write = getAcquiredKey(acquisition);
  if (write === undefined) return undefined;
  const isTakeover = (request: EtcdRequestRecord): boolean =>
    isReadOrWrite(request) && hasSucceeded(request) && targetsKey(request, write);
  return requests
    .slice(requests.indexOf(acquisition) + 1)
    .find((request) => removesKey(request, write) || isTakeover(request));
}

/**
 * Whether the request tries to delete exactly the key in `write`, or to revoke its lease. The request need not
 * succeed.
 */
export function removesKey(request: EtcdRequestRecord, write: KeyWrite): boolean {
  const { name, text, sort, lease } = request;
  if (name.startsWith('LeaseRevoke')) return lease === write.lease;
  // Match `Unlock` and `Resign` by the lease ID, because the lock and election services end their keys with it.
  if (/^(Unlock|Resign) /.test(name)) return text.endsWith(`/${write.lease}`);
  return sort === 'write' && targetsKey(request, write) && /\bdelete /i.test(name);
}

function targetsKey({ keys = [] }: EtcdRequestRecord, write: KeyWrite): boolean {
  return keys.some(({ from, to }) => from === write.keys.from && to === write.keys.to);
}
