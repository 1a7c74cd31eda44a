// The systemd unit that runs etcd on a node, for either implementation, and Corral's drop-in for
// it. Does no I/O.
import { quoteUnitFileWord } from '@corral/kit';
import type { NodePlan } from '../plan/cluster-plan.js';

/** The unit's name on CoreOS. */
export const storeUnit = 'etcd2.service';

/**
 * The path of Corral's drop-in, on both process and container nodes. The `99-` prefix makes it
 * override the cloud-config's drop-ins. An operator's drop-in that sorts after it, such as
 * `99-restore.conf`, overrides it in turn.
 */
export const storeDropInPath = `/etc/systemd/system/${storeUnit}.d/99-corral.conf`;

/**
 * Returns the text of Corral's drop-in, or an empty string if there are no settings. `command`, if
 * given, replaces the unit's ExecStart, and `preCommand` becomes its ExecStartPre.
 */
export function storeDropIn(
  { store, environment }: NodePlan,
  command: readonly string[] = [],
  preCommand = '',
): string {
  const values = Object.entries({ ...store, ...environment });
  if (values.length === 0 && command.length === 0) return '';
  // Run as root, which on a node maps to the user who runs Corral. That user owns the node's files,
  // and may be the only user ID available.
  const execLines =
    command.length === 0 ? '' : `User=root\nExecStart=\nExecStart=${command.join(' ')}\n`;
  const preLine = preCommand === '' ? '' : `ExecStartPre=${preCommand}\n`;
  const lines = values.map(
    ([name, value]) => `Environment=${quoteUnitFileWord(`${name}=${value}`)}\n`,
  );
  return `[Service]\n${execLines}${preLine}${lines.join('')}`;
}
