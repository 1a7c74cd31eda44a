// Kills all processes of a user's command. They share the host's PID namespace, so a command's
// children would outlive even the cluster.
import { readdirSync, readFileSync } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';

/** `marker` is a unique value in the command's environment. */
export function killMarkedProcesses(marker: string): void {
  for (const pid of readdirSync('/proc').filter((name) => /^\d+$/.test(name))) {
    if (tryOrUndefined(() => readFileSync(`/proc/${pid}/environ`))?.includes(marker) === true)
      tryOrUndefined(() => process.kill(Number(pid), 'SIGKILL'));
  }
}
