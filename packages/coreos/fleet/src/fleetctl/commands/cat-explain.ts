// The `cat` and `explain` commands, which print a unit's stored contents and the reason for its
// placement.
import type { CommandContext } from '../cli/context.js';
import { MachineNameResolver } from './machine-name-resolver.js';
import { toUnitName } from './unit-args.js';

export async function run(context: CommandContext): Promise<number> {
  const { command, args, fleet, stdout, stderr } = context;
  const [arg] = args;
  if (arg === undefined || args.length > 1) {
    stderr(`One unit ${command === 'cat' ? 'file ' : ''}must be provided\n`);
    return 1;
  }
  const name = toUnitName(arg);
  if (command === 'explain') return explain(context, name);
  const unit = await fleet.unit(name);
  if (unit === undefined) {
    stderr(`Unit ${name} not found\n`);
    return 1;
  }
  stdout(unit.file.text);
  return 0;
}

async function explain({ fleet, stdout, stderr }: CommandContext, name: string): Promise<number> {
  const explanation = await fleet.explain(name);
  if (explanation === undefined) {
    const exists = (await fleet.unit(name)) !== undefined;
    stderr(exists ? 'This fleetd does not support explain\n' : `Unit ${name} not found\n`);
    return 1;
  }
  stdout(`${name}: ${explanation.summary}\n`);
  const names = new MachineNameResolver(fleet);
  for (const [id, reason] of explanation.machines) {
    stdout(`  ${await names.format(id)}: ${reason ?? 'it can run there'}\n`);
  }
  return 0;
}
