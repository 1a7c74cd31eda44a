// Kills all processes that a user's command has started. These processes share the host's PID namespace, so
// they would otherwise outlive the command, and even the cluster.
import { readdirSync, readFileSync } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';

/** Kills every process whose environment contains `marker`, which must be unique to the command. */
export function killMarkedProcesses(marker: string): void {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    if (tryOrUndefined(() => readFileSync(`/proc/${pid}/environ`))?.includes(marker) === true)
      tryOrUndefined(() => process.kill(Number(pid), 'SIGKILL'));
  }
}
