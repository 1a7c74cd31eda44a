// The processes of one service: its groups, what left them, the main one; signals to them, and their end.
// (systemd.kill(5))
import type { Clock } from '@corral/kit';
import type { Service } from '../options/service.js';
import type { ListedProcess, ProgramIds } from '../processes/process-table.js';
import type {
  ProcessExit,
  ProcessRequest,
  Processes,
  StartedProcess,
} from '../processes/processes.js';

/** After SIGKILL a group is gone at once; what is left then cannot be ended. */
const killedMsMax = 2_000;
const pollMs = 20;
/** How often it is asked whether a process still runs that is nobody's child here, or any of several. */
const adoptedPollMs = 200;
const othersPollMs = 1_000;

type Main = {
  /** Undefined for one that could not be started. */
  readonly pid: number | undefined;
  readonly exited: Promise<ProcessExit>;
  /** Of one that was not started here. */
  readonly ids?: ProgramIds;
};

export class ServiceProcesses {
  readonly #processes: Processes;
  readonly #service: Service;
  readonly #clock: Clock;
  /** Groups that may have members, each with the end of the process that began it. */
  readonly #groups = new Map<number, Promise<unknown>>();
  /** Marks what the last start has started, where that can be seen. */
  #invocation = '';
  #main: Main | undefined;
  #mainExit: ProcessExit | undefined;

  constructor(processes: Processes, service: Service, clock: Clock) {
    this.#processes = processes;
    this.#service = service;
    this.#clock = clock;
  }

  /** The main process, while it runs. */
  get main(): number | undefined {
    return this.#main?.pid;
  }

  /** How the main process ended, once it has. */
  get mainExit(): ProcessExit | undefined {
    return this.#mainExit;
  }

  /** What runs for the main process, where it waits for another program. */
  get program(): ProgramIds | undefined {
    const { pid, ids } = this.#main ?? {};
    return ids ?? (pid === undefined ? undefined : this.#processes.programOf?.(pid));
  }

  start(request: ProcessRequest): StartedProcess {
    const started = this.#processes.start(request);
    if (started.pid !== undefined) this.#groups.set(started.pid, started.exited);
    this.#invocation = request.environment['INVOCATION_ID'] ?? '';
    return started;
  }

  /** From now on this is the main process; `onExit` is called unless another one is by then. */
  setMain(main: Main | undefined, onExit: (exit: ProcessExit) => void = () => undefined): void {
    this.#main = main;
    this.#mainExit = undefined;
    void main?.exited.then((exit) => {
      if (this.#main !== main) return;
      this.#main = undefined;
      this.#mainExit = exit;
      onExit(exit);
    });
  }

  /** A process that was not started here, with its end, of which nobody tells how it was. */
  adopt(process: ListedProcess): Main {
    this.#groups.set(process.group, Promise.resolve());
    const exited = this.#until(() => !this.#processes.isProcessAlive(process.pid), adoptedPollMs);
    return { pid: process.pid, ids: process, exited };
  }

  /** Resolves when nothing is left of the service. */
  allEnded(): Promise<ProcessExit> {
    const isOver = (): boolean => {
      this.#gather();
      return this.#living().length === 0;
    };
    return this.#until(isOver, othersPollMs);
  }

  /** All that the last start has started and that still runs. */
  list(): readonly ListedProcess[] {
    if (this.#invocation === '') return [];
    return this.#processes.processesOf?.(this.#invocation) ?? [];
  }

  /** Nothing runs of what the last start has started. False where that cannot be seen. */
  get isEmpty(): boolean {
    return this.#processes.processesOf?.(this.#invocation).length === 0;
  }

  /** By its number where the programs of units run; undefined for what is none of the service's. */
  find(inside: number): ListedProcess | undefined {
    return this.list().find((one) => one.inside === inside) ?? this.#processes.find?.(inside);
  }

  /** Also what has left the groups of the service. */
  signalAll(signal: NodeJS.Signals): void {
    this.#gather();
    this.#signalGroups(signal);
  }

  /** Ends one command, with what it started in its group. */
  killGroup(group: number): void {
    this.#processes.signalGroup(group, 'SIGKILL');
  }

  signalMain(signal: NodeJS.Signals): void {
    if (this.main !== undefined) this.#processes.signalProcess(this.main, signal);
  }

  /** SIGKILL to all, at once. False where something is left. */
  kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<boolean> {
    this.signalAll(signal);
    return this.#gone(killedMsMax, signal, true);
  }

  /**
   * Ends the groups as KillMode says, and does not return before they are gone; calls back when it sends
   * SIGKILL, which is `isTimedOut` when their time is over. False where something is left.
   */
  async end(onKill: (isLate: boolean) => void = () => undefined): Promise<boolean> {
    const { killMode, killSignal, sendSigkill, sendSighup, timeoutStopMs } = this.#service;
    this.#gather();
    if (this.#living().length === 0 || killMode === 'none') return true;
    const signals = sendSighup ? [killSignal, 'SIGHUP' as const] : [killSignal];
    for (const signal of signals) {
      if (killMode === 'control-group') this.#signalGroups(signal);
      else this.signalMain(signal);
    }
    // A process that was stopped (SIGSTOP) cannot die of SIGTERM.
    this.#signalGroups('SIGCONT');
    let isLate = true;
    if (killMode === 'mixed' || killMode === 'process') {
      const exited = this.#main?.exited ?? Promise.resolve();
      isLate = !(await this.#within(exited, timeoutStopMs));
      if (killMode === 'process') {
        if (!sendSigkill) return true;
        if (isLate) onKill(isLate);
        this.signalMain(this.#service.finalKillSignal);
        return true;
      }
    } else if (await this.#gone(timeoutStopMs, killSignal)) {
      return true;
    }
    if (!sendSigkill) return true;
    onKill(isLate);
    return this.kill(this.#service.finalKillSignal);
  }

  /** `signal` goes to what comes from them in the meantime, and again to all where `isRepeated`. */
  async #gone(limitMs: number, signal: NodeJS.Signals, isRepeated = false): Promise<boolean> {
    const end = this.#clock.now() + limitMs;
    await this.#within(Promise.all(this.#groups.values()), limitMs);
    for (;;) {
      const late = this.#gather();
      if (this.#living().length === 0) break;
      if (this.#clock.now() >= end) return false;
      for (const group of isRepeated ? this.#groups.keys() : late) {
        this.#processes.signalGroup(group, signal);
      }
      await this.#clock.sleep(pollMs);
    }
    this.#main = undefined;
    return true;
  }

  #signalGroups(signal: NodeJS.Signals): void {
    for (const group of this.#groups.keys()) this.#processes.signalGroup(group, signal);
  }

  #living(): readonly number[] {
    // The end of a child is told; that of another one has to be seen.
    const child = this.#main?.ids === undefined ? this.main : undefined;
    for (const group of [...this.#groups.keys()]) {
      if (group !== child && !this.#processes.isGroupAlive(group)) this.#groups.delete(group);
    }
    return [...this.#groups.keys()];
  }

  /** Finds what has made a group of its own, and gives the groups that are new. */
  #gather(): readonly number[] {
    const known = new Set<number | undefined>(
      [...this.#groups.keys()].flatMap((group) => [group, this.#processes.programOf?.(group)?.pid]),
    );
    const found = new Set(this.list().map(({ group }) => group));
    const late = [...found].filter((group) => !known.has(group));
    for (const group of late) this.#groups.set(group, Promise.resolve());
    return late;
  }

  async #until(isOver: () => boolean, pollMs: number): Promise<ProcessExit> {
    while (!isOver()) await this.#clock.sleep(pollMs);
    return { code: null, signal: null };
  }

  /** False when the time is over before. */
  async #within(what: Promise<unknown>, limitMs: number): Promise<boolean> {
    const enough = new AbortController();
    const late = this.#clock.sleep(limitMs, { signal: enough.signal }).then(
      () => false,
      () => false,
    );
    const isInTime = await Promise.race([what.then(() => true), late]);
    enough.abort();
    return isInTime;
  }
}
