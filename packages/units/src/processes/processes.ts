// The interface to the machine's processes, for starting one in its own group, signaling groups and
// checking whether a group is alive. The real implementation is here, and tests inject their own.
import { spawn } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { errorMessage } from '@corral/kit';
import type { Account } from './accounts.js';
import { CannotRun } from './cannot-run.js';
import { openNotifySocket } from './notify-socket.js';
import type { NotifySocket } from './notify-socket.js';
import { listPids, findInvocationProcesses, readParentAndGroup } from './process-table.js';
import type { ListedProcess, ProgramIds } from './process-table.js';

export type ProcessRequest = {
  readonly file: string;
  /** The program's arguments. */
  readonly words: readonly string[];
  readonly argv0: string | undefined;
  readonly environment: Readonly<Record<string, string>>;
  readonly workingDirectory: string;
  /** stdout and stderr are appended to this file, unless `stdio` redirects them. */
  readonly logFile: string;
  readonly stdio?: StdioFiles;
  /** Shell commands that change the limits of the shell's own process, $$, before it execs the program. */
  readonly setup?: string;
  readonly umask: number | undefined;
  /** File descriptors of this process to pass as fd 3 and up. The readiness pipe follows them. */
  readonly sockets?: readonly number[];
  /**
   * If set, the process gets a pipe as fd 3. It writes READY=1 to the pipe, which also ties its
   * lifetime to its owner.
   */
  readonly onReady: (() => void) | undefined;
  /**
   * If set, the process runs inside the node's root as this account, and paths and environment
   * refer to that root.
   */
  readonly account?: Account | undefined;
};

/** Paths on the host. Without `input` there is nothing to read, and an omitted output goes to the log. */
export type StdioFiles = {
  readonly input?: string;
  readonly output?: OutputFile;
  readonly errors?: OutputFile;
};
export type OutputFile = { readonly path: string; readonly mode: 'write' | 'append' | 'truncate' };

/**
 * How a process ended. `code` is 203 if it could not be started. `code` and `signal` are both null
 * if the outcome is unknown.
 */
export type ProcessExit = {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  readonly problem?: string;
  /**
   * Set if this kind of node denied something to the process or a program that it called. Gives the
   * reason and the remedy.
   */
  readonly refusal?: string;
};

export type StartedProcess = {
  /** Also the process group ID. Undefined if the process could not be started. */
  readonly pid: number | undefined;
  /** Never rejects. */
  readonly exited: Promise<ProcessExit>;
  /** Set if the program needs preparation first. Resolves once the program itself is running. */
  readonly begun?: Promise<void>;
};

export interface Processes {
  start(request: ProcessRequest): StartedProcess;
  /**
   * Returns the program that a started wrapper process runs. Undefined if the started process is
   * the program itself, or the program is not running yet.
   */
  programOf?(pid: number): ProgramIds | undefined;
  /** Signals all members of a group. As with `signalProcess`, a target that no longer exists is not an error. */
  signalGroup(group: number, signal: NodeJS.Signals): void;
  signalProcess(pid: number, signal: NodeJS.Signals): void;
  /** False if only zombies remain. */
  isGroupAlive(group: number): boolean;
  /** False for a zombie. */
  isProcessAlive(pid: number): boolean;
  /** Lists the running processes of one invocation of a unit, regardless of their group. */
  processesOf?(invocation: string): readonly ListedProcess[];
  /**
   * Finds a process by its ID in the units' PID namespace. Omitted if units share the host's
   * namespace with all other processes.
   */
  find?(inside: number): ListedProcess | undefined;
  /** Opens a datagram socket at a host path, for notifications from the units' programs (sd_notify(3)). */
  listen(path: string, onNotification: (text: string) => void): Promise<NotifySocket>;
}

/** What systemd reports for a program that could not be executed (EXIT_EXEC). */
export const exitExec = 203;

export const machineProcesses: Processes = {
  start(request) {
    const { onReady } = request;
    return startProcess(request, onReady && ((pipe) => watchForReady(pipe, onReady)));
  },
  signalGroup: (group, signal) => sendSignal(-group, signal),
  signalProcess: (pid, signal) => sendSignal(pid, signal),
  isGroupAlive(group) {
    try {
      process.kill(-group, 0);
    } catch (error) {
      return (error as { code?: unknown }).code === 'EPERM';
    }
    return hasLiveMember(group);
  },
  isProcessAlive: (pid) => readParentAndGroup(pid) !== undefined,
  processesOf: findInvocationProcesses,
  listen: openNotifySocket,
};

/**
 * Starts the process on the host. `onPipe` receives the other end of the pipe that is passed as its
 * last file descriptor.
 */
export function startProcess(
  request: ProcessRequest,
  onPipe: ((pipe: Duplex) => void) | undefined,
): StartedProcess {
  const { stdio = {}, sockets = [], logFile, environment, workingDirectory, umask } = request;
  const openFds: number[] = [];
  const previousUmask = umask === undefined ? undefined : process.umask(umask);
  try {
    const open = (path: string, flags: string | number): number => {
      const file = openSync(path, flags, 0o666);
      openFds.push(file);
      return file;
    };
    const openStream = (stream: Stream, path: string, flags: string | number): number => {
      try {
        return open(path, flags);
      } catch (cause) {
        const message = `${optionByStream[stream]}= cannot be opened: ${errorMessage(cause)}`;
        throw new CannotRun(stream, message, { cause });
      }
    };
    const openLog = (): number => open(logFile, 'a');
    const openOutput = (stream: Stream, { path, mode }: OutputFile): number =>
      openStream(stream, path, outputFlags[mode]);
    const input = stdio.input === undefined ? 'ignore' : openStream('STDIN', stdio.input, 'r');
    const output = stdio.output === undefined ? openLog() : openOutput('STDOUT', stdio.output);
    // Share one descriptor. Two would have separate file offsets and overwrite each other.
    const isShared = stdio.errors !== undefined && stdio.errors.path === stdio.output?.path;
    const errors = isShared
      ? output
      : stdio.errors === undefined
        ? openLog()
        : openOutput('STDERR', stdio.errors);
    const { file, words: args, argv0 } = buildCommand(request);
    const child = spawn(file, args, {
      env: { ...environment },
      cwd: workingDirectory,
      detached: true,
      ...(argv0 === undefined ? {} : { argv0 }),
      stdio: [
        input,
        output,
        errors,
        ...sockets,
        ...(onPipe === undefined ? [] : ['pipe' as const]),
      ],
    });
    onPipe?.(child.stdio.at(-1) as Duplex);
    const exited = new Promise<ProcessExit>((resolve) => {
      child.once('error', (error) =>
        resolve({ code: exitExec, signal: null, problem: error.message }),
      );
      child.once('exit', (code, signal) => resolve({ code, signal }));
    });
    return { pid: child.pid, exited };
  } finally {
    for (const file of openFds) closeSync(file);
    if (previousUmask !== undefined) process.umask(previousUmask);
  }
}

const optionByStream = {
  STDIN: 'StandardInput',
  STDOUT: 'StandardOutput',
  STDERR: 'StandardError',
} as const;
type Stream = keyof typeof optionByStream;

/** The same flags as in systemd. `write` starts at offset 0 without truncating the file. */
const outputFlags = {
  write: constants.O_WRONLY | constants.O_CREAT,
  append: 'a',
  truncate: 'w',
} as const;

/** With `setup`, the command is a shell that runs the setup and then execs the program. */
function buildCommand({
  file,
  words: args,
  argv0,
  setup,
}: ProcessRequest): Pick<ProcessRequest, 'file' | 'words' | 'argv0'> {
  if (setup === undefined) return { file, words: args, argv0 };
  const execLine = argv0 === undefined ? 'exec "$@"' : `exec bash -c 'exec -a "$0" "$@"' "$@"`;
  const argv0Args = argv0 === undefined ? [] : [argv0];
  const script = `${setup}\n${execLine}`;
  return {
    file: '/bin/sh',
    words: ['-c', script, 'sh', ...argv0Args, file, ...args],
    argv0: undefined,
  };
}

function watchForReady(pipe: Duplex, onReady: () => void): void {
  let text = '';
  pipe.on('error', () => undefined);
  pipe.on('data', (data: Buffer) => {
    text = (text + data.toString()).slice(-256);
    if (text.includes('READY=1')) onReady();
  });
}

function sendSignal(target: number, signal: NodeJS.Signals): void {
  try {
    process.kill(target, signal);
  } catch {
    // The target has already exited.
  }
}

/** Unreaped zombies keep a group ID alive, but do not count as members. */
function hasLiveMember(group: number): boolean {
  try {
    return listPids().some((pid) => readParentAndGroup(pid)?.group === group);
  } catch {
    return true;
  }
}
