// Checks the TTLs of the v2 API during a check: a key must expire, and a renewed one must not. The
// `lock` workload does the same for the leases of the v3 API.
import { isEtcdError } from '@corral/etcd-client';
import type { EtcdClient } from '@corral/etcd-client';
import { systemClock } from '@corral/kit';

const shortTtlSeconds = 1;
/**
 * The TTL of the renewed key, which is longer than any check. The check deletes the key at its end. If it
 * does not, the key expires after this time.
 */
const renewedTtlSeconds = 7 * 24 * 3_600;
/** How long a healthy cluster may take to remove an expired key. The lock checker gives leases the same time. */
const graceMs = 10_000;
const pollIntervalMs = 200;

export async function writeExpiringKeys({ keys }: EtcdClient, directory: string): Promise<void> {
  await keys.set(`${directory}/expiring`, 'x', { ttl: shortTtlSeconds });
  await keys.set(`${directory}/renewed`, 'x', { ttl: shortTtlSeconds });
  await keys.set(`${directory}/renewed`, 'x', { ttl: renewedTtlSeconds });
}

/**
 * Verifies the keys that `writeExpiringKeys` wrote: `expiring` must disappear, and `renewed` must still
 * exist. Returns the violation, if there is one. The cluster must be healthy. Rejects if a request fails.
 */
export async function checkExpiringKeys(
  { keys }: EtcdClient,
  directory: string,
  signal: AbortSignal,
): Promise<string | undefined> {
  const exists = (name: string): Promise<boolean> =>
    keys.get(`${directory}/${name}`, { quorum: true, signal }).then(
      () => true,
      (error: unknown) => {
        if (isEtcdError(error, 100)) return false;
        throw error;
      },
    );
  // Count the responses instead of the time, so that a stall of this machine does not use up the grace period.
  let readsLeft = (shortTtlSeconds * 1_000 + graceMs) / pollIntervalMs;
  while (readsLeft > 0 && (await exists('expiring'))) {
    readsLeft -= 1;
    await systemClock.sleep(pollIntervalMs);
  }
  const isRenewed = await exists('renewed');
  // Ignore a failed delete, because the key eventually expires by itself.
  await keys.delete(`${directory}/renewed`, { signal }).catch(() => undefined);
  if (readsLeft === 0)
    return `${directory}/expiring still existed more than ${graceMs / 1_000} s after its TTL of ${shortTtlSeconds} s had passed`;
  return isRenewed ? undefined : `${directory}/renewed expired, although its TTL had been extended`;
}
