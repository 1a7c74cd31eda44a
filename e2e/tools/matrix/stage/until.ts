// Waiting for what a fault has to bring about, and looking at a cluster all the time.
import type { Cluster, ClusterStatus } from '@corral/cluster';
import { poll, systemClock } from '@corral/kit';

/** `description` goes on in words like "the disk to be free". Rejects with them after `timeoutMs`. */
export async function until(what: string, isSo: () => boolean, timeoutMs = 10_000): Promise<void> {
  await poll(() => isSo() || undefined, { clock: systemClock, what, timeoutMs });
}

/** Looks again and again; gives what ends that. */
export function keepLooking(
  cluster: Cluster,
  pauseMs: number,
  look: (status: ClusterStatus) => void | Promise<void>,
): () => Promise<void> {
  let isOver = false;
  const run = async (): Promise<void> => {
    while (!isOver) {
      // A keeper that is busy with a fault answers later.
      const status = await cluster.status({ units: false }).catch(() => undefined);
      if (status !== undefined) await look(status);
      await systemClock.sleep(pauseMs);
    }
  };
  const looking = run();
  return async () => {
    isOver = true;
    await looking;
  };
}
