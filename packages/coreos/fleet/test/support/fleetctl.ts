// Runs Corral's fleetctl in this process, with shortened waits.
import { PassThrough } from 'node:stream';
import { everyUsingTimer, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Io } from '../../src/fleetctl/cli/context.js';
import { runFleetctl } from '../../src/fleetctl/run.js';

const speedup = 20;

/** A clock that runs 20 times faster than real time, for testing behavior that takes several seconds. */
export const fastClock: Clock = {
  now: () => systemClock.now() * speedup,
  wallTime: () => systemClock.wallTime(),
  setTimer: (delayMs, callback, options) =>
    systemClock.setTimer(delayMs / speedup, callback, options),
  sleep: (delayMs, options) => systemClock.sleep(delayMs / speedup, options),
  every: (periodMs, callback) => everyUsingTimer(fastClock, periodMs, callback),
};

/** The default clock. Waits are shortened but `now` is real, so a slow machine does not trigger timeouts. */
const shortWaitClock: Clock = { ...fastClock, now: () => systemClock.now() };

export type RunResult = {
  readonly stdout: string;
  readonly stderr: string;
  readonly code: number;
  /** The command lines of the programs that fleetctl ran. */
  readonly programs: readonly string[];
};

export async function fleetctl(args: readonly string[], io: Partial<Io> = {}): Promise<RunResult> {
  let stdout = '';
  let stderr = '';
  const programs: string[] = [];
  const code = await runFleetctl(args, {
    stdout: (text) => void (stdout += text),
    stderr: (text) => void (stderr += text),
    input: new PassThrough().end(),
    output: new PassThrough(),
    environment: {},
    clock: shortWaitClock,
    signal: new AbortController().signal,
    runProgram: (commandLine) => Promise.resolve(programs.push(commandLine.join(' ')) - 1),
    startProgram: () => ({ exitCode: Promise.resolve(1), stop: () => undefined }),
    machineId: () => undefined,
    ...io,
  });
  return { stdout, stderr, code, programs };
}
