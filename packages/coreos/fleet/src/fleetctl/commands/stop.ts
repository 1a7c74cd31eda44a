// The `stop`, `unload` and `destroy` commands.
import { isGlobal } from '../../model/views.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';
import { UnitCheckers } from './unit-checkers.js';
import { findExistingUnits } from './unit-args.js';
import { waitForUnits } from './wait-for-units.js';

export async function run(context: CommandContext): Promise<number> {
  const { command, stderr } = context;
  const units = await findExistingUnits(context);
  if (units.length === 0) return 0;
  if (command === 'destroy') return destroy(context, units);
  const targetState = command === 'stop' ? 'loaded' : 'inactive';
  const changed: string[] = [];
  let isSuccess = true;
  for (const unit of units) {
    if (command === 'stop' && unit.targetState === 'inactive' && !isGlobal(unit)) {
      stderr(`Unable to stop unit ${unit.name} in state inactive\n`);
      isSuccess = false;
    }
    // Check the target state and not the current one, so that a unit that is still waiting for a
    // machine is stopped too.
    const isAlreadyStopped = unit.targetState === 'inactive' || unit.targetState === targetState;
    if (isAlreadyStopped || !(await context.fleet.setTargetState(unit.name, targetState))) continue;
    if (isGlobal(unit)) context.stdout(`Triggered global unit ${unit.name} ${command}\n`);
    else changed.push(unit.name);
  }
  const checkers = new UnitCheckers(context);
  const checker = command === 'stop' ? checkers.checkStopped : checkers.checkUnloaded;
  if (!(await waitUnlessNoBlock(context, changed, checker)) || !isSuccess) return 1;
  if (command === 'stop') {
    // Check the units whose target state was already "loaded" last, because BindsTo= may stop them together
    // with one of the units stopped above.
    const loaded = units.filter((unit) => unit.targetState === 'loaded').map(({ name }) => name);
    if (!(await waitForUnits(context, loaded, checkers.checkAlreadyStopped))) return 1;
  }
  const verb = command === 'stop' ? 'stopped' : 'unloaded';
  stderr(`Successfully ${verb} units [${changed.join(' ')}].\n`);
  return 0;
}

async function destroy(context: CommandContext, units: readonly UnitView[]): Promise<number> {
  const { fleet, flags, stdout } = context;
  const checkers = new UnitCheckers(context);
  let isSuccess = true;
  for (const { name } of units) {
    await fleet.destroyUnit(name);
    const isGone =
      flags.isOn('no-block') || (await waitForUnits(context, [name], checkers.checkGone));
    if (isGone) stdout(`Destroyed ${name}\n`);
    else isSuccess = false;
  }
  return isSuccess ? 0 : 1;
}

async function waitUnlessNoBlock(
  context: CommandContext,
  names: readonly string[],
  checker: Parameters<typeof waitForUnits>[2],
): Promise<boolean> {
  if (!context.flags.isOn('no-block')) return waitForUnits(context, names, checker);
  for (const name of names) context.stdout(`Triggered unit ${name} ${context.command}\n`);
  return true;
}
