// The unit that runs a node's store, whichever store that is, and what the cluster tells it. Pure.
import { quoteUnitFileWord } from '@corral/kit';
import type { NodePlan } from '../plan/cluster-plan.js';

/** CoreOS's name of it. */
export const storeUnit = 'etcd2.service';

/** Behind the drop-ins of the cloud-config: in plain processes and in containers. */
export const storeDropInPath = `/etc/systemd/system/${storeUnit}.d/99-corral.conf`;

/** Empty where nothing has to be said. `command` takes the place of our own store; `before` runs before that. */
export function storeDropIn(
  { store, environment }: NodePlan,
  command: readonly string[] = [],
  before = '',
): string {
  const values = Object.entries({ ...store, ...environment });
  if (values.length === 0) return '';
  // Files of the node belong to its root, which is the user of Corral: there may be no other user id.
  const program =
    command.length === 0 ? '' : `User=root\nExecStart=\nExecStart=${command.join(' ')}\n`;
  const first = before === '' ? '' : `ExecStartPre=${before}\n`;
  const lines = values.map(
    ([name, value]) => `Environment=${quoteUnitFileWord(`${name}=${value}`)}\n`,
  );
  return `[Service]\n${program}${first}${lines.join('')}`;
}
