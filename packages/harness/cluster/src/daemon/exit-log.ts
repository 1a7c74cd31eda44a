// Logs why the daemon exits, and lets commands read that reason back. The log is the daemon's stderr, which
// is written synchronously and needs no free file descriptor.
import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { errorMessage, isOutOfDescriptors, toLogFiles, tryOrUndefined } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { lastLines } from '../model/logs/last-lines.js';
import type { ClusterState } from '../model/state/cluster-state.js';

export type ExitCause = {
  readonly reason: string;
  /** `info` is for an exit that a command requested, and `error` makes the exit code 1. */
  readonly level: 'info' | 'warn' | 'error';
};

type LogEntry = ExitCause & { readonly time: string; readonly msg: string; readonly pid: number };

const startMessage = 'the cluster daemon has started';
const exitMessage = 'the cluster daemon exits';
/**
 * The signals that end a process by default, and are caught to log the exit. The daemon has its own handlers
 * for SIGTERM, SIGINT and SIGHUP, and SIGPROF is left to profilers.
 */
const fatalSignals = [
  'SIGQUIT',
  'SIGABRT',
  'SIGUSR2',
  'SIGALRM',
  'SIGVTALRM',
  'SIGXCPU',
  'SIGSYS',
  'SIGIO',
  'SIGPWR',
] as const;

export class ExitLog {
  readonly #logger: Logger;
  readonly #exitProcess: (code: number) => never;
  #cause: ExitCause & { readonly stack?: string | undefined } = {
    reason: 'an unknown cause ended it',
    level: 'error',
  };
  #hasStarted = false;

  /** Handles this process's uncaught errors and fatal signals from now on. */
  constructor(logger: Logger, exitProcess: (code: number) => never) {
    this.#logger = logger;
    this.#exitProcess = exitProcess;
    process.on('exit', () => {
      const { level, ...fields } = this.#cause;
      logger[level](exitMessage, { pid: process.pid, ...fields });
    });
    process.on('uncaughtException', (error) => this.#onUncaughtError(error));
    for (const signal of fatalSignals.filter((name) => name in constants.signals))
      process.on(signal, () => this.exit({ reason: `it received ${signal}`, level: 'error' }));
  }

  /**
   * Logs that the daemon has started. Call this only once the daemon holds the cluster's lock, because a
   * second daemon that fails to get the lock writes to the same log.
   */
  markStarted(): void {
    this.#hasStarted = true;
    this.#logger.info(startMessage, { pid: process.pid });
  }

  exit(cause: ExitCause): never {
    this.#cause = cause;
    return this.#exitProcess(cause.level === 'error' ? 1 : 0);
  }

  #onUncaughtError(error: unknown): void {
    const [message, stack] = [
      errorMessage(error),
      error instanceof Error ? error.stack : undefined,
    ];
    // Only log a lack of file descriptors, so that one failed background task does not take the whole cluster
    // down.
    if (this.#hasStarted && isOutOfDescriptors(error)) {
      this.#logger.error('a task failed for lack of file descriptors', { error: message, stack });
      return;
    }
    this.#cause = { reason: `an uncaught error: ${message}`, level: 'error', stack };
    this.#exitProcess(1);
  }
}

export function readExitReason(state: ClusterState, pid: number | undefined): string | undefined {
  return findLastEntry(state, exitMessage, pid)?.reason;
}

/**
 * Explains why the daemon of a stopped cluster has exited. Returns undefined if a command requested that, or if the
 * daemon was too old to log it.
 */
export function explainDaemonExit(state: ClusterState): string | undefined {
  const start = findLastEntry(state, startMessage);
  // Without a start entry, continue only if the log was rotated. A rotation that dropped the start entry also
  // dropped the exits of all earlier daemons, so they cannot be mistaken for this daemon's exit.
  if (start === undefined && !existsSync(toLogFiles(state.daemonLog).old)) return undefined;
  const exit = findLastEntry(state, exitMessage, start?.pid);
  const hint = `Its log is ${state.daemonLog}`;
  // Ignore an exit from before the start. In a container, an earlier daemon may have had the same PID.
  if (exit === undefined || exit.time < (start?.time ?? ''))
    return `the cluster daemon logged no reason for its exit, as after SIGKILL, a crash of Node or a restart of this machine. ${hint}`;
  if (exit.level === 'info') return undefined;
  return `the cluster daemon exited at ${exit.time}: ${exit.reason}. ${hint}`;
}

function findLastEntry(state: ClusterState, message: string, pid?: number): LogEntry | undefined {
  const parse = (line: string) => tryOrUndefined(() => JSON.parse(line) as LogEntry);
  const accepts = (line: string): boolean => {
    const entry = line.includes(message) ? parse(line) : undefined;
    return entry?.msg === message && (pid === undefined || entry.pid === pid);
  };
  return lastLines(state.daemonLog, 1, { accepts }).map(parse)[0];
}
