// The `cat` and `explain` commands, which print a unit's stored contents and the reason for its
// placement.
import type { Context } from './context.js';
import { MachineNames } from './machine-names.js';
import { unitNameOf } from './unit-words.js';

export async function run(context: Context): Promise<number> {
  const { command, words, fleet, stdout, stderr } = context;
  const [word] = words;
  if (word === undefined || words.length > 1) {
    stderr(`One unit ${command === 'cat' ? 'file ' : ''}must be provided\n`);
    return 1;
  }
  const name = unitNameOf(word);
  if (command === 'explain') return explain(context, name);
  const unit = await fleet.unit(name);
  if (unit === undefined) {
    stderr(`Unit ${name} not found\n`);
    return 1;
  }
  stdout(unit.file.text);
  return 0;
}

async function explain({ fleet, stdout, stderr }: Context, name: string): Promise<number> {
  const found = await fleet.explain(name);
  if (found === undefined) {
    const isThere = (await fleet.unit(name)) !== undefined;
    stderr(isThere ? 'This fleetd does not support explain\n' : `Unit ${name} not found\n`);
    return 1;
  }
  stdout(`${name}: ${found.summary}\n`);
  const names = new MachineNames(fleet);
  for (const [id, why] of found.machines) {
    stdout(`  ${await names.of(id)}: ${why ?? 'it can run there'}\n`);
  }
  return 0;
}
