// Runs the command under test, with a time limit, and keeps the end of its output.
import { spawn } from 'node:child_process';
import { closeSync, openSync, statSync } from 'node:fs';
import { constants } from 'node:os';
import { toSpawnableArgs, systemClock, TooLargeError } from '@corral/kit';
import { outputBytesMax } from '@corral/search';
import { letGo, programError } from '@corral/cluster';
import type { Attempt, Inspector } from '@corral/search';
import { RecordedOutput } from './recorded-output.js';

export type CommandRun = Pick<Attempt, 'from' | 'code' | 'isHung' | 'lengthMs' | 'output'>;

/** The end of the output says which tests failed; an operator logs much behind that. */
const linesMax = 2_000;
/** A command may end with 0 when it is told to end. */
const endedByUs = 128 + constants.signals.SIGTERM;
/** Time to end in order, for one that took too long or was called off. */
const graceMs = 2_000;
const sizeCheckMs = 100;

/** All that it has started ends with it. Throws ClusterError E_PROGRAM_MISSING or E_PROGRAM_UNFIT. */
export async function runCommandUnderTest(
  command: readonly string[],
  options: {
    readonly cwd: string;
    readonly env: Readonly<Record<string, string | undefined>>;
    /** Receives stdout, which is then not in `output`. */
    readonly stdoutFile?: string | undefined;
    readonly inspector?: Inspector | undefined;
    readonly limitMs: number;
    readonly signal: AbortSignal;
  },
): Promise<CommandRun> {
  const { cwd, env, stdoutFile, inspector, limitMs, signal } = options;
  const recorded = new RecordedOutput(
    undefined,
    linesMax,
    (line) => inspector?.keeps(line) ?? true,
  );
  const from = systemClock.wallTime();
  const begun = systemClock.now();
  // With a group of its own, which is ended as a whole.
  const [file = '', ...words] = toSpawnableArgs(command);
  const stdout = stdoutFile === undefined ? 'pipe' : openSync(stdoutFile, 'w');
  const child = spawn(file, words, {
    cwd,
    env: { ...env },
    detached: true,
    stdio: ['ignore', stdout, 'pipe'],
  });
  if (child.pid !== undefined) inspector?.attach(child.pid);
  if (stdout !== 'pipe') closeSync(stdout);
  child.stdout?.pipe(recorded.ends.stdout, { end: false });
  child.stderr?.pipe(recorded.ends.stderr, { end: false });
  const end = (by: NodeJS.Signals): void => {
    if (child.pid === undefined) return;
    try {
      process.kill(-child.pid, by);
    } catch {
      // It has ended.
    }
  };
  const stop = (): void => {
    end('SIGTERM');
    systemClock.setTimer(graceMs, () => end('SIGKILL'), { background: true });
  };
  const late = { isHung: false };
  const limit = systemClock.setTimer(limitMs, () => {
    late.isHung = true;
    stop();
  });
  // A listing that never ends would fill the disk.
  const sizeCheck =
    stdoutFile === undefined
      ? undefined
      : systemClock.every(sizeCheckMs, () => {
          if ((statSync(stdoutFile, { throwIfNoEntry: false })?.size ?? 0) <= outputBytesMax)
            return;
          sizeCheck?.cancel();
          const why = new TooLargeError(outputBytesMax).message;
          recorded.ends.stderr.write(`\ncorral: killed ${file}, because its output is ${why}\n`);
          end('SIGKILL');
        });
  signal.addEventListener('abort', stop, { once: true });
  // It may have been called off while the store was emptied.
  if (signal.aborted) stop();
  const code = await new Promise<number>((resolve, reject) => {
    child.once('error', (error) => reject(programError(file, 'on this machine', error)));
    // Its own children may hold its output open, also those with a group of their own.
    child.once('exit', () => {
      inspector?.detach();
      end('SIGKILL');
      letGo(child);
    });
    child.once('close', (number, by) => {
      resolve(by === null ? (number ?? 0) : 128 + constants.signals[by]);
    });
  }).finally(() => {
    limit.cancel();
    sizeCheck?.cancel();
    signal.removeEventListener('abort', stop);
  });
  recorded.finish();
  const lengthMs = systemClock.now() - begun;
  const { isHung } = late;
  const { lines: output } = recorded;
  return { from, code: isHung && code === 0 ? endedByUs : code, isHung, lengthMs, output };
}
