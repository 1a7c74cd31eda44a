// Runs the commands of one service, and records in the unit's log how they ended.
// (systemd.service(5), COMMAND LINES)
import { randomUUID } from 'node:crypto';
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { ExecLine } from '../options/command-line.js';
import type { Service } from '../options/service.js';
import { ExecError } from '../processes/exec-error.js';
import type { ProcessExit, StartedProcess } from '../processes/processes.js';
import type { CommandBuilder } from './command-builder.js';
import { CommandFailedError } from './command-errors.js';
import { isCleanExit, exitToResult } from './restart-policy.js';
import type { ServiceResult } from './restart-policy.js';
import type { ServiceProcesses } from './service-processes.js';
import { formatExitStatus } from './unit-journal.js';

type Environment = Readonly<Record<string, string>>;

type ServiceCommandsOptions = {
  readonly name: string;
  readonly service: Service;
  readonly builder: CommandBuilder;
  readonly processes: ServiceProcesses;
  readonly clock: Clock;
  readonly journal: Logger;
  /** Whether the service is meant to be running. False during a stop, when the main process is expected to exit. */
  readonly shouldRun: () => boolean;
};

export class ServiceCommands {
  readonly #options: ServiceCommandsOptions;
  #sharedEnvironment: Environment = {};
  #startSignal = new AbortController().signal;
  #isClosed = false;

  constructor(options: ServiceCommandsOptions) {
    this.#options = options;
  }

  /** Prepares a new invocation (one start of the service), and returns its ID. `signal` aborts the start. */
  startInvocation(signal: AbortSignal): string {
    this.#startSignal = signal;
    const invocationId = randomUUID().replaceAll('-', '');
    this.#sharedEnvironment = { INVOCATION_ID: invocationId };
    this.#isClosed = false;
    return invocationId;
  }

  /** Prevents any command from starting until the next invocation, including commands that are already waiting. */
  close(): void {
    this.#isClosed = true;
  }

  /** Adds variables to the environment of all commands until the next invocation. */
  addEnvironment(variables: Environment): void {
    this.#sharedEnvironment = { ...this.#sharedEnvironment, ...variables };
  }

  /** Runs start commands in sequence. Rejects if the start is aborted in the meantime. */
  async runAll(lines: readonly ExecLine[], isMain = false): Promise<void> {
    this.#startSignal.throwIfAborted();
    for (const line of lines) {
      await this.run(line, isMain);
      this.#startSignal.throwIfAborted();
    }
  }

  /**
   * Runs commands such as ExecStop= in sequence, and returns whether all of them succeeded. Stops
   * at the first failure, and records it in the unit's log. A command that is still running after
   * `limitMs` in total is killed.
   */
  async runWithTimeout(
    limitMs: number,
    lines: readonly ExecLine[],
    extraEnvironment: Environment = {},
    onTimeout: () => void = () => undefined,
  ): Promise<boolean> {
    const { name, clock, journal } = this.#options;
    const timeout = new AbortController();
    const deadline = clock.setTimer(limitMs, () => {
      onTimeout();
      timeout.abort();
    });
    try {
      for (const line of lines) {
        await this.run(line, false, extraEnvironment, timeout.signal);
        if (timeout.signal.aborted) return false;
      }
      return true;
    } catch (error) {
      if (!(error instanceof CommandFailedError || this.#isClosed)) {
        journal.warn(`${name}: Failed to run a command.`, { reason: errorMessage(error) });
      }
      return false;
    } finally {
      deadline.cancel();
    }
  }

  /**
   * Runs one command to completion, or kills it when `signal` aborts. If it fails, rejects with
   * `CommandFailedError`, unless it has the "-" prefix.
   */
  async run(
    line: ExecLine,
    isMain = false,
    extraEnvironment: Environment = {},
    signal?: AbortSignal,
  ): Promise<void> {
    const { processes, service } = this.#options;
    const { pid, exited } = this.spawn(line, undefined, extraEnvironment);
    if (isMain) processes.setMain({ pid, exited });
    signal?.addEventListener('abort', () => pid !== undefined && processes.killGroup(pid));
    const exit = await exited;
    const isClean = exit.code === 0 || (isMain && isCleanExit(exit, service));
    if (isClean || line.ignoreFailure) return;
    this.logExit(exit, isMain ? 'Main' : 'Control');
    throw new CommandFailedError(line.path, exit);
  }

  /** Records a process's exit in the unit's log. The expected exit of the main process during a stop is skipped. */
  logExit(exit: ProcessExit, kind = 'Main'): void {
    const { name, journal, shouldRun } = this.#options;
    const fields = exit.problem === undefined ? {} : { reason: exit.problem };
    if (shouldRun() || kind === 'Control')
      journal.warn(`${name}: ${kind} process exited, ${formatExitStatus(exit)}`, fields);
  }

  spawn(
    line: ExecLine,
    onReady: (() => void) | undefined,
    extraEnvironment: Environment = {},
    onNotification?: (text: string) => void,
  ): StartedProcess {
    const { builder, processes } = this.#options;
    if (this.#isClosed) throw new Error('canceled');
    const main = processes.program?.inside ?? processes.mainPid;
    const mainPidVariable = main === undefined ? {} : { MAINPID: String(main) };
    try {
      const environment = { ...this.#sharedEnvironment, ...mainPidVariable, ...extraEnvironment };
      return processes.start({ ...builder.build(line, onReady, environment), onNotification });
    } catch (error) {
      if (!(error instanceof ExecError)) throw error;
      const exit = { code: error.exitCode, signal: null, problem: error.message };
      return { pid: undefined, exited: Promise.resolve(exit) };
    }
  }
}

/**
 * Returns the variables, such as $SERVICE_RESULT and $EXIT_CODE, that tell stop commands how the
 * service ended. Unknown values are omitted. (systemd.exec(5))
 */
export function exitVariables(result: ServiceResult, exit: ProcessExit | undefined): Environment {
  const { code = null, signal = null } = exit ?? {};
  if (exit === undefined || (code === null && signal === null)) return { SERVICE_RESULT: result };
  const signalOutcome = exitToResult(exit) === 'core-dump' ? 'dumped' : 'killed';
  return {
    SERVICE_RESULT: result,
    EXIT_CODE: signal === null ? 'exited' : signalOutcome,
    EXIT_STATUS: signal?.replace('SIG', '') ?? String(code),
  };
}
