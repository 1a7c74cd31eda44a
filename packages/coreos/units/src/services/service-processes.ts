// Tracks, signals and terminates all processes of one service, including those that have left its
// process groups. (systemd.kill(5))
import { isOutOfDescriptors } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Service } from '../options/service.js';
import type { ProcessInfo, NamespacedPid } from '../processes/process-table.js';
import type {
  ProcessExit,
  ProcessRequest,
  ProcessManager,
  StartedProcess,
} from '../processes/processes.js';

/** How long to wait for processes to exit after SIGKILL. Any that remain are considered unkillable. */
const killWaitMs = 2_000;
const pollMs = 20;
/**
 * How often to check whether an adopted main process is still alive. It is not our child, so there
 * is no exit event.
 */
const adoptedPollMs = 200;
/** How often to check whether a service with no known main process has exited. */
const allExitedPollMs = 1_000;

type MainHandle = {
  /** Undefined if the process could not be started. */
  readonly pid: number | undefined;
  readonly exited: Promise<ProcessExit>;
  /** Set only for an adopted process, that is, one that the supervisor did not spawn. */
  readonly ids?: NamespacedPid;
};

export class ServiceProcesses {
  readonly #processes: ProcessManager;
  readonly #service: Service;
  readonly #clock: Clock;
  /** The process groups that may still have members. Each maps to a promise that resolves when its leader exits. */
  readonly #groups = new Map<number, Promise<unknown>>();
  /**
   * The INVOCATION_ID of the last start. The service's processes inherit it, so they can be found
   * in the process table.
   */
  #invocationId = '';
  #main: MainHandle | undefined;
  #mainExit: ProcessExit | undefined;

  constructor(processes: ProcessManager, service: Service, clock: Clock) {
    this.#processes = processes;
    this.#service = service;
    this.#clock = clock;
  }

  /** The PID of the main process, while it is running. */
  get mainPid(): number | undefined {
    return this.#main?.pid;
  }

  /** The exit status of the main process, once it has exited. */
  get mainExit(): ProcessExit | undefined {
    return this.#mainExit;
  }

  /** The IDs of the service's actual program, if the main process is a wrapper or was adopted. */
  get program(): NamespacedPid | undefined {
    const { pid, ids } = this.#main ?? {};
    return ids ?? (pid === undefined ? undefined : this.#processes.programOf?.(pid));
  }

  start(request: ProcessRequest): StartedProcess {
    const started = this.#processes.start(request);
    if (started.pid !== undefined) this.#groups.set(started.pid, started.exited);
    this.#invocationId = request.environment['INVOCATION_ID'] ?? '';
    return started;
  }

  /** Sets the main process. `onExit` is called when it exits, unless it has been replaced by then. */
  setMain(
    main: MainHandle | undefined,
    onExit: (exit: ProcessExit) => void = () => undefined,
  ): void {
    this.#main = main;
    this.#mainExit = undefined;
    void main?.exited.then((exit) => {
      if (this.#main !== main) return;
      this.#main = undefined;
      this.#mainExit = exit;
      onExit(exit);
    });
  }

  /**
   * Tracks a process that the supervisor did not spawn, such as a forked daemon. Its exit is
   * detected by polling, so its exit status is unknown.
   */
  adopt(process: ProcessInfo): MainHandle {
    this.#groups.set(process.group, Promise.resolve());
    const exited = this.#pollUntil(
      () => !this.#processes.isProcessAlive(process.pid),
      adoptedPollMs,
    );
    return { pid: process.pid, ids: process, exited };
  }

  allExited(): Promise<ProcessExit> {
    const isDone = (): boolean => {
      // Scan the host's processes only when the known groups have exited.
      if (this.#liveGroups().length > 0) return false;
      const running = this.#tryList();
      this.#discoverGroups(running ?? []);
      return running !== undefined && this.#liveGroups().length === 0;
    };
    return this.#pollUntil(isDone, allExitedPollMs);
  }

  /** Lists the running processes of the last invocation. Empty if no file descriptor is free. */
  list(): readonly ProcessInfo[] {
    return this.#tryList() ?? [];
  }

  /** Whether no process of the last invocation is running. False if processes cannot be listed. */
  get isEmpty(): boolean {
    return this.#processes.processesOf !== undefined && this.#tryList()?.length === 0;
  }

  /**
   * Finds a process by its ID in the units' PID namespace. Looks among the service's own processes
   * first, and then in the whole namespace.
   */
  find(namespacePid: number): ProcessInfo | undefined {
    return (
      this.list().find((entry) => entry.inside === namespacePid) ??
      undefinedIfExhausted(() => this.#processes.find?.(namespacePid))
    );
  }

  /** Signals every process of the service, including those that have left its process groups. */
  signalAll(signal: NodeJS.Signals): void {
    this.#discoverGroups();
    this.#signalGroups(signal);
  }

  /** Kills one command, together with the processes that it started in its group. */
  killGroup(group: number): void {
    this.#processes.signalGroup(group, 'SIGKILL');
  }

  signalMain(signal: NodeJS.Signals): void {
    if (this.mainPid !== undefined) this.#processes.signalProcess(this.mainPid, signal);
  }

  /** Sends `signal` (SIGKILL by default) to all processes immediately. Resolves with false if any survive. */
  kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<boolean> {
    this.signalAll(signal);
    return this.#waitUntilGone(killWaitMs, signal, true);
  }

  /**
   * Terminates the service's processes according to KillMode=, and waits for them to exit. Returns
   * false if the final kill signal was sent to all processes and some survived. `onKill` is called
   * just before that signal is sent, and is told whether the stop timeout expired.
   */
  async terminate(onKill: (isTimedOut: boolean) => void = () => undefined): Promise<boolean> {
    const { killMode, killSignal, sendSigkill, sendSighup, timeoutStopMs } = this.#service;
    this.#discoverGroups();
    if (this.#liveGroups().length === 0 || killMode === 'none') return true;
    const signals = sendSighup ? [killSignal, 'SIGHUP' as const] : [killSignal];
    for (const signal of signals) {
      if (killMode === 'control-group') this.#signalGroups(signal);
      else this.signalMain(signal);
    }
    // A process stopped by SIGSTOP cannot act on SIGTERM until it is continued.
    this.#signalGroups('SIGCONT');
    let isTimedOut = true;
    if (killMode === 'mixed' || killMode === 'process') {
      const exited = this.#main?.exited ?? Promise.resolve();
      isTimedOut = !(await this.#settlesWithin(exited, timeoutStopMs));
      if (killMode === 'process') {
        if (!sendSigkill) return true;
        if (isTimedOut) onKill(isTimedOut);
        this.signalMain(this.#service.finalKillSignal);
        return true;
      }
    } else if (await this.#waitUntilGone(timeoutStopMs, killSignal)) {
      return true;
    }
    if (!sendSigkill) return true;
    onKill(isTimedOut);
    return this.kill(this.#service.finalKillSignal);
  }

  /**
   * Waits up to `limitMs` for all process groups to exit, and returns whether they did. Groups that
   * appear in the meantime are sent `signal`. With `isRepeated`, all groups get it on every poll.
   */
  async #waitUntilGone(
    limitMs: number,
    signal: NodeJS.Signals,
    isRepeated = false,
  ): Promise<boolean> {
    const deadline = this.#clock.now() + limitMs;
    await this.#settlesWithin(Promise.all(this.#groups.values()), limitMs);
    for (;;) {
      const newGroups = this.#discoverGroups();
      if (this.#liveGroups().length === 0) break;
      if (this.#clock.now() >= deadline) return false;
      for (const group of isRepeated ? this.#groups.keys() : newGroups) {
        this.#processes.signalGroup(group, signal);
      }
      await this.#clock.sleep(pollMs);
    }
    this.#main = undefined;
    return true;
  }

  /** Returns undefined if no file descriptor is free to read the process table. */
  #tryList(): readonly ProcessInfo[] | undefined {
    if (this.#invocationId === '') return [];
    return undefinedIfExhausted(() => this.#processes.processesOf?.(this.#invocationId) ?? []);
  }

  #signalGroups(signal: NodeJS.Signals): void {
    for (const group of this.#groups.keys()) this.#processes.signalGroup(group, signal);
  }

  #liveGroups(): readonly number[] {
    // A main process that we spawned reports its own exit, so its group counts as alive until then.
    // Other groups are polled.
    const child = this.#main?.ids === undefined ? this.mainPid : undefined;
    for (const group of [...this.#groups.keys()]) {
      if (group !== child && !this.#processes.isGroupAlive(group)) this.#groups.delete(group);
    }
    return [...this.#groups.keys()];
  }

  /** Finds processes that have created their own group, and returns the new groups. */
  #discoverGroups(running = this.list()): readonly number[] {
    const knownGroups = new Set<number | undefined>(
      [...this.#groups.keys()].flatMap((group) => [group, this.#processes.programOf?.(group)?.pid]),
    );
    const currentGroups = new Set(running.map(({ group }) => group));
    const newGroups = [...currentGroups].filter((group) => !knownGroups.has(group));
    for (const group of newGroups) this.#groups.set(group, Promise.resolve());
    return newGroups;
  }

  async #pollUntil(isDone: () => boolean, pollMs: number): Promise<ProcessExit> {
    while (!isDone()) await this.#clock.sleep(pollMs);
    return { code: null, signal: null };
  }

  /** Waits for `promise`, and returns false if `limitMs` expires first. */
  async #settlesWithin(promise: Promise<unknown>, limitMs: number): Promise<boolean> {
    const controller = new AbortController();
    const timeout = this.#clock.sleep(limitMs, { signal: controller.signal }).then(
      () => false,
      () => false,
    );
    const isInTime = await Promise.race([promise.then(() => true), timeout]);
    controller.abort();
    return isInTime;
  }
}

function undefinedIfExhausted<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (isOutOfDescriptors(error)) return undefined;
    throw error;
  }
}
