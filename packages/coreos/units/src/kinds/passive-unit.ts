// A unit that runs no process of its own, but may watch for events while it is active.
import { errorMessage } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { JobResult, Trigger } from '../manager/unit-manager.js';
import type { InheritedSocket } from '../services/command-builder.js';
import { ServiceState } from '../services/service-state.js';
import type { OnServiceChange } from '../services/service-state.js';
import type { RunningUnit } from './running-unit.js';
import type { BindMount } from '../files/root-paths.js';

/**
 * When a unit last started and stopped, on the monotonic clock. Timer units are scheduled relative
 * to these times.
 */
export type UnitRunHistory = {
  readonly isUp: boolean;
  readonly startCount: number;
  /** Undefined if the unit has not started since boot. */
  readonly startedAt: number | undefined;
  /** Undefined if the unit has not stopped since boot. */
  readonly stoppedAt: number | undefined;
};

/** The interface through which a timer, path or socket unit observes and starts the unit that it triggers. */
export interface TriggeredUnit {
  readonly name: string;
  readonly runHistory: UnitRunHistory;
  /**
   * Starts the unit. Resolves with an error message if the unit cannot be started. Rejects only if no file descriptor
   * is free.
   */
  start(): Promise<string | undefined>;
  /** Calls `listener` whenever the unit's state may have changed. Returns a function that unsubscribes. */
  onChange(listener: () => void): () => void;
}

export type TriggerWatcherContext = {
  readonly name: string;
  readonly state: ServiceState;
  readonly triggered: TriggeredUnit;
  readonly root: string;
  readonly mounts?: readonly BindMount[] | undefined;
  readonly clock: Clock;
  /** The boot time on `clock`. */
  readonly bootedAt: number;
  readonly machineId: string;
  readonly address: string | undefined;
};

export type PassiveUnitConfig = {
  readonly triggeredUnitName?: string;
  readonly createWatcher: (context: TriggerWatcherContext) => TriggerWatcher;
};

/** The behavior of a passive unit while it is active. The watcher sets the unit's sub-states itself. */
export interface TriggerWatcher {
  /** Starts watching. If this rejects, the unit enters the failed state. */
  start(): Promise<void>;
  stop(): void;
  /** Suspends the watcher while the node is paused. Missed events take effect after `resume`. */
  pause(): void;
  resume(): void;
  /** When the timer elapses next and when it last did. Only timer units have this. */
  readonly elapseTimes?: Omit<Trigger, 'unit'>;
  readonly passedSockets?: readonly InheritedSocket[] | undefined;
}

type PassiveUnitOptions = {
  readonly name: string;
  readonly triggeredUnitName: string | undefined;
  readonly createWatcher: (state: ServiceState) => TriggerWatcher;
  readonly clock: Clock;
  /** The unit's log. */
  readonly journal: Logger;
  readonly onChange: OnServiceChange;
};

export class PassiveUnit implements RunningUnit {
  readonly state: ServiceState;
  readonly pid = undefined;
  readonly namespacePid = undefined;
  readonly #options: PassiveUnitOptions;
  readonly #watcher: TriggerWatcher;
  #starting: Promise<void> = Promise.resolve();
  #stopping: Promise<void> | undefined;

  constructor(options: PassiveUnitOptions) {
    this.#options = options;
    this.state = new ServiceState(options.clock, undefined, options.onChange);
    this.#watcher = options.createWatcher(this.state);
  }

  get isStopping(): boolean {
    return this.#stopping !== undefined;
  }

  get trigger(): Trigger | undefined {
    const { triggeredUnitName } = this.#options;
    if (triggeredUnitName === undefined) return undefined;
    return {
      unit: triggeredUnitName,
      ...(this.state.active === 'active' ? this.#watcher.elapseTimes : {}),
    };
  }

  get passedSockets(): readonly InheritedSocket[] | undefined {
    return this.#watcher.passedSockets;
  }

  async start(): Promise<JobResult> {
    const { name, journal } = this.#options;
    try {
      this.#starting = this.#watcher.start();
      await this.#starting;
    } catch (error) {
      const reason = errorMessage(error);
      journal.warn(`${name}: Failed with result 'resources'.`, { reason });
      this.state.set('failed', 'failed', { result: 'resources', reason });
      return 'failed';
    }
    if (this.isStopping) return 'canceled';
    journal.info(`Started ${name}.`);
    return 'done';
  }

  stop(): Promise<void> {
    this.#stopping ??= this.#stop().finally(() => {
      this.#stopping = undefined;
    });
    return this.#stopping;
  }

  async #stop(): Promise<void> {
    const { name, journal } = this.#options;
    // Wait for a pending start, so that anything it opens gets closed.
    await this.#starting.catch(() => undefined);
    const wasActive = this.state.active === 'active';
    this.#watcher.stop();
    if (wasActive) journal.info(`Stopped ${name}.`);
    this.state.set('inactive', 'dead', { reason: undefined });
  }

  kill(): Promise<void> {
    return this.stop();
  }

  /** Passive units have nothing to reload. */
  reload(): Promise<JobResult> {
    return Promise.resolve('failed');
  }

  resetFailed(): void {
    if (this.state.active !== 'failed') return;
    this.state.set('inactive', 'dead', { result: 'success', reason: undefined });
  }

  signal(signal: 'SIGSTOP' | 'SIGCONT'): void {
    if (this.state.active !== 'active') return;
    if (signal === 'SIGSTOP') this.#watcher.pause();
    else this.#watcher.resume();
  }
}
