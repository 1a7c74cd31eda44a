// Runs the test command with a timeout, and records the end of its output.
import { closeSync, openSync, statSync } from 'node:fs';
import { constants } from 'node:os';
import {
  RunProcesses,
  startProcess,
  terminationGraceMs,
  toSpawnableArgs,
  systemClock,
  TooLargeError,
} from '@corral/kit';
import type { Timer } from '@corral/kit';
import { outputBytesMax } from '@corral/fault-search';
import { closeOutputsWhenDrained, rethrowSpawnError } from '@corral/cluster';
import type { CommandResult, Inspector } from '@corral/fault-search';
import { recordTestOutput } from './recorded-output.js';
import type { RecordedOutput } from './recorded-output.js';

type CommandOptions = {
  readonly cwd: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** If set, stdout goes to this file instead of `output`. */
  readonly stdoutFile?: string | undefined;
  readonly inspector?: Inspector | undefined;
  /**
   * If set, processes that have detached from the command survive its exit. The callback receives the run's
   * processes, and is responsible for killing them later.
   */
  readonly keepDetached?: ((processes: RunProcesses) => void) | undefined;
  /** Receives the output, so that the caller can read it while the command runs. */
  readonly output?: RecordedOutput | undefined;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
};

/** The exit code to report for a command that timed out but then exited with 0 on SIGTERM. */
const terminatedExitCode = 128 + constants.signals.SIGTERM;
const sizeCheckIntervalMs = 100;

/**
 * Runs the command, and kills every process that it has started when it exits. Throws ClusterError
 * E_PROGRAM_MISSING or E_PROGRAM_UNFIT.
 */
export async function runCommandUnderTest(
  command: readonly string[],
  options: CommandOptions,
): Promise<CommandResult> {
  const { cwd, env, stdoutFile, inspector, keepDetached, timeoutMs, signal } = options;
  const recordedOutput =
    options.output ?? recordTestOutput((line) => inspector?.keeps(line) ?? true);
  const startWallTime = systemClock.wallTime();
  const startedAt = systemClock.now();
  const [file = ''] = command;
  const processes = RunProcesses.create();
  const markedCommand = processes.mark(toSpawnableArgs(command), { cwd, env });
  const stdout = stdoutFile === undefined ? 'pipe' : openSync(stdoutFile, 'w');
  const { child, exited } = startProcess(markedCommand.args, {
    cwd,
    env: markedCommand.env,
    // A new session keeps the terminal's signals away from the command. `processes` ends it.
    group: {},
    stdio: ['ignore', stdout, 'pipe'],
  });
  if (child.pid !== undefined) {
    processes.addSession(child.pid);
    inspector?.attach(child.pid);
  }
  keepDetached?.(processes);
  if (stdout !== 'pipe') closeSync(stdout);
  child.stdout?.pipe(recordedOutput.stdio.stdout, { end: false });
  child.stderr.pipe(recordedOutput.stdio.stderr, { end: false });
  const kill = (): void => {
    child.kill('SIGKILL');
  };
  let killTimer: Timer | undefined;
  const stop = (): void => {
    if (child.exitCode !== null || child.signalCode !== null) return;
    processes.terminate();
    killTimer ??= systemClock.setTimer(terminationGraceMs, kill);
  };
  const state = { isHung: false };
  const timer = systemClock.setTimer(timeoutMs, () => {
    state.isHung = true;
    stop();
  });
  const sizeCheck =
    stdoutFile === undefined
      ? undefined
      : systemClock.every(sizeCheckIntervalMs, () => {
          if ((statSync(stdoutFile, { throwIfNoEntry: false })?.size ?? 0) <= outputBytesMax)
            return;
          sizeCheck?.cancel();
          const reason = new TooLargeError(outputBytesMax).message;
          recordedOutput.stdio.stderr.write(
            `\ncorral: killed ${file}, because its output is ${reason}\n`,
          );
          kill();
        });
  signal.addEventListener('abort', stop, { once: true });
  // The signal may have been aborted while the store was being reset.
  if (signal.aborted) stop();
  let pendingKill: Promise<void> | undefined;
  // Clean up on 'exit' and not on 'close', because a process that outlives the command may keep the output
  // pipes open.
  child.once('exit', () => {
    inspector?.detach();
    pendingKill = keepDetached === undefined ? processes.kill() : processes.killSession();
    closeOutputsWhenDrained(child);
  });
  const { status: code } = await exited.catch(rethrowSpawnError(command)).finally(() => {
    timer.cancel();
    killTimer?.cancel();
    sizeCheck?.cancel();
    signal.removeEventListener('abort', stop);
  });
  recordedOutput.finish();
  const durationMs = systemClock.now() - startedAt;
  await pendingKill;
  const { isHung } = state;
  const { lines: output } = recordedOutput;
  return {
    from: startWallTime,
    code: isHung && code === 0 ? terminatedExitCode : code,
    isHung,
    lengthMs: durationMs,
    output,
  };
}
