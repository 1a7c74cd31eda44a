// Waits until units reach the state that a command requested. After a few seconds, prints what it
// is waiting for.
import type { UnitState } from '../model/snapshot.js';
import type { UnitView } from '../model/views.js';
import type { Context } from './context.js';

/** One poll's view of a unit. `unit` is undefined if the unit no longer exists. */
export type Seen = { readonly unit: UnitView | undefined; readonly states: readonly UnitState[] };

export type Verdict =
  | { readonly kind: 'done' }
  | { readonly kind: 'failed'; readonly why: string }
  /** `reason` completes a sentence that starts with "Unit x ". */
  | { readonly kind: 'waiting'; readonly why: string };

export type Judge = (name: string, seen: Seen) => Promise<Verdict> | Verdict;

export const done: Verdict = { kind: 'done' };

const pauseMs = 250;
/** The duration of one attempt, as counted by --block-attempts. */
const attemptMs = 2_000;
const patienceMs = 5_000;

/** Resolves to false, after printing the reason, if a unit failed or the wait timed out. */
export async function waitForUnits(
  context: Context,
  names: readonly string[],
  judge: Judge,
): Promise<boolean> {
  const { clock, flags, fleet, signal, stderr } = context;
  const attempts = flags.number('block-attempts');
  const begun = clock.now();
  const deadline = attempts === 0 ? Infinity : begun + attempts * attemptMs;
  const told = new Map<string, string>();
  let left = names;
  let isFine = true;
  while (left.length > 0) {
    const waiting = new Map<string, string>();
    const seen = await look(fleet, left);
    for (const name of left) {
      const verdict = await judge(name, seen(name));
      if (verdict.kind === 'waiting') waiting.set(name, verdict.why);
      if (verdict.kind !== 'failed') continue;
      stderr(`Unit ${name} ${verdict.why}\n`);
      isFine = false;
    }
    left = [...waiting.keys()];
    if (left.length === 0) break;
    const now = clock.now();
    for (const [name, why] of waiting) {
      if (now >= deadline) stderr(`timed out waiting for unit ${name}, which ${why}\n`);
      else if (now - begun >= patienceMs && told.get(name) !== why) {
        stderr(`Waiting for unit ${name}, which ${why}\n`);
        if (told.size === 0)
          stderr('Press Ctrl-C to stop waiting (the units are not affected), or use --no-block\n');
        told.set(name, why);
      }
    }
    if (now >= deadline) return false;
    await clock.sleep(pauseMs, { signal });
  }
  return isFine;
}

/** Fetches the current state of the units. For several units, it lists them all in one request. */
async function look(
  fleet: Context['fleet'],
  names: readonly string[],
): Promise<(name: string) => Seen> {
  const [only = ''] = names;
  const isOne = names.length === 1;
  const [units, states] = await Promise.all([
    isOne ? fleet.unit(only).then((unit) => [unit]) : fleet.units(),
    fleet.states(isOne ? only : undefined),
  ]);
  return (name) => ({
    unit: units.find((unit) => unit?.name === name),
    states: states.filter(({ unit }) => unit === name),
  });
}
