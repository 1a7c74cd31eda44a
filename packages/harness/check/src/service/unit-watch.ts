// Decides whether the units on a node stay up after a round.
import { systemClock } from '@corral/kit';
import { hold } from '../workload/waits.js';
import type { UnitExit } from './checked-service.js';

type UnitWatchOptions = {
  /** Returns the problem of a unit that is down. */
  readonly restore: () => Promise<string | undefined>;
  /** Returns the exits so far of the units that have to run. */
  readonly listExits: () => Promise<readonly UnitExit[]>;
  readonly recoveryMs: number;
  /** A unit that has exited by itself has recovered once it has run for this long without another exit. */
  readonly stableMs: number;
  readonly clientsSettled: AbortSignal;
  readonly signal: AbortSignal;
};

export const unitCheckMs = 5_000;
const exitCheckMs = 2_000;
/** A unit is in a crash loop only if it has exited this often since the healing. */
const loopExitsMin = 3;

/**
 * Returns the problem of a node whose units do not stay up. It keeps checking them until `clientsSettled`, because a
 * unit may exit some time after the healing, for example when it notices that its lease has expired.
 */
export async function watchUnits(
  node: string,
  options: UnitWatchOptions,
): Promise<string | undefined> {
  const { restore, listExits, recoveryMs, stableMs, clientsSettled, signal } = options;
  const since = systemClock.now();
  let knownExits = 0;
  let runningSince = Infinity;
  for (;;) {
    signal.throwIfAborted();
    const haveClientsSettled = clientsSettled.aborted;
    const problem = await restore();
    if (problem !== undefined) return problem;
    if (!haveClientsSettled) {
      await hold(unitCheckMs, clientsSettled);
      continue;
    }
    const exits = await listExits();
    const last = exits.at(-1);
    if (last === undefined || last.at < since - stableMs) return undefined;
    // The delay before a restart does not count, so the time runs only once the unit has been seen after its exit.
    runningSince = exits.length > knownExits ? Infinity : Math.min(runningSince, systemClock.now());
    knownExits = exits.length;
    if (systemClock.now() - runningSince >= stableMs) return undefined;
    const count = exits.filter(({ unit, at }) => unit === last.unit && at >= since).length;
    if (last.at >= since + recoveryMs && count >= loopExitsMin)
      return `${last.unit} keeps exiting on ${node} (${count} times, last with ${last.status})`;
    await hold(Math.min(exitCheckMs, stableMs / 4), signal);
  }
}
