// Runs locksmithctl command lines in this process.
import { seededPrng, systemClock } from '@corral/kit';
import type { Io } from '../../src/locksmithctl/context.js';
import { runLocksmithctl } from '../../src/locksmithctl/run.js';
import { timeoutMs } from './cluster.js';

export type RunResult = {
  readonly code: number;
  readonly stdout: string;
  readonly stderr: string;
  /** The command lines of the programs that locksmithctl ran. */
  readonly programs: readonly string[];
};

export async function locksmithctl(
  args: readonly string[],
  io: Partial<Io> = {},
): Promise<RunResult> {
  let stdout = '';
  let stderr = '';
  const programs: string[] = [];
  const code = await runLocksmithctl(args, {
    stdout: (text) => void (stdout += text),
    stderr: (text) => void (stderr += text),
    environment: {},
    clock: systemClock,
    timeoutMs,
    prng: seededPrng(1),
    signal: new AbortController().signal,
    isRoot: true,
    statusFile: '/dev/null/status',
    machineId: () => 'self',
    runProgram: (argv) => {
      programs.push(argv.join(' '));
      return Promise.resolve(0);
    },
    ...io,
  });
  return { code, stdout, stderr, programs };
}
