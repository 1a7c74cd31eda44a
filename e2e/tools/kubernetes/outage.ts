// Objects that many writers create while the leader of the store is broken, and what the writers saw.
import type { Cluster } from '@corral/cluster';
import { errorMessage, systemClock } from '@corral/kit';
import { Refusal } from '@corral/kubernetes';
import type { ControlPlane } from '@corral/kubernetes';

export type OutageKind = 'kill' | 'pause' | 'cut';
export const outageKinds: readonly OutageKind[] = ['kill', 'pause', 'cut'];

export type Sighting = {
  readonly kind: OutageKind;
  readonly names: readonly string[];
  /** Until the last object was there. */
  readonly ms: number;
  readonly longestMs: number;
  readonly refused: number;
  /** Refused requests whose object was there all the same. */
  readonly refusedYetWritten: number;
};

type Tally = { longestMs: number; refused: number; refusedYetWritten: number };

const writers = 16;
/** The leader is gone for so long. */
const outageMs = 10_000;
/** A write that fails is sent again after this time, until the store has had more than enough. */
const restMs = 100;
const patienceMs = 60_000;
export const configMaps = '/api/v1/namespaces/default/configmaps';

/**
 * The leader breaks while the second third of the objects is written, and the last one begins behind that. Resolves when
 * all are there, and the cluster is whole again.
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
      // The name is nobody else's.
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

/** Resolves when that is proven, with its name. */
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
