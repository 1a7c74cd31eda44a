// Creates Kubernetes objects concurrently during an outage of the etcd leader, and measures what
// the writers observe.
import type { Cluster } from '@corral/cluster';
import { errorMessage, systemClock } from '@corral/kit';
import { Refusal } from '@corral/kubernetes';
import type { ControlPlane } from '@corral/kubernetes';

export type OutageKind = 'kill' | 'pause' | 'cut';
export const outageKinds: readonly OutageKind[] = ['kill', 'pause', 'cut'];

export type Sighting = {
  readonly kind: OutageKind;
  readonly names: readonly string[];
  /** The time until all objects were created. */
  readonly ms: number;
  readonly longestMs: number;
  readonly refused: number;
  /** The number of objects that were created by a request that had returned an error. */
  readonly refusedYetWritten: number;
};

type Tally = { longestMs: number; refused: number; refusedYetWritten: number };

const writers = 16;
/** How long the fault on the leader lasts. */
const outageMs = 10_000;
/** The delay before a failed write is retried. Retries stop after `retryTimeoutMs`. */
const restMs = 100;
const patienceMs = 60_000;
export const configMaps = '/api/v1/namespaces/default/configmaps';

/**
 * Creates objects in three equal batches. The fault is injected during the second batch, and the
 * third batch starts only after that. Resolves when all objects exist and the cluster is healthy
 * again.
 */
export async function writeInOutage(
  cluster: Cluster,
  plane: ControlPlane,
  { kind, objects }: { readonly kind: OutageKind; readonly objects: number },
): Promise<Sighting> {
  const names = Array.from({ length: objects }, (_, i) => `${kind}-${i + 1}`);
  const third = Math.ceil(objects / 3);
  const tally: Tally = { longestMs: 0, refused: 0, refusedYetWritten: 0 };
  const over = new AbortController();
  const write = (from: number, to: number): Promise<unknown> => {
    const next = names.slice(from, to).values();
    const work = async (): Promise<void> => {
      for (const name of next) await create(plane, name, tally, over.signal);
    };
    return Promise.all(Array.from({ length: writers }, work));
  };
  const begun = systemClock.now();
  try {
    await write(0, third);
    const broken = breakLeader(cluster, kind);
    const writeOn = async (): Promise<number> => {
      await Promise.all([broken, write(third, 2 * third)]);
      await write(2 * third, objects);
      return systemClock.now() - begun;
    };
    const whole = broken.then((leader) => heal(cluster, leader));
    const [ms] = await Promise.all([writeOn(), whole]);
    return { kind, names, ms, ...tally };
  } finally {
    over.abort(new Error('the trial is over'));
  }
}

async function create(
  plane: ControlPlane,
  name: string,
  tally: Tally,
  signal: AbortSignal,
): Promise<void> {
  const from = systemClock.now();
  for (let tries = 0; ; tries += 1) {
    signal.throwIfAborted();
    try {
      await plane.api.ask('POST', configMaps, { metadata: { name }, data: { name } });
      break;
    } catch (error) {
      // No other writer uses this name, so a conflict means that an earlier attempt succeeded.
      if (tries > 0 && error instanceof Refusal && error.status === 409) {
        tally.refusedYetWritten += 1;
        break;
      }
      if (error instanceof Refusal && error.status < 429) throw error;
      plane.check();
      if (systemClock.now() - from > patienceMs) {
        const message = `${name} could not be written for a minute: ${errorMessage(error)}`;
        throw new Error(message, { cause: error });
      }
      tally.refused += 1;
      await systemClock.sleep(restMs);
    }
  }
  tally.longestMs = Math.max(tally.longestMs, systemClock.now() - from);
}

/** Injects a fault into the leader, and returns the leader's name once the fault is verified. */
async function breakLeader(cluster: Cluster, kind: OutageKind): Promise<string> {
  const { name } = await cluster.waitFor.leader();
  if (kind === 'cut') await cluster.isolate(name);
  else await cluster[kind](name);
  return name;
}

async function heal(cluster: Cluster, leader: string): Promise<void> {
  await systemClock.sleep(outageMs);
  await cluster.heal();
  await cluster.act(leader, 'start');
  await cluster.waitFor.healthy({ within: '60s' });
}
