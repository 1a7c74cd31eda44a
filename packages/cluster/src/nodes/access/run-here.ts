// Programs of this machine with the ends of whoever asked for them: a terminal stays the same terminal,
// what is no file is piped.
import { spawn } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { constants } from 'node:os';
import { PassThrough, pipeline } from 'node:stream';
import type { Readable, Writable } from 'node:stream';
import { ClusterError, toSpawnableArgs, systemClock, systemErrorCode } from '@corral/kit';
import type { Ends } from './access.js';
import { machineEnvironment } from '../../model/programs/installation.js';
import type { Environment } from '../../model/runtime/provider.js';
import { nameFlag } from '../../model/status/missing.js';
import type { NodeStatus } from '../../model/status/status.js';

const silenceMs = 200;

/**
 * The program's exit code, or 128 and the number of the signal that ended it, as shells do. Throws
 * ClusterError E_PROGRAM_MISSING or E_PROGRAM_UNFIT; `where` says in them where it was looked for.
 */
export function runHere(
  words: readonly string[],
  ends: Ends,
  options: {
    readonly cwd: string;
    readonly env: Environment;
    readonly where: string;
    /** A command that becomes the program, somewhere else than here. */
    readonly by?: readonly string[];
    /** Nobody waits for what it leaves behind. */
    readonly isAlone?: boolean;
  },
): Promise<number> {
  const [file = '', ...rest] = toSpawnableArgs([...(options.by ?? []), ...words]);
  return new Promise((resolve, reject) => {
    const { stdin, stdout, stderr } = ends;
    const child = spawn(file, rest, {
      stdio: [stdin === undefined ? 'ignore' : shared(stdin), shared(stdout), shared(stderr)],
      cwd: options.cwd,
      env: { ...options.env },
    });
    // A terminal sends SIGINT to everyone that it runs, so the program has it already.
    const unlisten = ends.onSignal?.((signal) => {
      if (signal !== 'SIGINT') child.kill(signal);
    });
    // A program may end before it has read everything.
    if (stdin !== undefined && child.stdin !== null) pipeline(stdin, child.stdin, () => undefined);
    child.stdout?.pipe(stdout, { end: false });
    child.stderr?.pipe(stderr, { end: false });
    if (options.isAlone === true) child.once('exit', () => letGo(child));
    child.once('error', (error) => {
      unlisten?.();
      reject(programError(file, options.where, error));
    });
    child.once('close', (code, signal) => {
      unlisten?.();
      resolve(signal === null ? (code ?? 0) : 128 + constants.signals[signal]);
    });
  });
}

/** Runs a program of this machine, our own first. */
export function runOnMachine(
  words: readonly string[],
  ends: Ends,
  environment: Environment,
): Promise<number> {
  const env = machineEnvironment(environment);
  return runHere(words, ends, { cwd: '.', env, where: 'on this machine' });
}

/**
 * For a program that has ended: what it has left behind may hold its output open for ever. All that it wrote itself is
 * read by then, unless the reader is slow.
 */
export function letGo(child: ChildProcess): void {
  const outputs = [child.stdout, child.stderr].filter((one) => one !== null);
  const look = (): void => {
    if (outputs.some((one) => one.isPaused() || one.readableLength > 0)) wait();
    else for (const one of outputs) one.destroy();
  };
  // On a busy machine the time may be over before anything was read: an immediate comes behind that.
  const wait = (): void => {
    const timer = systemClock.setTimer(silenceMs, () => setImmediate(look));
    child.once('close', () => timer.cancel());
  };
  wait();
}

/** Why a program cannot be run; `where` is "on n1" or "on this machine". */
export function programError(file: string, where: string, error: Error): ClusterError {
  const code = systemErrorCode(error);
  return code === 'ENOENT'
    ? missingProgram(file, where, error)
    : unfitProgram(file, where, code ?? error.message, error);
}

export function missingProgram(file: string, where: string, cause?: Error): ClusterError {
  const message = `command ${file} not found ${where}`;
  return new ClusterError('E_PROGRAM_MISSING', message, { cause });
}

export function unfitProgram(
  file: string,
  where: string,
  why: string,
  cause?: Error,
): ClusterError {
  return new ClusterError('E_PROGRAM_UNFIT', `${file} ${where} cannot be run: ${why}`, { cause });
}

/** Nothing can be run on a node that is down or paused. */
export function notRunning({ name, state }: NodeStatus, cluster: string): ClusterError {
  const start = `corral node start ${name}${nameFlag(cluster)}` as const;
  return new ClusterError('E_FAILED', `${name} is ${state}: cannot run commands on it`, {
    remedies: state === 'stopped' ? [start, `corral start ${cluster}`] : [start],
  });
}

/** Ends for a program that says little, and what it said on both of them. */
export function keptOutput(): { readonly ends: Ends; readonly text: () => string } {
  let said = '';
  const sink = new PassThrough().on('data', (data: Buffer) => (said += data.toString()));
  return { ends: { stdin: undefined, stdout: sink, stderr: sink }, text: () => said.trim() };
}

/** The descriptor of what is a file, a pipe or a terminal of this process. */
function shared(stream: Readable | Writable): number | 'pipe' {
  const { fd } = stream as { readonly fd?: unknown };
  return typeof fd === 'number' && fd >= 0 ? fd : 'pipe';
}
