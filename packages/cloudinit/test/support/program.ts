// Runs coreos-cloudinit in the test process, on a fake machine with a temporary root directory and
// a manual clock.
import { join } from 'node:path';
import { ManualClock } from '@corral/kit/testing';
import type { Finished, Run } from '@corral/units';
import { runCloudinit } from '../../src/program/run.js';
import type { Machine } from '../../src/sources/source.js';
import { put, temporaryFolder, treeText } from './temporary.js';

export type Result = {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

/** A clock whose `sleep` advances the time immediately. */
export class QuickClock extends ManualClock {
  readonly slept: number[] = [];

  override async sleep(delayMs: number, options?: { signal?: AbortSignal }): Promise<void> {
    this.slept.push(delayMs);
    await Promise.all([super.sleep(delayMs, options), this.advance(delayMs)]);
  }
}

/**
 * Returns a machine that records commands instead of running them. Each succeeds unless
 * `fakeResult` returns a result for it.
 */
export function machineAt(
  root: string,
  answer: (line: string) => Finished | undefined = () => undefined,
): Machine & { readonly clock: QuickClock; readonly ran: readonly string[] } {
  const ran: string[] = [];
  const run: Run = (program, words) => {
    const line = [program, ...words].join(' ');
    ran.push(line);
    return Promise.resolve(answer(line) ?? { code: 0, output: '' });
  };
  return { root, clock: new QuickClock(), run, ran, githubApi: 'none:' };
}

export async function runProgram(
  words: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  machine: Machine = machineAt('/nonexistent'),
): Promise<Result> {
  let [stdout, stderr] = ['', ''];
  const io = {
    stdout: (text: string) => void (stdout += text),
    stderr: (text: string) => void (stderr += text),
    isTerminal: false,
    environment,
    tuneForShortRun: () => undefined,
  };
  const code = await runCloudinit(words, io, machine);
  return { code, stdout, stderr };
}

/**
 * Runs the program with -root on a fake machine that contains `files`. In `flag` and in stderr, `@`
 * stands for the machine's root directory.
 */
export async function applyOn(
  files: Readonly<Record<string, string>>,
  flag: string,
  answer?: (line: string) => Finished | undefined,
): Promise<Result & { readonly tree: string }> {
  using folder = temporaryFolder();
  const machine = join(folder.path, 'machine');
  for (const [path, text] of Object.entries(files)) put(machine, path, text);
  const root = join(folder.path, 'root');
  const words = [flag.replace('@', machine), `-root=${root}`];
  const result = await runProgram(words, {}, machineAt(machine, answer));
  const tree = result.code === 0 ? treeText(root) : '';
  return { ...result, tree, stderr: result.stderr.replaceAll(machine, '@') };
}
