// Creates Kubernetes objects concurrently during an outage of the etcd leader, and measures what
// the writers observe.
import type { Cluster } from '@corral/cluster';
import { errorMessage, systemClock } from '@corral/kit';
import { KubernetesApiError } from '@corral/kubernetes';
import type { ControlPlane } from '@corral/kubernetes';

export type OutageKind = 'kill' | 'pause' | 'cut';
export const outageKinds: readonly OutageKind[] = ['kill', 'pause', 'cut'];

export type OutageResult = {
  readonly kind: OutageKind;
  readonly names: readonly string[];
  /** The time until all objects were created. */
  readonly durationMs: number;
  readonly slowestWriteMs: number;
  readonly failedAttempts: number;
  /** The number of objects that were created even though their create request returned an error. */
  readonly failedButWritten: number;
};

type WriteStats = { slowestWriteMs: number; failedAttempts: number; failedButWritten: number };

const writerCount = 16;
const outageMs = 10_000;
const retryDelayMs = 100;
const retryTimeoutMs = 60_000;
export const configMapsPath = '/api/v1/namespaces/default/configmaps';

/**
 * Creates objects in three equal batches, and injects the fault during the second. The third batch
 * starts only once the fault is in effect. Resolves when all objects exist and the cluster is
 * healthy again.
 */
export async function writeDuringOutage(
  cluster: Cluster,
  controlPlane: ControlPlane,
  { kind, objectCount }: { readonly kind: OutageKind; readonly objectCount: number },
): Promise<OutageResult> {
  const names = Array.from({ length: objectCount }, (_, i) => `${kind}-${i + 1}`);
  const batchSize = Math.ceil(objectCount / 3);
  const stats: WriteStats = { slowestWriteMs: 0, failedAttempts: 0, failedButWritten: 0 };
  const finished = new AbortController();
  const write = (from: number, to: number): Promise<unknown> => {
    const pendingNames = names.slice(from, to).values();
    const runWriter = async (): Promise<void> => {
      for (const name of pendingNames)
        await createWithRetry(controlPlane, name, stats, finished.signal);
    };
    return Promise.all(Array.from({ length: writerCount }, runWriter));
  };
  const startMs = systemClock.now();
  try {
    await write(0, batchSize);
    const faultInjected = injectLeaderFault(cluster, kind);
    const writeRemaining = async (): Promise<number> => {
      await Promise.all([faultInjected, write(batchSize, 2 * batchSize)]);
      await write(2 * batchSize, objectCount);
      return systemClock.now() - startMs;
    };
    const healed = faultInjected.then((leader) => healAfterOutage(cluster, leader));
    const [durationMs] = await Promise.all([writeRemaining(), healed]);
    return { kind, names, durationMs, ...stats };
  } finally {
    finished.abort(new Error('the trial is over'));
  }
}

async function createWithRetry(
  controlPlane: ControlPlane,
  name: string,
  stats: WriteStats,
  signal: AbortSignal,
): Promise<void> {
  const startMs = systemClock.now();
  for (let attempt = 0; ; attempt += 1) {
    signal.throwIfAborted();
    try {
      await controlPlane.api.ask('POST', configMapsPath, { metadata: { name }, data: { name } });
      break;
    } catch (error) {
      // No other writer uses this name, so a conflict means that an earlier attempt succeeded.
      if (attempt > 0 && error instanceof KubernetesApiError && error.status === 409) {
        stats.failedButWritten += 1;
        break;
      }
      if (error instanceof KubernetesApiError && error.status < 429) throw error;
      controlPlane.check();
      if (systemClock.now() - startMs > retryTimeoutMs) {
        const message = `${name} could not be written for a minute: ${errorMessage(error)}`;
        throw new Error(message, { cause: error });
      }
      stats.failedAttempts += 1;
      await systemClock.sleep(retryDelayMs);
    }
  }
  stats.slowestWriteMs = Math.max(stats.slowestWriteMs, systemClock.now() - startMs);
}

/** Returns the leader's name once the fault is in effect. */
async function injectLeaderFault(cluster: Cluster, kind: OutageKind): Promise<string> {
  const { name } = await cluster.waitFor.leader();
  if (kind === 'cut') await cluster.isolate(name);
  else await cluster[kind](name);
  return name;
}

async function healAfterOutage(cluster: Cluster, leader: string): Promise<void> {
  await systemClock.sleep(outageMs);
  await cluster.heal();
  await cluster.act(leader, 'start');
  await cluster.waitFor.healthy({ within: '60s' });
}
