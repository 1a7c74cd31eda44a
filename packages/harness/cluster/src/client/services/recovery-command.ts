// Runs the user's recovery command on the host, where `corral` then acts on the cluster of the check.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { ClusterError, escapeControls, isExecutableFile, spawnGuarded } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { hostEnvironment } from '../../model/installation/installation.js';
import type { Environment } from '../../model/runtime/provider.js';

type RecoveryCommand = {
  /** A command line for `sh`. */
  readonly command: string;
  readonly cwd: string;
  readonly environment: Environment;
  /** Receives the command's output. */
  readonly log?: (chunk: Buffer) => void;
};

const quotedLengthMax = 400;
/** The first two words of a command, unless the shell would expand them. */
const plainStartPattern = /^\s*([\w./+-]+)(?=[\s;&|]|$)(?:[ \t]+([\w./+][\w./+-]*)(?=[\s;&|]|$))?/;
const interpreterPattern = /(^|\/)((ba|da|z)?sh|python[\d.]*|node|perl|ruby)$/;

/**
 * Throws ClusterError E_USAGE if the command's program or script cannot be started. The command itself may first run
 * minutes later.
 */
export function requireRecoveryScript({ command, cwd, environment }: RecoveryCommand): void {
  const reject = (problem: string, remedy: Remedy): never => {
    throw new ClusterError('E_USAGE', `--recovery-command cannot run: ${problem}`, {
      remedies: [remedy],
    });
  };
  const [, program, argument] = plainStartPattern.exec(command) ?? [];
  if (program === undefined) return;
  const isPath = program.includes('/');
  const script = interpreterPattern.test(program) ? argument : undefined;
  for (const path of [isPath ? program : [], script ?? []].flat())
    if (!existsSync(resolve(cwd, path)))
      reject(`${path} does not exist`, 'name the script relative to the current directory');
  if (isPath) {
    if (!isExecutableFile(resolve(cwd, program)))
      reject(`${program} is not executable`, 'make it executable with chmod +x');
    return;
  }
  const env = hostEnvironment(environment);
  if (spawnSync('/bin/sh', ['-c', 'command -v "$0"', program], { cwd, env }).status !== 0)
    reject(`${program} is not on PATH`, 'name a script with its path, as in ./recover.sh');
}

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
