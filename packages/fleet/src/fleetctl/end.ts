// The `stop`, `unload` and `destroy` commands.
import { isGlobal } from '../model/views.js';
import type { UnitView } from '../model/views.js';
import type { Context } from './context.js';
import { Judges } from './judges.js';
import { knownUnits } from './unit-words.js';
import { waitForUnits } from './waiting.js';

export async function run(context: Context): Promise<number> {
  const { command, stderr } = context;
  const units = await knownUnits(context);
  if (units.length === 0) return 0;
  if (command === 'destroy') return destroy(context, units);
  const targetState = command === 'stop' ? 'loaded' : 'inactive';
  const changed: string[] = [];
  let isFine = true;
  for (const unit of units) {
    if (command === 'stop' && unit.targetState === 'inactive' && !isGlobal(unit)) {
      stderr(`Unable to stop unit ${unit.name} in state inactive\n`);
      isFine = false;
    }
    // Check the target state, so that a unit that is still waiting for a machine is stopped too.
    const isDown = unit.targetState === 'inactive' || unit.targetState === targetState;
    if (isDown || !(await context.fleet.setTargetState(unit.name, targetState))) continue;
    if (isGlobal(unit)) context.stdout(`Triggered global unit ${unit.name} ${command}\n`);
    else changed.push(unit.name);
  }
  const judges = new Judges(context);
  const judge = command === 'stop' ? judges.isStopped : judges.isUnloaded;
  if (!(await finish(context, changed, judge)) || !isFine) return 1;
  const what = command === 'stop' ? 'stopped' : 'unloaded';
  stderr(`Successfully ${what} units [${changed.join(' ')}].\n`);
  return 0;
}

async function destroy(context: Context, units: readonly UnitView[]): Promise<number> {
  const { fleet, flags, stdout } = context;
  const judges = new Judges(context);
  let isFine = true;
  for (const { name } of units) {
    await fleet.destroyUnit(name);
    const isGone = flags.isOn('no-block') || (await waitForUnits(context, [name], judges.isGone));
    if (isGone) stdout(`Destroyed ${name}\n`);
    else isFine = false;
  }
  return isFine ? 0 : 1;
}

async function finish(
  context: Context,
  names: readonly string[],
  judge: Parameters<typeof waitForUnits>[2],
): Promise<boolean> {
  if (!context.flags.isOn('no-block')) return waitForUnits(context, names, judge);
  for (const name of names) context.stdout(`Triggered unit ${name} ${context.command}\n`);
  return true;
}
