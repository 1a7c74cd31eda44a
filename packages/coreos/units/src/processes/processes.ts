// The interface for starting and signaling processes and process groups, with its implementation
// for the host. Tests inject a fake.
import { spawn } from 'node:child_process';
import { closeSync, constants, openSync } from 'node:fs';
import type { Duplex } from 'node:stream';
import { errorMessage, hasFreeDescriptors, isAlive, listPids, requireSpawned } from '@corral/kit';
import type { Account } from './accounts.js';
import { ExecError } from './exec-error.js';
import { openNotifySocket } from './notify-socket.js';
import type { NotifySocket } from './notify-socket.js';
import { findInvocationProcesses, readParentAndGroup } from './process-table.js';
import type { ProcessInfo, NamespacedPid } from './process-table.js';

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
  /**
   * Shell commands that set resource limits. They run in a shell that then execs the program, so $$
   * is the program's process ID.
   */
  readonly setup?: string;
  readonly umask: number | undefined;
  /** File descriptors that the process inherits as fd 3 and up. The readiness pipe, if any, comes after them. */
  readonly sockets?: readonly number[];
  /**
   * Called when the process writes READY=1 to the readiness pipe. The process only gets the pipe if
   * this is set. It is fd 3 unless there are `sockets`. The process can also watch the pipe to
   * detect that its parent has exited.
   */
  readonly onReady: (() => void) | undefined;
  /** Receives each notification that the process writes to the readiness pipe, such as STATUS=text. */
  readonly onNotification?: ((text: string) => void) | undefined;
  /**
   * If set, the process runs inside the node's root directory as this account. The request's paths
   * and environment are then relative to that root.
   */
  readonly account?: Account | undefined;
};

/**
 * Host paths for a process's stdin, stdout and stderr. By default, stdin is empty and both outputs
 * go to the log.
 */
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
   * Explains the failure and how to fix it, if the process or one of its children attempted
   * something that this kind of node does not allow.
   */
  readonly refusal?: string;
};

export type StartedProcess = {
  /** The process ID, which is also its process group ID. Undefined if the process could not be started. */
  readonly pid: number | undefined;
  /** Resolves when the process exits. Never rejects. */
  readonly exited: Promise<ProcessExit>;
  /** Resolves once the program itself is running. Present only if a wrapper has to do some setup first. */
  readonly begun?: Promise<void>;
};

export interface ProcessManager {
  start(request: ProcessRequest): StartedProcess;
  /** False while a start would probably fail for lack of file descriptors. */
  canStart?(): boolean;
  /**
   * Given the ID of a wrapper process, returns the IDs of the program that it runs. Returns
   * undefined if there is no wrapper, or the program is not running yet.
   */
  programOf?(pid: number): NamespacedPid | undefined;
  /** Signals every process in a group. Does nothing if the group no longer exists. */
  signalGroup(group: number, signal: NodeJS.Signals): void;
  /** Signals one process. Does nothing if it no longer exists. */
  signalProcess(pid: number, signal: NodeJS.Signals): void;
  /** Whether any process in the group is still running. Zombies do not count. */
  isGroupAlive(group: number): boolean;
  /** Whether the process is still running. A zombie does not count. */
  isProcessAlive(pid: number): boolean;
  /** Lists the running processes of one invocation of a unit, regardless of their group. Throws if no file descriptor is free. */
  processesOf?(invocationId: string): readonly ProcessInfo[];
  /**
   * Finds a process by its ID in the units' PID namespace. This method is absent if units run in the
   * host's namespace.
   */
  find?(namespacePid: number): ProcessInfo | undefined;
  /** Opens a datagram socket at a host path, for notifications from the units' programs (sd_notify(3)). */
  listen(path: string, onNotification: (text: string) => void): Promise<NotifySocket>;
}

/** What systemd reports for a program that could not be executed (EXIT_EXEC). */
export const execFailedExitCode = 203;

/** Enough for the log, the pipes and the helper processes of one service. */
const descriptorsPerStart = 16;

export const hostProcessManager: ProcessManager = {
  start(request) {
    const { onReady, onNotification } = request;
    return startProcess(request, onReady && ((pipe) => watchPipe(pipe, onReady, onNotification)));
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
  isProcessAlive: isAlive,
  canStart: () => hasFreeDescriptors(descriptorsPerStart),
  processesOf: findInvocationProcesses,
  listen: openNotifySocket,
};

/**
 * Starts a process on the host. If `onPipe` is given, the process gets a pipe as its last file
 * descriptor, and `onPipe` receives the other end.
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
        throw new ExecError(stream, message, { cause });
      }
    };
    const openLog = (): number => open(logFile, 'a');
    const openOutput = (stream: Stream, { path, mode }: OutputFile): number =>
      openStream(stream, path, outputFlags[mode]);
    const input = stdio.input === undefined ? 'ignore' : openStream('STDIN', stdio.input, 'r');
    const output = stdio.output === undefined ? openLog() : openOutput('STDOUT', stdio.output);
    // If stdout and stderr go to the same file, share one descriptor. With separate file offsets
    // they would overwrite each other.
    const isShared = stdio.errors !== undefined && stdio.errors.path === stdio.output?.path;
    const errors = isShared
      ? output
      : stdio.errors === undefined
        ? openLog()
        : openOutput('STDERR', stdio.errors);
    const { file, words: args, argv0 } = buildCommand(request);
    const child = requireSpawned(
      spawn(file, args, {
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
      }),
    );
    onPipe?.(child.stdio.at(-1) as Duplex);
    const exited = new Promise<ProcessExit>((resolve) => {
      child.once('error', (error) =>
        resolve({ code: execFailedExitCode, signal: null, problem: error.message }),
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

/**
 * The open(2) flags for each output mode, as in systemd. `write` starts at offset 0 without
 * truncating the file.
 */
const outputFlags = {
  write: constants.O_WRONLY | constants.O_CREAT,
  append: 'a',
  truncate: 'w',
} as const;

/**
 * Returns the command to spawn. If `setup` is set, the command is a shell that runs the setup
 * script and then execs the program.
 */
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

function watchPipe(
  pipe: Duplex,
  onReady: () => void,
  onNotification?: (text: string) => void,
): void {
  let text = '';
  pipe.on('error', () => undefined);
  pipe.on('data', (data: Buffer) => {
    text = (text + data.toString()).slice(-256);
    onNotification?.(data.toString());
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

/**
 * Whether the group contains a process that is not a zombie. kill(2) cannot tell, because it also
 * succeeds for zombies.
 */
function hasLiveMember(group: number): boolean {
  try {
    const isMember = (pid: number): boolean => readParentAndGroup(pid)?.group === group;
    if (isMember(group)) return true;
    // Check the PIDs above the group leader's first, because the other members are usually among them.
    const pids = listPids();
    return [...pids.filter((pid) => pid > group), ...pids.filter((pid) => pid < group)].some(
      isMember,
    );
  } catch {
    return true;
  }
}
