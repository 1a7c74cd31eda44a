// The `restart` command. It restarts units one at a time, so that some instances of a service keep
// running.
import { isGlobal } from '../../model/views.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import { UnitCheckers, runningStates } from './unit-checkers.js';
import { submitUnits } from './submission.js';
import { waitForUnits } from './wait-for-units.js';
import { relaunch } from './start.js';

export async function run(context: CommandContext): Promise<number> {
  if (context.args.length === 0) {
    context.stderr('No units given\n');
    return 0;
  }
  const names = await submitUnits(context);
  if (names === undefined) return 1;
  let isSuccess = true;
  for (const name of names) {
    const unit = await context.fleet.unit(name);
    if (unit === undefined) throw new Error(`Unit ${name} was destroyed in the meantime`);
    if (!(await restart(context, unit))) isSuccess = false;
  }
  return isSuccess ? 0 : 1;
}

/**
 * Restarts one unit, and resolves to false on failure. As in fleet, an inactive unit is skipped and
 * does not count as a failure.
 */
async function restart(context: CommandContext, unit: UnitView): Promise<boolean> {
  const { fleet, flags, stdout, stderr } = context;
  const { name, targetState } = unit;
  if (targetState === 'inactive') {
    stderr(`Unable to restart unit ${name} in state inactive\n`);
    return true;
  }
  if (isGlobal(unit)) {
    if (await fleet.requestStart(name, 'restart')) {
      stdout(`Triggered global unit ${name} restart\n`);
      return true;
    }
    stderr(`This fleetd cannot restart global units. Use fleetctl stop ${name}, then start\n`);
    return false;
  }
  const checkers = new UnitCheckers(context);
  if (targetState === 'loaded') {
    const [state] = await fleet.states(name);
    checkers.recordStateBeforeStart(name, state);
    await fleet.setTargetState(name, 'launched');
    // If the unit is already running, for example as a systemd dependency, wait until it is launched and
    // then relaunch it. The agent can stop only a launched unit.
    if (state !== undefined && runningStates.includes(state.activeState)) {
      const isLaunched = await waitForUnits(
        context,
        [name],
        new UnitCheckers(context).checkStarted,
      );
      if (!isLaunched || !(await relaunch(context, name, checkers))) return false;
    }
  } else if (!(await relaunch(context, name, checkers))) return false;
  if (!flags.isOn('no-block')) return waitForUnits(context, [name], checkers.checkStarted);
  stdout(`Triggered unit ${name} restart\n`);
  return true;
}
