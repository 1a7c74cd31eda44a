// Runs locksmithd's main loop in this process, with a lock in a real cluster but a fake clock and
// machine.
import { seededPrng, systemClock } from '@corral/kit';
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import { RebootLock, parseWindow } from '@corral/locksmith';
import type { RebootLockOptions, UpdateStatus } from '@corral/locksmith';
import { onTestFinished } from 'vitest';
import { runDaemon } from '../../src/locksmithd/daemon.js';
import type { UpdateSource } from '../../src/locksmithd/update-source.js';

type Operation = UpdateStatus['operation'];

export class FakeUpdates implements UpdateSource {
  #operation: Operation = 'UPDATE_STATUS_IDLE';
  readonly #changes = new EventTarget();

  currentOperation(): Operation {
    return this.#operation;
  }

  setOperation(operation: Operation): void {
    this.#operation = operation;
    this.#changes.dispatchEvent(new Event('change'));
  }

  requireReboot(): void {
    this.setOperation('UPDATE_STATUS_UPDATED_NEED_REBOOT');
  }

  async waitFor(predicate: (operation: Operation) => boolean, signal: AbortSignal): Promise<void> {
    while (!predicate(this.#operation)) {
      await new Promise((resolve, reject) => {
        this.#changes.addEventListener('change', resolve, { once: true });
        signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
        if (signal.aborted) reject(signal.reason as Error);
      });
    }
  }
}

export type TestDaemon = {
  readonly updates: FakeUpdates;
  readonly clock: ManualClock;
  readonly states: readonly string[];
  readonly messages: () => readonly string[];
  readonly reboots: () => number;
  /** Simulates SIGTERM, and resolves when the daemon has stopped. */
  readonly stop: () => Promise<void>;
};

export function startDaemon(
  etcd: RebootLockOptions['etcd'],
  options: {
    readonly id?: string;
    readonly clock?: ManualClock;
    readonly window?: readonly [start: string, length: string];
    readonly isLocking?: boolean;
    readonly hasLogins?: boolean;
    readonly reboot?: () => Promise<void>;
  } = {},
): TestDaemon {
  const { id: machineId = 'self', clock = new ManualClock(), isLocking = true } = options;
  const logger = new RecordingLog();
  const updates = new FakeUpdates();
  const states: string[] = [];
  const stopController = new AbortController();
  let reboots = 0;
  const lock = isLocking
    ? new RebootLock({ etcd, clock: systemClock, prng: seededPrng(1) })
    : undefined;
  const machine = {
    warnLoggedInUsers: () => Promise.resolve(options.hasLogins === true),
    reboot: () => {
      reboots += 1;
      return options.reboot?.() ?? Promise.resolve();
    },
  };
  const window = parseWindow(...(options.window ?? ['', '']));
  const onState = (state: string): void => void states.push(state);
  const daemonPromise = runDaemon(
    { window, lock, machineId, clock, logger, updates, machine, onStateChange: onState },
    stopController.signal,
  ).catch((error: unknown) => {
    if (!stopController.signal.aborted) throw error;
  });
  const stop = (): Promise<void> => {
    stopController.abort(new Error('SIGTERM'));
    return daemonPromise;
  };
  onTestFinished(stop);
  return {
    updates,
    clock,
    states,
    stop,
    messages: () => logger.lines.map(({ message }) => message),
    reboots: () => reboots,
  };
}
