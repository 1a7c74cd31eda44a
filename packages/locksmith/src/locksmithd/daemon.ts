// The life of locksmithd: it waits until an update needs a reboot, takes the machine's turn, and reboots it.
import { errorMessage, goDuration } from '@corral/kit';
import type { CoordinatorState } from './coordinator.js';
import { Turn } from './turn.js';
import type { TurnOptions } from './turn.js';
import { needsReboot } from './updates.js';
import type { Updates } from './updates.js';

/** The machine that locksmithd reboots. */
export interface Machine {
  /** Tells those who are logged in; false when nobody is. */
  warnLogins(message: string): Promise<boolean>;
  /** Rejects when the reboot cannot begin. */
  reboot(): Promise<void>;
}

export type DaemonOptions = TurnOptions & {
  readonly updates: Updates;
  readonly machine: Machine;
  readonly onState: (state: CoordinatorState) => void;
};

const loginsMs = 5 * 60_000;
const retryMs = 5 * 60_000;
/** After that a reboot is none. */
const rebootMs = 7 * 24 * 3_600_000;

/**
 * Resolves when the machine was told to reboot and did not, and rejects when the signal aborts. Unless the machine
 * reboots, it has given its lock back by then.
 */
export async function runDaemon(options: DaemonOptions, signal: AbortSignal): Promise<void> {
  const { updates, machine, clock, logger, onState } = options;
  const turn = new Turn(options);
  let isRebooting = false;
  try {
    for (;;) {
      onState('running');
      // The lock from before the reboot, before anything else: others wait for it.
      await turn.release(signal);
      await updates.until(needsReboot, signal);
      onState('reboot-planned');
      if (!(await prepare(options, turn, signal))) {
        logger.info('A reboot is no longer needed.');
        continue;
      }
      isRebooting = true;
      onState('rebooting');
      const problem = await machine.reboot().then(() => undefined, errorMessage);
      // A machine that goes down also ends the command that told it to.
      if (problem === undefined || signal.aborted) {
        logger.info('Reboot sent. Going to sleep.');
        await clock.sleep(rebootMs, { signal });
        return;
      }
      isRebooting = false;
      logger.error(`Failed to reboot: ${problem}. Retrying in ${goDuration(retryMs)}.`);
      await turn.release(signal);
      await clock.sleep(retryMs, { signal });
    }
  } finally {
    if (!isRebooting) await turn.leave();
  }
}

/** False when the update was taken back meanwhile. */
async function prepare(
  { updates, machine, clock, logger }: DaemonOptions,
  turn: Turn,
  signal: AbortSignal,
): Promise<boolean> {
  const over = new AbortController();
  const takenBack = new AbortController();
  const either = AbortSignal.any([signal, takenBack.signal]);
  void updates
    .until((operation) => !needsReboot(operation), AbortSignal.any([signal, over.signal]))
    .then(
      () => takenBack.abort(),
      () => undefined,
    );
  try {
    // The window may close while those who are logged in have their time.
    do {
      await turn.take(either);
      if (await machine.warnLogins(`System reboot in ${loginsMs / 60_000} minutes!`)) {
        logger.info(`Logins detected, delaying reboot for ${loginsMs / 60_000} minutes.`);
        await clock.sleep(loginsMs, { signal: either });
      }
    } while (!turn.isInWindow());
    either.throwIfAborted();
    return true;
  } catch (error) {
    if (signal.aborted || !takenBack.signal.aborted) throw error;
    return false;
  } finally {
    over.abort();
  }
}
