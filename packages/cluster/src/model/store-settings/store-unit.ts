// The systemd unit that runs etcd on a node, for either implementation, and Corral's drop-in for
// it. Pure.
import { quoteUnitFileWord } from '@corral/kit';
import type { NodePlan } from '../plan/cluster-plan.js';

/** The unit's name on CoreOS. */
export const storeUnit = 'etcd2.service';

/** This drop-in sorts after those from the cloud-config. Both process and container nodes use it. */
export const storeDropInPath = `/etc/systemd/system/${storeUnit}.d/99-corral.conf`;

/**
 * Returns the drop-in's text, which is empty if there are no settings. `command` replaces Corral's
 * etcd, and `preCommand` runs before it.
 */
export function storeDropIn(
  { store, environment }: NodePlan,
  command: readonly string[] = [],
  preCommand = '',
): string {
  const values = Object.entries({ ...store, ...environment });
  if (values.length === 0) return '';
  // Run as the node's root, which is the user who runs Corral and owns the node's files. There may
  // be no other user ID.
  const execLines =
    command.length === 0 ? '' : `User=root\nExecStart=\nExecStart=${command.join(' ')}\n`;
  const preLine = preCommand === '' ? '' : `ExecStartPre=${preCommand}\n`;
  const lines = values.map(
    ([name, value]) => `Environment=${quoteUnitFileWord(`${name}=${value}`)}\n`,
  );
  return `[Service]\n${execLines}${preLine}${lines.join('')}`;
}
