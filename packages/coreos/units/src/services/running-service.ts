// The lifecycle of one service, covering its start and stop commands, readiness, restarts, and the
// termination of all its processes. (systemd.service(5), systemd.kill(5))
import { errorMessage } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { JobResult } from '../manager/unit-manager.js';
import { UnitError } from '../files/unit-file.js';
import type { Service } from '../options/service.js';
import type { ProcessExit, ProcessManager } from '../processes/processes.js';
import type { CommandBuilder } from './command-builder.js';
import { CommandFailedError, describeExit, errorToResult } from './command-errors.js';
import { MainProcess } from './main-process.js';
import { isCleanExit, shouldRestart, exitToResult } from './restart-policy.js';
import type { ServiceResult, StartRateLimiter } from './restart-policy.js';
import { ServiceCommands, exitVariables } from './service-commands.js';
import { ServiceProcesses } from './service-processes.js';
import { ServiceState } from './service-state.js';
import type { OnServiceChange } from './service-state.js';

type RunningServiceOptions = {
  readonly name: string;
  readonly service: Service;
  readonly root: string;
  readonly builder: CommandBuilder;
  readonly processes: ProcessManager;
  readonly startLimit: StartRateLimiter;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The unit's log. */
  readonly journal: Logger;
  /** A remark that appears as the service's status reason while it is active. */
  readonly activeStatusNote: string | undefined;
  readonly onChange: OnServiceChange;
};

const postponedRestartMs = 500;

export class RunningService {
  readonly state: ServiceState;
  readonly #options: RunningServiceOptions;
  readonly #processes: ServiceProcesses;
  readonly #commands: ServiceCommands;
  readonly #main: MainProcess;
  /** Describes how the service last exited, for the message shown when it hits the start limit. */
  #lastExitReason: string | undefined;
  #isStartRequested = false;
  #restartTimer: Timer | undefined;
  #runtimeTimer: Timer | undefined;
  /** Aborts whatever the current start is waiting for. */
  #startController = new AbortController();
  /**
   * True during a start. If the main process exits meanwhile, the exit is stored in
   * `#exitDuringStart` and handled after the start.
   */
  #isStarting = false;
  /** Whether the last stop exceeded TimeoutStopSec=. */
  #isStopTimedOut = false;
  #exitDuringStart: ProcessExit | undefined;
  /** Why the supervisor killed the service (watchdog or run time limit), if it did. */
  #killCause: { readonly result: ServiceResult; readonly description: string } | undefined;
  /** The service's last STATUS= text. */
  #status: string | undefined;
  /** Postpones the timeout of the start in progress. Undefined if the service is not starting. */
  #extendStartTimeout: ((delayMs: number) => void) | undefined;
  #stopping: Promise<void> | undefined;
  /** The cleanup after an exit, which the next start waits for. */
  #cleanup: Promise<void> = Promise.resolve();

  constructor(options: RunningServiceOptions) {
    const { clock, activeStatusNote, onChange, processes, service } = options;
    this.#options = options;
    this.state = new ServiceState(clock, activeStatusNote, onChange);
    this.#processes = new ServiceProcesses(processes, service, clock);
    const shouldRun = (): boolean => this.#isStartRequested;
    const dependencies = { ...options, processes: this.#processes };
    this.#commands = new ServiceCommands({ ...dependencies, shouldRun });
    this.#main = new MainProcess({
      ...dependencies,
      commands: this.#commands,
      listen: (path, onNotification) => processes.listen(path, onNotification),
      onExit: (exit) => {
        if (this.#isStarting) this.#exitDuringStart = exit;
        else this.#onExit(exit);
      },
      onStatus: (text) => {
        this.#status = text === '' ? undefined : text;
        const { active, sub } = this.state;
        if (active === 'active' || active === 'activating') {
          this.state.set(active, sub, { reason: this.#status });
        }
      },
      onExtendTimeout: (delayMs) => this.#extendStartTimeout?.(delayMs),
      onWatchdogTimeout: () => this.#killWithResult('watchdog', service.watchdogSignal),
    });
  }

  /** The host PID of the main process, or of the actual program if the main process is a wrapper. */
  get pid(): number | undefined {
    return this.#processes.program?.pid ?? this.#processes.mainPid;
  }

  /** The main process's PID inside the node, which commands see as $MAINPID. */
  get namespacePid(): number | undefined {
    return this.#processes.program?.inside ?? this.#processes.mainPid;
  }

  /**
   * Runs ExecStartPre, ExecStart and ExecStartPost. Resolves once the service has become active, or
   * has failed to.
   */
  async start(): Promise<JobResult> {
    this.#isStartRequested = true;
    const { name, service, clock, startLimit, journal } = this.#options;
    if (!startLimit.tryStart(clock.now(), service)) {
      // Include the last exit reason, which explains why the service kept restarting.
      const prefix = this.#lastExitReason === undefined ? '' : `${this.#lastExitReason}; `;
      const reason = `${prefix}started too often (start limit hit)`;
      this.state.set('failed', 'failed', { result: 'start-limit-hit', reason });
      return 'failed';
    }
    const firstSubState = service.execStartPre.length > 0 ? 'start-pre' : 'start';
    this.state.set('activating', firstSubState, { reason: undefined });
    await this.#cleanup;
    if (!this.#shouldRun()) return 'canceled';
    if (service.type === 'oneshot') journal.info(`Starting ${name}...`);
    const startup = { isTimedOut: false };
    this.#isStarting = true;
    this.#processes.setMain(undefined);
    this.#startController = new AbortController();
    this.#exitDuringStart = undefined;
    this.#killCause = undefined;
    this.#status = undefined;
    const onTimeout = (): void => {
      startup.isTimedOut = true;
      this.#startController.abort();
      // KillMode= may leave the start command running, and the start would wait for it forever.
      // Follow up with SIGKILL.
      void this.#processes.terminate().then(() => this.#processes.signalAll('SIGKILL'));
    };
    let timeoutAt = clock.now() + service.timeoutStartMs;
    let deadline = clock.setTimer(service.timeoutStartMs, onTimeout);
    this.#extendStartTimeout = (delayMs) => {
      if (clock.now() + delayMs <= timeoutAt) return;
      timeoutAt = clock.now() + delayMs;
      deadline.cancel();
      deadline = clock.setTimer(delayMs, onTimeout);
    };
    try {
      if (!(await this.#runCommands())) return 'done';
    } catch (error) {
      if (!this.#shouldRun()) return 'canceled';
      const timeoutParts = ['not ready in time', this.#status].filter((part) => part !== undefined);
      const description = startup.isTimedOut ? timeoutParts.join(': ') : errorMessage(error);
      const result = startup.isTimedOut ? 'timeout' : errorToResult(error);
      if (startup.isTimedOut || !(error instanceof CommandFailedError)) {
        journal.warn(`${name}: Failed with result '${result}'.`, { reason: description });
      }
      // Do not restart an invalid or unsupported unit, because it would fail in the same way every time.
      const isPermanent = error instanceof UnitError && error.code !== 'E_UNIT_START';
      this.#handleTermination(result, description, { isPermanent });
      return startup.isTimedOut ? 'timeout' : 'failed';
    } finally {
      deadline.cancel();
      this.#extendStartTimeout = undefined;
      this.#isStarting = false;
    }
    if (!this.#shouldRun()) return 'canceled';
    return this.#finishStart();
  }

  /** Runs the start commands in order. Returns false if ExecCondition= prevents the start. */
  async #runCommands(): Promise<boolean> {
    const { service, builder } = this.#options;
    const commands = this.#commands;
    const invocationId = commands.startInvocation(this.#startController.signal);
    builder.createDirectories();
    await this.#main.listen(invocationId);
    const unmetReason = await this.#checkExecCondition();
    if (unmetReason !== undefined) {
      this.#handleTermination('exec-condition', unmetReason);
      return false;
    }
    await commands.runAll(service.execStartPre);
    this.#enterStartPhase('start');
    const [line] = service.execStart;
    if (service.type === 'oneshot') await commands.runAll(service.execStart, true);
    else if (line !== undefined) await this.#main.start(line, this.#startController.signal);
    if (service.execStartPost.length > 0) this.#enterStartPhase('start-post');
    await commands.runAll(service.execStartPost);
    return true;
  }

  /**
   * Runs ExecCondition=. An exit code from 1 to 254 means that the condition is not met, and the
   * reason is returned. Any other failure throws.
   */
  async #checkExecCondition(): Promise<string | undefined> {
    try {
      await this.#commands.runAll(this.#options.service.execCondition);
      return undefined;
    } catch (error) {
      const { code, problem } = error instanceof CommandFailedError ? error.exit : { code: null };
      if (code === null || problem !== undefined || code > 254) throw error;
      return `${errorMessage(error)}, so ExecCondition= is not met`;
    }
  }

  /** Sets the sub-state of the start, unless a stop has been requested. */
  #enterStartPhase(sub: string): void {
    if (this.#isStartRequested) this.state.set('activating', sub);
  }

  /**
   * Sets the service's state after its start commands have succeeded. A simple service counts as
   * started once its process runs, even if it exits at once.
   */
  #finishStart(): JobResult {
    const { name, service, activeStatusNote, journal, clock } = this.#options;
    const earlyExit = this.#exitDuringStart;
    const reason = this.#status ?? activeStatusNote;
    journal.info(`${service.type === 'oneshot' ? 'Finished' : 'Started'} ${name}.`);
    if (earlyExit !== undefined && !(service.remainAfterExit && isCleanExit(earlyExit, service))) {
      this.#onExit(earlyExit);
      return isCleanExit(earlyExit, service) ? 'done' : 'failed';
    }
    if (service.type === 'oneshot' && !service.remainAfterExit) {
      this.#handleTermination('success', activeStatusNote, { hasStarted: true });
      return 'done';
    }
    const hasExited = service.type === 'oneshot' || earlyExit !== undefined;
    this.state.set('active', hasExited ? 'exited' : 'running', { reason });
    if (!hasExited && service.runtimeMsMax !== Infinity) {
      this.#runtimeTimer = clock.setTimer(service.runtimeMsMax, () =>
        this.#killWithResult('timeout', service.killSignal),
      );
    }
    return 'done';
  }

  /** Kills the main process, and records `result` regardless of how the process then exits. */
  #killWithResult(result: ServiceResult, signal: NodeJS.Signals): void {
    const { service, clock, journal, name } = this.#options;
    if (
      !this.#isStartRequested ||
      this.#processes.mainPid === undefined ||
      this.#killCause !== undefined
    )
      return;
    const limit = result === 'watchdog' ? service.watchdogMs : service.runtimeMsMax;
    const cause = result === 'watchdog' ? 'sent no watchdog ping for' : 'ran for';
    this.#killCause = { result, description: `${cause} ${limit} ms and was killed` };
    journal.warn(
      `${name}: ${result === 'watchdog' ? 'Watchdog timeout' : 'Service reached runtime time limit'}.`,
    );
    this.#processes.signalMain(signal);
    this.#runtimeTimer?.cancel();
    this.#runtimeTimer = clock.setTimer(service.timeoutStopMs, () => {
      this.#processes.signalMain('SIGKILL');
    });
  }

  /**
   * Runs ExecStop=, sends KillSignal= according to KillMode=, escalates to SIGKILL after
   * TimeoutStopSec=, and finally runs ExecStopPost=.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop().finally(() => {
      this.#stopping = undefined;
    });
    return this.#stopping;
  }

  get processes(): ServiceProcesses {
    return this.#processes;
  }

  /** True while a stop is in progress. A new start waits for it to finish. */
  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  async #stop(): Promise<void> {
    const { active } = this.state;
    const wasActive = active === 'active' || active === 'reloading';
    const hasStarted = wasActive || this.#isStarting;
    this.#cancelStart();
    const { service, journal, name } = this.#options;
    if (wasActive) {
      if (service.execStop.length > 0) this.state.set('deactivating', 'stop');
      await this.#runStopCommands('success');
    }
    await this.#cleanup;
    await this.#terminateProcesses(true);
    if (hasStarted) await this.#runStopPost('success');
    if (wasActive) journal.info(`Stopped ${name}.`);
    this.#main.close();
    if (this.state.active !== 'inactive' && this.state.active !== 'failed') {
      this.#removeDirectories(false);
    }
    if (this.#isStopTimedOut) {
      journal.warn(`${name}: Failed with result 'timeout'.`);
      const reason = 'it did not stop within TimeoutStopSec= and was killed';
      this.state.set('failed', 'failed', { result: 'timeout', reason });
    } else this.state.set('inactive', 'dead', { reason: undefined });
  }

  #cancelStart(): void {
    this.#isStartRequested = false;
    this.#isStopTimedOut = false;
    this.#restartTimer?.cancel();
    this.#runtimeTimer?.cancel();
    this.#startController.abort();
  }

  /** Runs ExecReload. Fails if the unit has none or is not active. */
  async reload(): Promise<JobResult> {
    const { execReload, timeoutStartMs } = this.#options.service;
    const { active, sub } = this.state;
    if (active !== 'active' || execReload.length === 0) return 'failed';
    this.state.set('reloading', 'reload');
    const isDone = await this.#commands.runWithTimeout(timeoutStartMs, execReload);
    // Restore the previous state, unless the service exited or was stopped during the reload.
    if (this.state.sub === 'reload') this.state.set(active, sub);
    return isDone ? 'done' : 'failed';
  }

  readonly #onStopTimeout = (): void => {
    this.#isStopTimedOut = true;
  };

  async #runStopCommands(result: ServiceResult): Promise<void> {
    const { execStop, timeoutStopMs } = this.#options.service;
    const variables = exitVariables(result, this.#processes.mainExit);
    await this.#commands.runWithTimeout(timeoutStopMs, execStop, variables, this.#onStopTimeout);
  }

  /** Sends SIGKILL to all remaining processes immediately. The service is not restarted. */
  async kill(): Promise<void> {
    this.#cancelStart();
    this.#commands.close();
    await this.#processes.kill();
    this.#main.close();
    this.state.set('inactive', 'dead', { reason: undefined });
  }

  resetFailed(): void {
    if (this.state.active !== 'failed') return;
    this.state.set('inactive', 'dead', { result: 'success', reason: undefined });
  }

  /** Pauses or resumes all processes of the service. Restarts and the watchdog are suspended during a pause. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#processes.signalAll(signal);
    this.#restartTimer?.cancel();
    if (signal === 'SIGSTOP') this.#main.pause();
    else this.#main.resume();
    if (signal === 'SIGCONT' && this.state.sub === 'auto-restart') this.#scheduleRestart();
  }

  #scheduleRestart(delayMs = this.#options.service.restartMs): void {
    const { clock, processes } = this.#options;
    this.#restartTimer = clock.setTimer(delayMs, () => {
      // Postpone the restart while file descriptors are scarce, because the failed attempts would use up
      // the service's start limit.
      if (processes.canStart?.() === false) this.#scheduleRestart(postponedRestartMs);
      else void this.start();
    });
  }

  #onExit(exit: ProcessExit): void {
    if (!this.#shouldRun()) return;
    const { service, logger, journal, name } = this.#options;
    const { result, description } = this.#killCause ?? {
      result: undefined,
      description: describeExit(exit),
    };
    logger.info('service exited', { unit: name, how: description });
    const isClean = result === undefined && isCleanExit(exit, service);
    if (isClean && service.remainAfterExit) {
      this.state.set('active', 'exited');
      return;
    }
    if (isClean) journal.info(`${name}: Deactivated successfully.`);
    else this.#commands.logExit(exit);
    this.#handleTermination(result ?? (isClean ? 'success' : exitToResult(exit)), description, {
      hasStarted: true,
    });
  }

  /**
   * Handles a service that failed to start or exited on its own. Terminates its remaining
   * processes, and schedules a restart if Restart= calls for one.
   */
  #handleTermination(
    result: ServiceResult,
    description: string | undefined,
    { hasStarted = false, isPermanent = false } = {},
  ): void {
    const { service } = this.#options;
    const willRestart = !isPermanent && shouldRestart(service, result, this.#processes.mainExit);
    this.#lastExitReason = description;
    this.#runtimeTimer?.cancel();
    // As in systemd, ExecStop= also runs when a started service exits cleanly on its own.
    const stopped =
      hasStarted && result === 'success' ? this.#runStopCommands(result) : Promise.resolve();
    this.#cleanup = stopped
      .then(() => this.#terminateProcesses())
      .then(() => this.#runStopPost(result))
      .then(() => {
        this.#main.close();
        this.#removeDirectories(willRestart);
      })
      .catch(() => undefined);
    if (willRestart) {
      const reason = `${description ?? 'it exited'}; restarts in ${service.restartMs} ms`;
      this.state.set('activating', 'auto-restart', { result, reason });
      this.#scheduleRestart();
    } else if (result === 'success' || result === 'exec-condition') {
      const isDone = service.type === 'oneshot' && result === 'success';
      this.state.set('inactive', 'dead', { result, reason: description, isDone });
    } else {
      this.state.set('failed', 'failed', { result, reason: description });
    }
  }

  async #runStopPost(result: ServiceResult): Promise<void> {
    const { execStopPost, timeoutStopMs } = this.#options.service;
    const variables = exitVariables(result, this.#processes.mainExit);
    await this.#commands.runWithTimeout(
      timeoutStopMs,
      execStopPost,
      variables,
      this.#onStopTimeout,
    );
    await this.#terminateProcesses();
  }

  /**
   * Terminates the service's remaining processes. With `isStop`, also reports the stop-sigterm and
   * stop-sigkill sub-states.
   */
  async #terminateProcesses(isStop = false): Promise<void> {
    if (isStop && this.state.active !== 'inactive' && this.state.active !== 'failed') {
      this.state.set('deactivating', 'stop-sigterm');
    }
    const allExited = await this.#processes.terminate((isTimedOut) => {
      this.#isStopTimedOut ||= isTimedOut;
      if (isStop) this.state.set('deactivating', 'stop-sigkill');
    });
    if (!allExited)
      this.#options.logger.warn('some processes are still running', { unit: this.#options.name });
  }

  /**
   * Whether the service is still meant to run. This is a method so that TypeScript does not narrow
   * the value, which a stop can change during an `await`.
   */
  #shouldRun(): boolean {
    return this.#isStartRequested;
  }

  /** As in systemd, a directory that cannot be removed does not fail the service. */
  #removeDirectories(isRestarting: boolean): void {
    const { journal, name, builder } = this.#options;
    try {
      builder.removeDirectories(isRestarting);
    } catch (error) {
      journal.warn(`${name}: ${errorMessage(error)}`);
    }
  }
}
