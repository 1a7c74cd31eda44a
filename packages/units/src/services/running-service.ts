// The lifecycle of one service, covering its start and stop commands, readiness, restarts, and the
// termination of all its processes. (systemd.service(5), systemd.kill(5))
import { errorMessage } from '@corral/kit';
import type { Clock, Logger, Timer } from '@corral/kit';
import type { JobResult } from '../manager/unit-manager.js';
import { UnitError } from '../files/unit-file.js';
import type { Service } from '../options/service.js';
import type { ProcessExit, Processes } from '../processes/processes.js';
import type { CommandBuilder } from './command-builder.js';
import { CommandFailed, describeExit, resultFrom } from './command-failed.js';
import { MainProcess } from './main-process.js';
import { isCleanExit, mayRestart, resultOf } from './restart-policy.js';
import type { Result, StartLimit } from './restart-policy.js';
import { ServiceCommands, endVariables } from './service-commands.js';
import { ServiceProcesses } from './service-processes.js';
import { ServiceState } from './service-state.js';
import type { OnServiceChange } from './service-state.js';

type RunningServiceOptions = {
  readonly name: string;
  readonly service: Service;
  readonly root: string;
  readonly builder: CommandBuilder;
  readonly processes: Processes;
  readonly startLimit: StartLimit;
  readonly clock: Clock;
  readonly logger: Logger;
  /** The unit's log. */
  readonly journal: Logger;
  /** Shown while the service is active. */
  readonly note: string | undefined;
  readonly onChange: OnServiceChange;
};

export class RunningService {
  readonly state: ServiceState;
  readonly #options: RunningServiceOptions;
  readonly #processes: ServiceProcesses;
  readonly #commands: ServiceCommands;
  readonly #main: MainProcess;
  /** Describes how the service last ended. */
  #lastEnd: string | undefined;
  #wanted = false;
  #restart: Timer | undefined;
  /** Kills the service when it has run for too long. */
  #lifetime: Timer | undefined;
  /** Aborts whatever the current start is waiting for. */
  #starting = new AbortController();
  /**
   * During a start, an exit of the main process is saved in `#exitDuringStart` and handled when the
   * start completes.
   */
  #isStarting = false;
  /** Whether the last stop timed out while something was still running. */
  #hadToKill = false;
  #ended: ProcessExit | undefined;
  /** Set if the supervisor killed the service, with the reason. */
  #cause: { readonly result: Result; readonly how: string } | undefined;
  /** The service's last STATUS= text. */
  #status: string | undefined;
  #stopping: Promise<void> | undefined;
  /** The cleanup after an exit, which the next start waits for. */
  #cleanup: Promise<void> = Promise.resolve();

  constructor(options: RunningServiceOptions) {
    const { clock, note, onChange, processes, service } = options;
    this.#options = options;
    this.state = new ServiceState(clock, note, onChange);
    this.#processes = new ServiceProcesses(processes, service, clock);
    const isWanted = (): boolean => this.#wanted;
    const parts = { ...options, processes: this.#processes };
    this.#commands = new ServiceCommands({ ...parts, isWanted });
    this.#main = new MainProcess({
      ...parts,
      commands: this.#commands,
      listen: (path, onNotification) => processes.listen(path, onNotification),
      onExit: (exit) => {
        if (this.#isStarting) this.#ended = exit;
        else this.#onExit(exit);
      },
      onStatus: (text) => {
        this.#status = text === '' ? undefined : text;
        const { active, sub } = this.state;
        if (active === 'active' || active === 'activating') {
          this.state.set(active, sub, { reason: this.#status });
        }
      },
      onWatchdogTimeout: () => this.#endFor('watchdog', service.watchdogSignal),
    });
  }

  /** The host PID of the main process, or of the actual program if the main process is a wrapper. */
  get pid(): number | undefined {
    return this.#processes.program?.pid ?? this.#processes.main;
  }

  /** The same process's PID inside the node, which commands see as $MAINPID. */
  get pidInside(): number | undefined {
    return this.#processes.program?.inside ?? this.#processes.main;
  }

  /**
   * Runs ExecStartPre, ExecStart and ExecStartPost. Resolves once the service has become active, or
   * has failed to.
   */
  async start(): Promise<JobResult> {
    this.#wanted = true;
    const { name, service, clock, startLimit, note, journal } = this.#options;
    if (!startLimit.take(clock.now(), service)) {
      // Include the last exit, because the cause of the repeated starts is the useful part.
      const why = this.#lastEnd === undefined ? '' : `${this.#lastEnd}; `;
      const reason = `${why}started too often (start limit hit)`;
      this.state.set('failed', 'failed', { result: 'start-limit-hit', reason });
      return 'failed';
    }
    const first = service.execStartPre.length > 0 ? 'start-pre' : 'start';
    this.state.set('activating', first, { reason: note });
    await this.#cleanup;
    if (!this.#isWanted()) return 'canceled';
    if (service.type === 'oneshot') journal.info(`Starting ${name}...`);
    const watch = { isLate: false };
    this.#isStarting = true;
    this.#processes.setMain(undefined);
    this.#starting = new AbortController();
    this.#ended = undefined;
    this.#cause = undefined;
    this.#status = undefined;
    const deadline = clock.setTimer(service.timeoutStartMs, () => {
      watch.isLate = true;
      this.#starting.abort();
      // The start waits for its command, which KillMode= may spare, so follow up with SIGKILL.
      void this.#processes.end().then(() => this.#processes.signalAll('SIGKILL'));
    });
    try {
      if (!(await this.#runCommands())) return 'done';
    } catch (error) {
      if (!this.#isWanted()) return 'canceled';
      const late = ['not ready in time', this.#status].filter((part) => part !== undefined);
      const how = watch.isLate ? late.join(': ') : errorMessage(error);
      const result = watch.isLate ? 'timeout' : resultFrom(error);
      if (watch.isLate || !(error instanceof CommandFailed)) {
        journal.warn(`${name}: Failed with result '${result}'.`, { reason: how });
      }
      // An invalid or unsupported unit would fail in the same way on every restart.
      const isHopeless = error instanceof UnitError && error.code !== 'E_UNIT_START';
      this.#end(result, how, { isHopeless });
      return watch.isLate ? 'timeout' : 'failed';
    } finally {
      deadline.cancel();
      this.#isStarting = false;
    }
    if (!this.#isWanted()) return 'canceled';
    return this.#finishStart();
  }

  /** Returns false if ExecCondition= prevents the start. */
  async #runCommands(): Promise<boolean> {
    const { service, builder } = this.#options;
    const commands = this.#commands;
    const invocation = commands.begin(this.#starting.signal);
    builder.makeFolders();
    await this.#main.listen(invocation);
    const refusal = await this.#askCondition();
    if (refusal !== undefined) {
      this.#end('exec-condition', refusal);
      return false;
    }
    await commands.runAll(service.execStartPre);
    this.#nowIn('start');
    const [line] = service.execStart;
    if (service.type === 'oneshot') await commands.runAll(service.execStart, true);
    else if (line !== undefined) await this.#main.start(line, this.#starting.signal);
    if (service.execStartPost.length > 0) this.#nowIn('start-post');
    await commands.runAll(service.execStartPost);
    return true;
  }

  /**
   * Returns a reason if a condition command exits with 1 to 254. Any other unsuccessful exit is a
   * failure and throws.
   */
  async #askCondition(): Promise<string | undefined> {
    try {
      await this.#commands.runAll(this.#options.service.execCondition);
      return undefined;
    } catch (error) {
      const { code, problem } = error instanceof CommandFailed ? error.exit : { code: null };
      if (code === null || problem !== undefined || code > 254) throw error;
      return `${errorMessage(error)}, so ExecCondition= is not met`;
    }
  }

  /** Sets the sub-state of the start, unless a stop has been requested. */
  #nowIn(sub: string): void {
    if (this.#wanted) this.state.set('activating', sub);
  }

  /** A simple service counts as started once its process runs, however quickly it exits. */
  #finishStart(): JobResult {
    const { name, service, note, journal, clock } = this.#options;
    const ended = this.#ended;
    const reason = this.#status ?? note;
    journal.info(`${service.type === 'oneshot' ? 'Finished' : 'Started'} ${name}.`);
    if (ended !== undefined && !(service.remainAfterExit && isCleanExit(ended, service))) {
      this.#onExit(ended);
      return isCleanExit(ended, service) ? 'done' : 'failed';
    }
    if (service.type === 'oneshot' && !service.remainAfterExit) {
      this.#end('success', note, { hasStarted: true });
      return 'done';
    }
    const hasEnded = service.type === 'oneshot' || ended !== undefined;
    this.state.set('active', hasEnded ? 'exited' : 'running', { reason });
    if (!hasEnded && service.runtimeMsMax !== Infinity) {
      this.#lifetime = clock.setTimer(service.runtimeMsMax, () =>
        this.#endFor('timeout', service.killSignal),
      );
    }
    return 'done';
  }

  /** Kills the main process, and records `result` regardless of how the process then exits. */
  #endFor(result: Result, signal: NodeJS.Signals): void {
    const { service, clock, journal, name } = this.#options;
    if (!this.#wanted || this.#processes.main === undefined || this.#cause !== undefined) return;
    const limit = result === 'watchdog' ? service.watchdogMs : service.runtimeMsMax;
    const what = result === 'watchdog' ? 'sent no watchdog ping for' : 'ran for';
    this.#cause = { result, how: `${what} ${limit} ms and was killed` };
    journal.warn(
      `${name}: ${result === 'watchdog' ? 'Watchdog timeout' : 'Service reached runtime time limit'}.`,
    );
    this.#processes.signalMain(signal);
    this.#lifetime?.cancel();
    this.#lifetime = clock.setTimer(service.timeoutStopMs, () => {
      this.#processes.signalMain('SIGKILL');
    });
  }

  /**
   * Runs ExecStop, sends KillSignal according to KillMode and SIGKILL after TimeoutStopSec, then
   * runs ExecStopPost.
   */
  stop(): Promise<void> {
    this.#stopping ??= this.#stop().finally(() => {
      this.#stopping = undefined;
    });
    return this.#stopping;
  }

  /** True while a stop is in progress. A new start waits for it to finish. */
  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  async #stop(): Promise<void> {
    const { active } = this.state;
    const wasActive = active === 'active' || active === 'reloading';
    const hasBegun = wasActive || this.#isStarting;
    this.#giveUp();
    const { service, journal, name, builder } = this.#options;
    if (wasActive) {
      if (service.execStop.length > 0) this.state.set('deactivating', 'stop');
      await this.#runStop('success');
    }
    await this.#cleanup;
    await this.#endProcesses(true);
    if (hasBegun) await this.#stopPost('success');
    if (wasActive) journal.info(`Stopped ${name}.`);
    this.#main.close();
    if (this.state.active !== 'inactive' && this.state.active !== 'failed') {
      builder.removeFolders(false);
    }
    if (this.#hadToKill) {
      journal.warn(`${name}: Failed with result 'timeout'.`);
      const reason = 'it did not stop within TimeoutStopSec= and was killed';
      this.state.set('failed', 'failed', { result: 'timeout', reason });
    } else this.state.set('inactive', 'dead', { reason: undefined });
  }

  /** Cancels the start in progress and any scheduled restart. */
  #giveUp(): void {
    this.#wanted = false;
    this.#hadToKill = false;
    this.#restart?.cancel();
    this.#lifetime?.cancel();
    this.#starting.abort();
  }

  /** Runs ExecReload. Fails if the unit has none or is not active. */
  async reload(): Promise<JobResult> {
    const { execReload, timeoutStartMs } = this.#options.service;
    const { active, sub } = this.state;
    if (active !== 'active' || execReload.length === 0) return 'failed';
    this.state.set('reloading', 'reload');
    const isDone = await this.#commands.runWithin(timeoutStartMs, execReload);
    // The service may have exited or been stopped during the reload.
    if (this.state.sub === 'reload') this.state.set(active, sub);
    return isDone ? 'done' : 'failed';
  }

  readonly #onLate = (): void => {
    this.#hadToKill = true;
  };

  async #runStop(result: Result): Promise<void> {
    const { execStop, timeoutStopMs } = this.#options.service;
    const told = endVariables(result, this.#processes.mainExit);
    await this.#commands.runWithin(timeoutStopMs, execStop, told, this.#onLate);
  }

  /** Sends SIGKILL to all remaining processes immediately. The service is not restarted. */
  async kill(): Promise<void> {
    this.#giveUp();
    this.#commands.end();
    await this.#processes.kill();
    this.#main.close();
    this.state.set('inactive', 'dead', { reason: undefined });
  }

  resetFailed(): void {
    if (this.state.active !== 'failed') return;
    this.state.set('inactive', 'dead', { result: 'success', reason: undefined });
  }

  /** Restarts and the watchdog are suspended while the node is paused. */
  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    this.#processes.signalAll(signal);
    this.#restart?.cancel();
    if (signal === 'SIGSTOP') this.#main.pause();
    else this.#main.goOn();
    if (signal === 'SIGCONT' && this.state.sub === 'auto-restart') this.#restartLater();
  }

  #restartLater(): void {
    const { clock, service } = this.#options;
    this.#restart = clock.setTimer(service.restartMs, () => {
      void this.start();
    });
  }

  #onExit(exit: ProcessExit): void {
    if (!this.#isWanted()) return;
    const { service, logger, journal, name } = this.#options;
    const { result, how } = this.#cause ?? { result: undefined, how: describeExit(exit) };
    logger.info('service exited', { unit: name, how });
    const clean = result === undefined && isCleanExit(exit, service);
    if (clean && service.remainAfterExit) {
      this.state.set('active', 'exited');
      return;
    }
    if (clean) journal.info(`${name}: Deactivated successfully.`);
    else this.#commands.tellExit(exit);
    this.#end(result ?? (clean ? 'success' : resultOf(exit)), how, { hasStarted: true });
  }

  /**
   * Handles an end that was not requested. Terminates the remaining processes, and schedules a
   * restart if the policy calls for one.
   */
  #end(
    result: Result,
    how: string | undefined,
    { hasStarted = false, isHopeless = false } = {},
  ): void {
    const { service, builder } = this.#options;
    const again = !isHopeless && mayRestart(service, result, this.#processes.mainExit);
    this.#lastEnd = how;
    this.#lifetime?.cancel();
    // A service that had started and exited cleanly runs its stop commands too.
    const stopped = hasStarted && result === 'success' ? this.#runStop(result) : Promise.resolve();
    this.#cleanup = stopped
      .then(() => this.#endProcesses())
      .then(() => this.#stopPost(result))
      .then(() => {
        this.#main.close();
        builder.removeFolders(again);
      })
      .catch(() => undefined);
    if (again) {
      const reason = `${how ?? 'it exited'}; restarts in ${service.restartMs} ms`;
      this.state.set('activating', 'auto-restart', { result, reason });
      this.#restartLater();
    } else if (result === 'success' || result === 'exec-condition') {
      const isDone = service.type === 'oneshot' && result === 'success';
      this.state.set('inactive', 'dead', { result, reason: how, isDone });
    } else {
      this.state.set('failed', 'failed', { result, reason: how });
    }
  }

  async #stopPost(result: Result): Promise<void> {
    const { execStopPost, timeoutStopMs } = this.#options.service;
    const told = endVariables(result, this.#processes.mainExit);
    await this.#commands.runWithin(timeoutStopMs, execStopPost, told, this.#onLate);
    await this.#endProcesses();
  }

  /** With `isStop`, also goes through the sub-states of a requested stop. */
  async #endProcesses(isStop = false): Promise<void> {
    if (isStop && this.state.active !== 'inactive' && this.state.active !== 'failed') {
      this.state.set('deactivating', 'stop-sigterm');
    }
    const isGone = await this.#processes.end((isLate) => {
      this.#hadToKill ||= isLate;
      if (isStop) this.state.set('deactivating', 'stop-sigkill');
    });
    if (!isGone)
      this.#options.logger.warn('some processes are still running', { unit: this.#options.name });
  }

  /** A method prevents TypeScript from narrowing the field, which a stop can change while a start is waiting. */
  #isWanted(): boolean {
    return this.#wanted;
  }
}
