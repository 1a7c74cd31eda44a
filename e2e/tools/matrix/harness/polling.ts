// Helpers that wait for a condition and that poll a cluster's status in the background.
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';

/** `description` completes "waiting for …" in the timeout error, as in "the disk to be free". */
export async function waitUntil(
  description: string,
  condition: () => boolean,
  timeoutMs = 10_000,
): Promise<void> {
  await poll(() => condition() || undefined, { clock: systemClock, what: description, timeoutMs });
}

/** Returns a function that stops the polling. */
export function pollStatus(
  cluster: Cluster,
  intervalMs: number,
  onStatus: (status: ClusterStatus) => void | Promise<void>,
): () => Promise<void> {
  let isStopped = false;
  const run = async (): Promise<void> => {
    while (!isStopped) {
      // Skip a failed query. A daemon that is busy injecting a fault will respond to a later one.
      const status = await cluster.status({ units: false }).catch(() => undefined);
      if (status !== undefined) await onStatus(status);
      await systemClock.sleep(intervalMs);
    }
  };
  const loop = run();
  return async () => {
    isStopped = true;
    await loop;
  };
}
