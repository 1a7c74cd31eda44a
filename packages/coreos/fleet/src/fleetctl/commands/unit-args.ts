// Resolves arguments that name units. `web`, `web.service` and `units/web.service` all name the
// same unit.
import { basename } from 'node:path';
import { withUnitType } from '../../model/unit-name.js';
import type { UnitView } from '../../model/views.js';
import type { CommandContext } from '../cli/context.js';

export function toUnitName(arg: string): string {
  return withUnitType(basename(arg));
}

/**
 * Returns the units named by the command's arguments that exist in the cluster, and reports the
 * others on standard error.
 */
export async function findExistingUnits({
  args,
  fleet,
  stderr,
}: CommandContext): Promise<readonly UnitView[]> {
  if (args.length === 0) {
    stderr('No units given\n');
    return [];
  }
  const unitsByName = new Map((await fleet.units()).map((unit) => [unit.name, unit]));
  const names = [...new Set(args.map(toUnitName))];
  const existing = names.flatMap((name) => unitsByName.get(name) ?? []);
  const missing = names.filter((name) => !unitsByName.has(name));
  if (existing.length === 0) stderr('Units not found in registry\n');
  else if (missing.length > 0) stderr(`Not found in registry: ${missing.join(', ')}\n`);
  return existing;
}
