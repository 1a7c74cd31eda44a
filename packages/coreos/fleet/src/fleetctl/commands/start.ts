// The `submit`, `load` and `start` commands. Each uploads the units and then advances them to the
// command's target state.
import { isGlobal } from '../../model/views.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import { UnitCheckers } from './unit-checkers.js';
import { submitUnits } from './submission.js';
import { waitForUnits } from './wait-for-units.js';

export async function run(context: CommandContext): Promise<number> {
  const { command, flags, args, stdout, stderr } = context;
  if (flags.isOn('sign')) {
    stderr('WARNING: The signed/verified units feature is DEPRECATED and cannot be used.\n');
    return 2;
  }
  if (args.length === 0) {
    stderr('No units given\n');
    return 0;
  }
  const names = await submitUnits(context);
  if (names === undefined) return 1;
  if (command === 'submit') return 0;
  const checkers = new UnitCheckers(context);
  const changed: string[] = [];
  for (const name of names) {
    const unit = await context.fleet.unit(name);
    if (unit === undefined) throw new Error(`Unit ${name} was destroyed in the meantime`);
    const isTriggered =
      command === 'load' ? await load(context, unit) : await start(context, unit, checkers);
    if (isTriggered && isGlobal(unit)) stdout(`Triggered global unit ${name} ${command}\n`);
    else if (isTriggered) changed.push(name);
  }
  if (flags.isOn('no-block')) {
    for (const name of changed) stdout(`Triggered unit ${name} ${command}\n`);
    return 0;
  }
  const checker = command === 'load' ? checkers.checkLoaded : checkers.checkStarted;
  return (await waitForUnits(context, changed, checker)) ? 0 : 1;
}

async function load({ fleet }: CommandContext, { name, targetState }: UnitView): Promise<boolean> {
  return targetState !== 'loaded' && fleet.setTargetState(name, 'loaded');
}

/**
 * Triggers the start of a unit, and resolves to false if it is already running. A launched unit
 * that has since exited is started again.
 */
async function start(
  context: CommandContext,
  unit: UnitView,
  checkers: UnitCheckers,
): Promise<boolean> {
  const { fleet } = context;
  const { name, targetState, currentState, machineId, file } = unit;
  if (isGlobal(unit) && targetState === 'launched') return fleet.requestStart(name, 'start');
  const state = (await fleet.states(name)).find((candidate) => candidate.machineId === machineId);
  checkers.recordStateBeforeStart(name, state);
  if (targetState !== 'launched') return fleet.setTargetState(name, 'launched');
  if (currentState !== 'launched' || state === undefined) return true;
  if (state.hash !== '' && state.hash !== file.hash) return true;
  if (state.activeState === 'active') return false;
  if (['inactive', 'failed'].includes(state.activeState)) await relaunch(context, name, checkers);
  return true;
}

/**
 * Restarts a unit by setting its target state to "loaded" and back to "launched", because agents
 * act only when that state changes. Resolves to false if the unit did not stop.
 */
export async function relaunch(
  context: CommandContext,
  name: string,
  checkers: UnitCheckers,
): Promise<boolean> {
  const { fleet } = context;
  await fleet.setTargetState(name, 'loaded');
  try {
    return await waitForUnits(context, [name], checkers.checkStopped);
  } finally {
    // Relaunch even if the wait was interrupted or timed out, because the unit is meant to run.
    await fleet.setTargetState(name, 'launched');
  }
}
