// Waits until units reach the state that a command requested. If that takes more than a few
// seconds, prints why each unit is not there yet.
import type { UnitState } from '../../model/snapshot.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';

/** A unit and its states, as of one poll. `unit` is undefined if the unit no longer exists. */
export type UnitObservation = {
  readonly unit: UnitView | undefined;
  readonly states: readonly UnitState[];
};

export type CheckResult =
  | { readonly kind: 'done' }
  | { readonly kind: 'failed'; readonly reason: string }
  /** `reason` completes a sentence that starts with "Unit x ". */
  | { readonly kind: 'waiting'; readonly reason: string };

export type UnitChecker = (
  name: string,
  observation: UnitObservation,
) => Promise<CheckResult> | CheckResult;

export const doneResult: CheckResult = { kind: 'done' };

const pollIntervalMs = 250;
/** The duration of one attempt, as counted by --block-attempts. */
const attemptMs = 2_000;
const progressDelayMs = 5_000;

/**
 * Polls until `checker` reports every unit as done or failed. If a unit failed or the wait timed
 * out, prints the reason and resolves to false.
 */
export async function waitForUnits(
  context: CommandContext,
  names: readonly string[],
  checker: UnitChecker,
): Promise<boolean> {
  const { clock, flags, fleet, signal, stderr } = context;
  const attempts = flags.number('block-attempts');
  const startedAt = clock.now();
  const deadline = attempts === 0 ? Infinity : startedAt + attempts * attemptMs;
  const printedReasons = new Map<string, string>();
  let pending = names;
  let isSuccess = true;
  while (pending.length > 0) {
    const waiting = new Map<string, string>();
    const getObservation = await observeUnits(fleet, pending);
    for (const name of pending) {
      const result = await checker(name, getObservation(name));
      if (result.kind === 'waiting') waiting.set(name, result.reason);
      if (result.kind !== 'failed') continue;
      stderr(`Unit ${name} ${result.reason}\n`);
      isSuccess = false;
    }
    pending = [...waiting.keys()];
    if (pending.length === 0) break;
    const now = clock.now();
    for (const [name, reason] of waiting) {
      if (now >= deadline) stderr(`timed out waiting for unit ${name}, which ${reason}\n`);
      else if (now - startedAt >= progressDelayMs && printedReasons.get(name) !== reason) {
        stderr(`Waiting for unit ${name}, which ${reason}\n`);
        if (printedReasons.size === 0)
          stderr('Press Ctrl-C to stop waiting (the units are not affected), or use --no-block\n');
        printedReasons.set(name, reason);
      }
    }
    if (now >= deadline) return false;
    await clock.sleep(pollIntervalMs, { signal });
  }
  return isSuccess;
}

/** Fetches the current state of the units. For several units, it lists them all in one request. */
async function observeUnits(
  fleet: CommandContext['fleet'],
  names: readonly string[],
): Promise<(name: string) => UnitObservation> {
  const [firstName = ''] = names;
  const isSingle = names.length === 1;
  const [units, states] = await Promise.all([
    isSingle ? fleet.unit(firstName).then((unit) => [unit]) : fleet.units(),
    fleet.states(isSingle ? firstName : undefined),
  ]);
  return (name) => ({
    unit: units.find((unit) => unit?.name === name),
    states: states.filter(({ unit }) => unit === name),
  });
}
