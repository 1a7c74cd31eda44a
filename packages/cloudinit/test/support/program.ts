// Runs coreos-cloudinit in the test process, on a fake machine with a temporary root directory and
// a manual clock.
import { join } from 'node:path';
import { ManualClock } from '@corral/kit/testing';
import type { ProgramResult, ProgramRunner } from '@corral/units';
import { runCloudinit } from '../../src/program/run.js';
import type { HostSystem } from '../../src/sources/data-source.js';
import { writeFileIn, temporaryDir, dumpTree } from './temporary-dir.js';

export type Result = {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
};

/** A clock whose `sleep` advances the time immediately. */
export class AutoAdvanceClock extends ManualClock {
  readonly sleeps: number[] = [];

  override async sleep(delayMs: number, options?: { signal?: AbortSignal }): Promise<void> {
    this.sleeps.push(delayMs);
    await Promise.all([super.sleep(delayMs, options), this.advance(delayMs)]);
  }
}

/**
 * Returns a machine that records commands instead of running them. Each succeeds unless
 * `fakeResult` returns a result for it.
 */
export function fakeMachine(
  root: string,
  fakeResult: (commandLine: string) => ProgramResult | undefined = () => undefined,
): HostSystem & { readonly clock: AutoAdvanceClock; readonly commands: readonly string[] } {
  const commands: string[] = [];
  const run: ProgramRunner = (program, args) => {
    const commandLine = [program, ...args].join(' ');
    commands.push(commandLine);
    return Promise.resolve(fakeResult(commandLine) ?? { code: 0, output: '' });
  };
  return { root, clock: new AutoAdvanceClock(), run, commands, githubApi: 'none:' };
}

export async function runProgram(
  args: readonly string[],
  environment: Readonly<Record<string, string>> = {},
  machine: HostSystem = fakeMachine('/nonexistent'),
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
export async function applyOnMachine(
  files: Readonly<Record<string, string>>,
  flag: string,
  fakeResult?: (commandLine: string) => ProgramResult | undefined,
): Promise<Result & { readonly tree: string }> {
  using dir = temporaryDir();
  const machineRoot = join(dir.path, 'machine');
  for (const [path, text] of Object.entries(files)) writeFileIn(machineRoot, path, text);
  const root = join(dir.path, 'root');
  const args = [flag.replace('@', machineRoot), `-root=${root}`];
  const result = await runProgram(args, {}, fakeMachine(machineRoot, fakeResult));
  const tree = result.code === 0 ? dumpTree(root) : '';
  return { ...result, tree, stderr: result.stderr.replaceAll(machineRoot, '@') };
}
