// Runs the user's recovery command on the host, where `corral` then acts on the cluster of the check.
import { once } from 'node:events';
import { dirname } from 'node:path';
import { ClusterError, escapeControls, spawnGuarded } from '@corral/kit';
import { hostEnvironment } from '../../model/installation/installation.js';
import type { Environment } from '../../model/runtime/provider.js';

export type RecoveryCommand = {
  /** A command line for `sh`. */
  readonly command: string;
  readonly cwd: string;
  readonly environment: Environment;
  /** Receives the command's output. */
  readonly log?: (chunk: Buffer) => void;
};

const quotedLengthMax = 400;

/** Throws ClusterError E_FAILED unless the command exits with 0. `signal` kills it. */
export async function runRecoveryCommand(
  cluster: { readonly name: string; readonly folder: string },
  { command, cwd, environment, log }: RecoveryCommand,
  signal: AbortSignal,
): Promise<void> {
  const env = {
    ...hostEnvironment(environment),
    CORRAL_HOME: dirname(dirname(cluster.folder)),
    CORRAL_NAME: cluster.name,
  };
  const child = spawnGuarded(['/bin/sh', '-c', command], 'pipe', { cwd, env });
  let output = '';
  const record = (chunk: Buffer): void => {
    output = (output + chunk.toString()).slice(-quotedLengthMax);
    log?.(chunk);
  };
  child.stdin?.destroy();
  child.stdout?.on('data', record);
  child.stderr?.on('data', record);
  try {
    await once(child, 'close', { signal });
  } finally {
    child.kill('SIGKILL');
    for (const stream of child.stdio) stream?.destroy();
  }
  if (child.exitCode === 0) return;
  const quote = escapeControls(output.trim().replaceAll(/\s*\n\s*/g, ' · '));
  throw new ClusterError(
    'E_FAILED',
    `it exited with ${child.signalCode ?? `code ${child.exitCode}`}${quote && `: ${quote}`}`,
  );
}
