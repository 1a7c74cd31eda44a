// Shrinks a failing run: finds settings with fewer faults, machines and clients, and less time,
// that still violate the same invariant. Each component has its own random number generator, so
// removing one barely affects the others.
import type { SimOptions } from '../options/options.js';
import { profile } from '../options/profiles.js';
import type { ProfileName } from '../options/profiles.js';
import { runSeed } from './run.js';
import type { Outcome } from './run.js';

type Settings = Partial<SimOptions>;

const runsMax = 400;

/** Returns the smallest setting overrides found, or undefined if the seed does not fail. */
export async function shrink(
  seed: number,
  name: ProfileName,
  initial: Settings,
  onStep: (settings: Settings) => void,
): Promise<Settings | undefined> {
  const run = (overrides: Settings): Promise<Outcome> =>
    runSeed(seed, { change: profile(name, overrides) });
  let best = await run(initial);
  const invariant = best.failure?.invariant;
  if (invariant === undefined) return undefined;
  let settings = initial;
  let runs = 0;
  const trySettings = async (smaller: Settings): Promise<boolean> => {
    runs += 1;
    if (runs > runsMax) return false;
    const outcome = await run({ ...settings, ...smaller });
    if (outcome.failure?.invariant !== invariant) return false;
    settings = { ...settings, ...smaller };
    best = outcome;
    onStep(settings);
    return true;
  };
  for (let previous = ''; previous !== JSON.stringify(settings) && runs < runsMax;) {
    previous = JSON.stringify(settings);
    for (const smaller of listSimplifications(best)) await trySettings(smaller);
    await removeFaults(() => best, trySettings);
  }
  return settings;
}

/** Yields independent simplifications of the settings, to be tried one at a time. */
function* listSimplifications({ options, failure }: Outcome): Generator<Settings> {
  const { everyMs, network, members, clients, faultyMs, clockSpread, passMs, spares } = options;
  const failureTime = Math.ceil(failure?.at ?? faultyMs);
  if (failureTime < faultyMs) yield { faultyMs: failureTime };
  for (const kind of Object.keys(everyMs)) {
    yield {
      everyMs: Object.fromEntries(Object.entries(everyMs).filter(([other]) => other !== kind)),
    };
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
async function removeFaults(
  getBest: () => Outcome,
  trySettings: (smaller: Settings) => Promise<boolean>,
): Promise<void> {
  for (let size = Math.ceil(getBest().faults.length / 2); size >= 1; size = Math.floor(size / 2)) {
    for (let start = 0; start < getBest().faults.length;) {
      const { faults, options } = getBest();
      const skip = [...options.skip, ...faults.slice(start, start + size)];
      if (!(await trySettings({ skip }))) start += size;
    }
  }
}
