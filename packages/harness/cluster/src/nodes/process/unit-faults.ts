// Kills and pauses single units of a process node.
import { ClusterError, errorMessage, poll, readProcStat, tryUnlessExhausted } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Supervisor } from '@corral/units';
import type { UnitFaultControl, UnitTarget } from '../../model/runtime/unit-faults.js';

type Options = {
  readonly clock: Clock;
  readonly getSupervisor: () => Supervisor | undefined;
  readonly isNodePaused: () => boolean;
};

const signalTimeoutMs = 10_000;
const exitedStates = 'ZX';
/**
 * The process states that count as stopped. They include uninterruptible sleep (D), because such a process
 * stops before it runs its own code again.
 */
const stoppedStates = `TtD${exitedStates}`;

export class ProcessUnitFaults implements UnitFaultControl {
  readonly #options: Options;
  /** The main process of each paused unit. */
  readonly #mainPids = new Map<string, number | undefined>();

  constructor(options: Options) {
    this.#options = options;
  }

  get paused(): readonly string[] {
    return [...this.#mainPids.keys()].filter((unit) => this.#isPaused(unit));
  }

  listTargets(): Promise<readonly UnitTarget[]> {
    const targets = (this.#options.getSupervisor()?.units() ?? [])
      .filter(({ name, pid }) => pid !== undefined || this.#listPids(name).length > 0)
      .map(({ name }) => ({
        name,
        containers: [],
        unknownContainers: [],
        kill: () => this.#signal(name, 'SIGKILL', exitedStates),
        pause: () => {
          this.#mainPids.set(name, this.#listPids(name)[0]);
          return this.#signal(name, 'SIGSTOP', stoppedStates);
        },
      }));
    return Promise.resolve(targets);
  }

  hasEnded(unit: string): Promise<boolean> {
    return Promise.resolve(!this.#isPaused(unit));
  }

  resume(unit: string): Promise<void> {
    if (this.#mainPids.delete(unit) && !this.#options.isNodePaused())
      this.#find(unit)?.signal('SIGCONT');
    return Promise.resolve();
  }

  #isPaused(unit: string): boolean {
    const pid = this.#mainPids.get(unit);
    return (
      pid !== undefined && !isInState(pid, exitedStates) && this.#find(unit)?.isStopping === false
    );
  }

  async #signal(unit: string, signal: NodeJS.Signals, states: string): Promise<void> {
    const pids = this.#listPids(unit);
    if (pids.length === 0) throw new ClusterError('E_FAILED', `${unit} has just exited`);
    this.#find(unit)?.processes?.signalAll(signal);
    await poll(() => pids.every((pid) => isInState(pid, states)) || undefined, {
      clock: this.#options.clock,
      what: `the effect of ${signal} on ${unit}`,
      timeoutMs: signalTimeoutMs,
    }).catch((cause: unknown) => {
      throw new ClusterError('E_FAILED', errorMessage(cause), { cause });
    });
  }

  /** Returns the PIDs of a unit's processes, with the main process first. */
  #listPids(unit: string): readonly number[] {
    const running = this.#find(unit);
    const pids = running?.processes?.list().map(({ pid }) => pid) ?? [];
    return running?.pid === undefined ? pids : [running.pid, ...pids];
  }

  #find(unit: string): ReturnType<Supervisor['findStarted']> {
    return this.#options.getSupervisor()?.findStarted(unit);
  }
}

function isInState(pid: number, states: string): boolean {
  return states.includes(tryUnlessExhausted(() => readProcStat(pid))?.state ?? 'X');
}
