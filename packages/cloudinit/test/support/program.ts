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
  fakeResult: (commandLine: string) => Finished | undefined = () => undefined,
): Machine & { readonly clock: QuickClock; readonly ran: readonly string[] } {
  const commands: string[] = [];
  const run: Run = (program, args) => {
    const commandLine = [program, ...args].join(' ');
    commands.push(commandLine);
    return Promise.resolve(fakeResult(commandLine) ?? { code: 0, output: '' });
  };
  return { root, clock: new QuickClock(), run, ran: commands, githubApi: 'none:' };
}

export async function runProgram(
  args: readonly string[],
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
  const code = await runCloudinit(args, io, machine);
  return { code, stdout, stderr };
}

/**
 * Runs the program with -root on a fake machine that contains `files`. In `flag` and in stderr, `@`
 * stands for the machine's root directory.
 */
export async function applyOn(
  files: Readonly<Record<string, string>>,
  flag: string,
  fakeResult?: (commandLine: string) => Finished | undefined,
): Promise<Result & { readonly tree: string }> {
  using dir = temporaryFolder();
  const machineRoot = join(dir.path, 'machine');
  for (const [path, text] of Object.entries(files)) put(machineRoot, path, text);
  const root = join(dir.path, 'root');
  const args = [flag.replace('@', machineRoot), `-root=${root}`];
  const result = await runProgram(args, {}, machineAt(machineRoot, fakeResult));
  const tree = result.code === 0 ? treeText(root) : '';
  return { ...result, tree, stderr: result.stderr.replaceAll(machineRoot, '@') };
}
