// Runs programs on the host with the caller's standard streams. A stream with a file descriptor is
// inherited, so a terminal stays a terminal. Other streams are piped.
import type { ChildProcess } from 'node:child_process';
import { PassThrough, pipeline } from 'node:stream';
import type { Readable, Writable } from 'node:stream';
import {
  ClusterError,
  runAfterIo,
  startProcess,
  systemClock,
  systemErrorCode,
  toSpawnableArgs,
} from '@corral/kit';
import type { Stdio } from './access.js';
import { hostEnvironment } from '../../model/installation/installation.js';
import type { Environment } from '../../model/runtime/provider.js';
import { nameFlag } from '../../model/status/missing-nodes.js';
import type { NodeStatus } from '../../model/status/status.js';

const drainCheckMs = 200;

/**
 * Runs a program and returns its exit code, or 128 plus the signal number if it was killed, as
 * shells do. Throws ClusterError E_PROGRAM_MISSING or E_PROGRAM_UNFIT, whose message includes
 * `options.where` (such as "on n1").
 */
export async function runWithStdio(
  args: readonly string[],
  stdio: Stdio,
  options: {
    readonly cwd: string;
    readonly env: Environment;
    /** Where the program runs, such as "on n1". Used in error messages. */
    readonly where: string;
    /** A wrapper command that execs the program in another environment, such as a node's namespaces. */
    readonly by?: readonly string[];
    /** If true, does not wait for background processes that keep the program's output open after it exits. */
    readonly isAlone?: boolean;
  },
): Promise<number> {
  const command = toSpawnableArgs([...(options.by ?? []), ...args]);
  const { stdin, stdout, stderr } = stdio;
  const { child, exited } = startProcess(command, {
    stdio: [
      stdin === undefined ? 'ignore' : toStdioOption(stdin),
      toStdioOption(stdout),
      toStdioOption(stderr),
    ],
    cwd: options.cwd,
    env: options.env,
  });
  // Do not forward SIGINT. A terminal sends it to the whole foreground process group, so the
  // child has already received it.
  const unsubscribe = stdio.onSignal?.((signal) => {
    if (signal !== 'SIGINT') child.kill(signal);
  });
  // Ignore write errors, because a program may exit before it has read all its input.
  if (stdin !== undefined && child.stdin !== null) pipeline(stdin, child.stdin, () => undefined);
  if (child.stdout !== null) forwardOutput(child.stdout, stdout);
  if (child.stderr !== null) forwardOutput(child.stderr, stderr);
  if (options.isAlone === true) child.once('exit', () => closeOutputsWhenDrained(child));
  const { status } = await exited
    .catch(rethrowSpawnError(command, options.where))
    .finally(() => unsubscribe?.());
  return status;
}

/** Runs a program on the host, with Corral's own programs first in PATH. */
export function runOnHost(
  args: readonly string[],
  stdio: Stdio,
  environment: Environment,
): Promise<number> {
  const env = hostEnvironment(environment);
  return runWithStdio(args, stdio, { cwd: '.', env, where: 'on this machine' });
}

/**
 * Closes the output pipes of a child that has exited, once they are drained. Its background
 * processes could otherwise keep the pipes open forever. Keeps waiting while a slow reader still
 * has unread output.
 */
export function closeOutputsWhenDrained(child: ChildProcess): void {
  const outputs = [child.stdout, child.stderr].filter((output) => output !== null);
  const closeIfDrained = (): void => {
    // Skip the outputs that have ended. They stay paused, so they would seem to have unread data.
    const openOutputs = outputs.filter((output) => !output.readableEnded);
    if (openOutputs.some((output) => output.isPaused() || output.readableLength > 0))
      scheduleCheck();
    else for (const output of outputs) output.destroy();
  };
  // On a busy host the timer may fire before the pipes have been read. `runAfterIo` runs the
  // check after the pending reads.
  const scheduleCheck = (): void => {
    const timer = systemClock.setTimer(drainCheckMs, () => runAfterIo(closeIfDrained));
    child.once('close', () => timer.cancel());
  };
  scheduleCheck();
}

/**
 * Returns a handler that rethrows a failure of `startProcess` as a ClusterError. `location` is a phrase such
 * as "on n1".
 */
export function rethrowSpawnError([file = '']: readonly string[], location = 'on this machine') {
  return (error: Error): never => {
    const code = systemErrorCode(error);
    throw code === 'ENOENT'
      ? programMissingError(file, location, error)
      : programNotRunnableError(file, location, code ?? error.message, error);
  };
}

export function programMissingError(file: string, location: string, cause?: Error): ClusterError {
  const message = `command ${file} not found ${location}`;
  return new ClusterError('E_PROGRAM_MISSING', message, { cause });
}

export function programNotRunnableError(
  file: string,
  location: string,
  reason: string,
  cause?: Error,
): ClusterError {
  return new ClusterError('E_PROGRAM_UNFIT', `${file} ${location} cannot be run: ${reason}`, {
    cause,
  });
}

export function notRunningError({ name, state }: NodeStatus, cluster: string): ClusterError {
  const startCommand = `corral node start ${name}${nameFlag(cluster)}` as const;
  return new ClusterError('E_FAILED', `${name} is ${state}: cannot run commands on it`, {
    remedies: state === 'stopped' ? [startCommand, `corral start ${cluster}`] : [startCommand],
  });
}

/** Returns streams that collect a program's stdout and stderr in one string. Meant for short output. */
export function captureOutput(): { readonly stdio: Stdio; readonly text: () => string } {
  let output = '';
  const sink = new PassThrough().on('data', (data: Buffer) => (output += data.toString()));
  return { stdio: { stdin: undefined, stdout: sink, stderr: sink }, text: () => output.trim() };
}

/** Closes `output` when `sink` closes, so that the program's next write fails instead of blocking forever. */
function forwardOutput(output: Readable, sink: Writable): void {
  const closeOutput = (): void => void output.destroy();
  sink.once('close', closeOutput);
  output.once('close', () => sink.off('close', closeOutput));
  output.pipe(sink, { end: false });
}

/**
 * Returns the `stdio` option of `spawn` for a stream. The child inherits a stream that has a file descriptor
 * (a file, pipe or terminal of this process). Any other stream is piped.
 */
function toStdioOption(stream: Readable | Writable): number | 'pipe' {
  const { fd } = stream as { readonly fd?: unknown };
  return typeof fd === 'number' && fd >= 0 ? fd : 'pipe';
}
