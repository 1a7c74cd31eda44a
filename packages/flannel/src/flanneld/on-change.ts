// The command of the user for a subnet.env that says something else than before: Docker and other programs have to
// start again then.
import { spawn } from 'node:child_process';
import { errorMessage, exitCodeOf } from '@corral/kit';
import type { Logger } from '@corral/kit';

/** The values of the file are in its environment. Its output goes where the log goes. */
export function runOnChange(command: string, subnetFileText: string, logger: Logger): void {
  const values = subnetFileText.split('\n').filter((line) => line !== '');
  const child = spawn('env', [...values, 'sh', '-c', command], { stdio: ['ignore', 2, 2] });
  logger.info('running the --on-change command', { command });
  exitCodeOf(child, 'env').then(
    (code) => {
      if (code !== 0) logger.warn('the --on-change command failed', { command, code });
    },
    (error: unknown) => {
      logger.warn('the --on-change command failed', {
        command,
        error: errorMessage(error),
      });
    },
  );
}
