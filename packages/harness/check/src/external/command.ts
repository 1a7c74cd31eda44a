// Runs the user's nemesis command in a shell, with `start` or `stop` as its last argument.
import { spawn } from 'node:child_process';
import { closeSync, fstatSync, openSync, readSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import {
  ClusterError,
  errorMessage,
  escapeControls,
  makeDirs,
  systemClock,
  systemErrorCode,
  truncateAtWord,
} from '@corral/kit';

export type Action = 'start' | 'stop';

export type CommandOptions = {
  /** A command line for `sh`. */
  readonly command: string;
  /** The file that receives the command's output. */
  readonly log: string;
  /** The working directory. Default: that of this process. */
  readonly folder?: string | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
};

export type CommandResult = {
  /** Undefined if Corral terminated the command. */
  readonly exitCode: number | undefined;
  readonly output: string;
};

/** The time between SIGTERM and SIGKILL. */
const graceMs = 3_000;
const outputLengthMax = 200;

/**
 * Runs the nemesis command with `action` as its last argument, and appends its output to the log. If `signal`
 * aborts, the command's whole process group is terminated. After a normal exit, its background processes keep
 * running, and may keep writing to the log.
 */
export async function runCommand(
  { command, log, folder: cwd, environment }: CommandOptions,
  action: Action,
  signal: AbortSignal,
): Promise<CommandResult> {
  const line = `${command} ${action}`;
  makeDirs(dirname(log));
  const file = openSync(log, 'a+');
  try {
    writeSync(file, `# ${new Date(systemClock.wallTime()).toISOString()} ${line}\n`);
    const outputStart = fstatSync(file).size;
    const exitCode = await spawnShell(line, { file, folder: cwd, environment, signal });
    const bytes = Buffer.alloc(Math.min(64 * 1024, fstatSync(file).size - outputStart));
    const length = readSync(file, bytes, 0, bytes.length, outputStart);
    return { exitCode, output: toSingleLine(bytes.toString('utf8', 0, length)) };
  } finally {
    closeSync(file);
  }
}

function spawnShell(
  line: string,
  options: Pick<CommandOptions, 'folder' | 'environment'> & {
    readonly file: number;
    readonly signal: AbortSignal;
  },
): Promise<number | undefined> {
  const { file, folder: cwd, environment, signal } = options;
  return new Promise((resolve, reject) => {
    // Use a separate process group, so that Ctrl-C reaches only Corral, which then heals the fault.
    const child = spawn('/bin/sh', ['-c', line], {
      detached: true,
      stdio: ['ignore', file, file],
      env: environment,
      ...(cwd === undefined ? {} : { cwd }),
    });
    let isTerminated = false;
    let killTimer: { cancel(): void } | undefined;
    const terminate = (): void => {
      isTerminated = true;
      signalGroup(child.pid, 'SIGTERM');
      killTimer = systemClock.setTimer(graceMs, () => signalGroup(child.pid, 'SIGKILL'));
    };
    const cleanUp = (): void => {
      signal.removeEventListener('abort', terminate);
      killTimer?.cancel();
    };
    child.once('error', (error) => {
      cleanUp();
      const message = `cannot run the nemesis command: ${errorMessage(error)}`;
      reject(new ClusterError('E_FAILED', message, { cause: error }));
    });
    child.once('exit', (code) => {
      cleanUp();
      if (isTerminated) signalGroup(child.pid, 'SIGKILL');
      resolve(isTerminated ? undefined : (code ?? 1));
    });
    if (signal.aborted) terminate();
    else signal.addEventListener('abort', terminate, { once: true });
  });
}

function signalGroup(pid: number | undefined, signal: NodeJS.Signals): void {
  if (pid === undefined) return;
  try {
    process.kill(-pid, signal);
  } catch (error) {
    // Ignore ESRCH, which means that the whole group has already exited.
    if (systemErrorCode(error) !== 'ESRCH') throw error;
  }
}

function toSingleLine(text: string): string {
  const lines = text.split(/\r?\n|\r/).map((line) => escapeControls(line.trim()));
  const output = lines.filter((line) => line !== '').join(' · ');
  return output.length > outputLengthMax ? `${truncateAtWord(output, outputLengthMax)}…` : output;
}
