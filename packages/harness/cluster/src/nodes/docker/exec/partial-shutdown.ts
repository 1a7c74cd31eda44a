// Runs the part of a container node's shutdown that can precede the stop of one unit. The script is not in
// the node image, because it must run on the nodes of older releases.
import { parseShowOutput } from '@corral/units';
import type { UnitProperties } from '@corral/units';
import type { NodeStopResult } from '../../../model/runtime/runtime.js';
import { shutdownTimeoutMs } from '../../../model/runtime/stop-node.js';
import type { ExecResult } from './exec.js';

/**
 * The properties that list the units which must outlive a unit. PartOf= would keep fleet running, because
 * every service is ordered after fleet.socket, which is part of fleet.service.
 */
const dependencyProperties = ['After', 'Requires', 'BindsTo'];
const sigkillExitCode = 137;

/**
 * A script that stops the units in its arguments, and prints the ones that had to be killed. Like a shutdown,
 * it starts a target that conflicts with them. `systemctl stop` would use a transaction for each unit, and so
 * ignore their order.
 */
const stopScript = String.raw`target=corral-partial-shutdown-$$.target
printf '[Unit]\nDefaultDependencies=no\nConflicts=%s\nAfter=%s\n' "$*" "$*" >/run/systemd/system/$target
since=$(date +%s.%6N)
timeout ${shutdownTimeoutMs / 1000} systemctl start --job-mode=replace-irreversibly $target
journalctl --sync
journalctl --quiet --boot --output=cat --since=@$since _PID=1 | sed -n "s/: Failed with result 'timeout'\.$//p"`;

/**
 * Stops the units that a shutdown would stop, except for `keptUnit` and the units that it depends on. Stops
 * nothing if systemd is not running yet.
 */
export async function stopUnitsExcept(
  keptUnit: string,
  exec: (args: readonly string[]) => Promise<ExecResult>,
): Promise<NodeStopResult> {
  const properties = ['Id', 'Conflicts', ...dependencyProperties].join();
  const listing = await exec(['systemctl', 'show', `--property=${properties}`, '*']);
  const units = listing.code === 0 ? selectUnits(parseShowOutput(listing.stdout), keptUnit) : [];
  const { code, stdout } = await exec(['sh', '-c', stopScript, 'sh', ...units]);
  return { killedUnits: stdout.split('\n').filter(Boolean), isKilled: code === sigkillExitCode };
}

function selectUnits(units: readonly UnitProperties[], keptUnit: string): readonly string[] {
  const unitsByName = new Map(units.map((unit) => [unit.get('Id') ?? '', unit]));
  // systemctl quotes a name that contains backslashes, and doubles them.
  const listRelated = (name: string, property: string): readonly string[] =>
    unitsByName
      .get(name)
      ?.get(property)
      ?.replaceAll('\\\\', '\\')
      .match(/[^ "]+/g) ?? [];
  const kept = new Set([keptUnit]);
  // A Set iterator also visits the entries that are added during the loop.
  for (const name of kept)
    for (const other of dependencyProperties.flatMap((property) => listRelated(name, property)))
      kept.add(other);
  return [...unitsByName.keys()].filter(
    (name) => !kept.has(name) && listRelated(name, 'Conflicts').includes('shutdown.target'),
  );
}
