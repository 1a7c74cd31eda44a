// Runs the user's --on-change command when subnet.env changes, because Docker and other programs
// must then be restarted.
import { spawn } from 'node:child_process';
import { errorFields, waitForExitCode } from '@corral/kit';
import type { Logger } from '@corral/kit';

/**
 * Starts the command with the subnet file's variables in its environment. Its output goes to
 * standard error, like the log.
 */
export function runOnChange(command: string, subnetFileText: string, logger: Logger): void {
  const values = subnetFileText.split('\n').filter((line) => line !== '');
  const child = spawn('env', [...values, 'sh', '-c', command], { stdio: ['ignore', 2, 2] });
  logger.info('running the --on-change command', { command });
  waitForExitCode(child, 'env').then(
    (code) => {
      if (code !== 0) logger.warn('the --on-change command failed', { command, code });
    },
    (error: unknown) => {
      logger.warn('the --on-change command failed', {
        command,
        ...errorFields(error),
      });
    },
  );
}
