// Shrinks a failing seed to the smallest settings that still violate the same invariant, with fewer
// faults, machines and clients, and less time. Each component has its own random stream, so
// removing one barely affects the others.
import type { SimOptions } from '../options/options.js';
import { profile } from '../options/profiles.js';
import type { ProfileName } from '../options/profiles.js';
import { runSeed } from './run.js';
import type { Outcome } from './run.js';

type World = Partial<SimOptions>;

const runsMax = 400;

/** Returns the smallest setting overrides found, or undefined if the seed does not fail. */
export async function shrink(
  seed: number,
  name: ProfileName,
  begin: World,
  onStep: (world: World) => void,
): Promise<World | undefined> {
  const run = (world: World): Promise<Outcome> => runSeed(seed, { change: profile(name, world) });
  let best = await run(begin);
  const rule = best.failure?.invariant;
  if (rule === undefined) return undefined;
  let world = begin;
  let runs = 0;
  const attempt = async (smaller: World): Promise<boolean> => {
    runs += 1;
    if (runs > runsMax) return false;
    const outcome = await run({ ...world, ...smaller });
    if (outcome.failure?.invariant !== rule) return false;
    world = { ...world, ...smaller };
    best = outcome;
    onStep(world);
    return true;
  };
  for (let before = ''; before !== JSON.stringify(world) && runs < runsMax;) {
    before = JSON.stringify(world);
    for (const smaller of simpler(best)) await attempt(smaller);
    await fewerFaults(() => best, attempt);
  }
  return world;
}

/** Yields independent simplifications of the settings, to be tried one at a time. */
function* simpler({ options, failure }: Outcome): Generator<World> {
  const { everyMs, network, members, clients, faultyMs, clockSpread, passMs, spares } = options;
  const end = Math.ceil(failure?.at ?? faultyMs);
  if (end < faultyMs) yield { faultyMs: end };
  for (const kind of Object.keys(everyMs)) {
    yield { everyMs: Object.fromEntries(Object.entries(everyMs).filter(([one]) => one !== kind)) };
  }
  if ((options.largeKeys ?? 0) > 0) yield { largeKeys: 0 };
  if (clients > 1) yield { clients: Math.ceil(clients / 2) };
  if (members > 3) yield { members: 3 };
  if (spares > 0) yield { spares: spares - 1 };
  if (clockSpread > 0) yield { clockSpread: 0 };
  if (passMs > 0) yield { passMs: 0 };
  if (network.loss + network.tailMs > 0) yield { network: { ...network, loss: 0, tailMs: 0 } };
  if (faultyMs > 1_000) yield { faultyMs: Math.ceil(faultyMs / 2) };
}

/** Tries to skip half of the faults at a time, then a quarter, and so on down to single faults. */
async function fewerFaults(
  best: () => Outcome,
  attempt: (smaller: World) => Promise<boolean>,
): Promise<void> {
  for (let size = Math.ceil(best().faults.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let at = 0; at < best().faults.length;) {
      const { faults, options } = best();
      const skip = [...options.skip, ...faults.slice(at, at + size)];
      if (!(await attempt({ skip }))) at += size;
    }
  }
}
