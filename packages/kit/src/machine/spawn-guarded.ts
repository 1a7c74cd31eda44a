// Starts processes that do not outlive this one, no matter how it exits.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { requireSpawned } from './descriptors.js';
import { ownerPipeVariable } from './held-pipe.js';

/**
 * Runs the command next to a background watchdog shell. When the pipe from this process (fd 3)
 * closes, the watchdog kills its process group, which includes the command.
 */
const guardScript = '(read -r end <&3; kill -KILL 0) >/dev/null 2>&1 & exec "$@" 3<&-';

const ownerPipeFd = 4;

type GuardedOptions = {
  readonly cwd?: string;
  readonly env?: Readonly<Record<string, string | undefined>>;
  /** Called when one of Corral's servers reports that it is ready. The command then gets only the variables in `env`. */
  readonly onReady?: () => void;
  /** The descriptors of the command's stdin, stdout and stderr. They take precedence over `output`. */
  readonly stdio?: readonly number[] | undefined;
};

/**
 * Spawns a command that is killed when this process exits. It gets its own process group, so that
 * it receives signals only from this process. If `output` is a pipe, so is its input.
 */
export function spawnGuarded(
  args: readonly string[],
  output: 'inherit' | 'pipe' | number,
  { cwd, env, onReady, stdio }: GuardedOptions = {},
): ChildProcess {
  const input = output === 'pipe' ? 'pipe' : 'ignore';
  const child = requireSpawned(
    spawn('/bin/sh', ['-c', guardScript, 'sh', ...args], {
      cwd,
      env: onReady === undefined ? env : { ...env, [ownerPipeVariable]: String(ownerPipeFd) },
      detached: true,
      stdio: [
        ...(stdio ?? ([input, output, output] as const)),
        'pipe',
        onReady === undefined ? 'ignore' : 'pipe',
      ],
    }),
  );
  child.stdio[ownerPipeFd]?.on('data', () => onReady?.()).on('error', () => undefined);
  child.once('exit', () => child.stdio[3]?.destroy());
  return child;
}
