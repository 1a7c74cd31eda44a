// The main loop of locksmithd. It waits until an update needs a reboot, acquires a reboot slot, and
// reboots the machine.
import { errorMessage, formatGoDuration } from '@corral/kit';
import type { CoordinatorState } from './coordinator.js';
import { RebootSlot } from './reboot-slot.js';
import type { RebootSlotOptions } from './reboot-slot.js';
import { needsReboot } from './update-source.js';
import type { UpdateSource } from './update-source.js';

export interface Machine {
  /** Warns the logged-in users. Resolves to false if there are none. */
  warnLoggedInUsers(message: string): Promise<boolean>;
  /** Starts a reboot. Rejects if that fails. */
  reboot(): Promise<void>;
}

type DaemonOptions = RebootSlotOptions & {
  readonly updates: UpdateSource;
  readonly machine: Machine;
  readonly onStateChange: (state: CoordinatorState) => void;
};

const loginGraceMs = 5 * 60_000;
const shutdownGraceMs = 5_000;
const retryMs = 5 * 60_000;
/** If the machine is still up after this long, the reboot has failed. */
const rebootTimeoutMs = 7 * 24 * 3_600_000;

/**
 * Runs the main loop. Resolves only if a reboot was started but never happened, and rejects when
 * the signal aborts. Releases the lock on exit, unless a reboot was started.
 */
export async function runDaemon(options: DaemonOptions, signal: AbortSignal): Promise<void> {
  const { updates, machine, clock, logger, onStateChange } = options;
  const slot = new RebootSlot(options);
  let isRebooting = false;
  try {
    for (;;) {
      onStateChange('running');
      // Release any lock still held from before the last reboot, because other machines may be
      // waiting for it.
      await slot.release(signal);
      await updates.waitFor(needsReboot, signal);
      onStateChange('reboot-planned');
      if (!(await waitUntilReadyToReboot(options, slot, signal))) {
        logger.info('A reboot is no longer needed.');
        continue;
      }
      isRebooting = true;
      onStateChange('rebooting');
      const problem = await machine.reboot().then(() => undefined, errorMessage);
      // The shutdown may kill the reboot command itself, and this process can see that before its own
      // SIGTERM. So the command has only failed if no signal follows.
      if (problem !== undefined)
        await clock.sleep(shutdownGraceMs, { signal }).catch(() => undefined);
      if (problem === undefined || signal.aborted) {
        logger.info('Reboot sent. Going to sleep.');
        await clock.sleep(rebootTimeoutMs, { signal });
        return;
      }
      isRebooting = false;
      logger.error(`Failed to reboot: ${problem}. Retrying in ${formatGoDuration(retryMs)}.`);
      await slot.release(signal);
      await clock.sleep(retryMs, { signal });
    }
  } finally {
    if (!isRebooting) await slot.releaseOnExit();
  }
}

/** Waits for a reboot slot and warns logged-in users. Returns false if the update was canceled in the meantime. */
async function waitUntilReadyToReboot(
  { updates, machine, clock, logger }: DaemonOptions,
  slot: RebootSlot,
  signal: AbortSignal,
): Promise<boolean> {
  const finished = new AbortController();
  const updateCanceled = new AbortController();
  const abortSignal = AbortSignal.any([signal, updateCanceled.signal]);
  void updates
    .waitFor((operation) => !needsReboot(operation), AbortSignal.any([signal, finished.signal]))
    .then(
      () => updateCanceled.abort(),
      () => undefined,
    );
  try {
    // Repeat if the reboot window closed during the grace period for logged-in users.
    do {
      await slot.acquire(abortSignal);
      if (await machine.warnLoggedInUsers(`System reboot in ${loginGraceMs / 60_000} minutes!`)) {
        logger.info(`Logins detected, delaying reboot for ${loginGraceMs / 60_000} minutes.`);
        await clock.sleep(loginGraceMs, { signal: abortSignal });
      }
    } while (!slot.isInWindow());
    abortSignal.throwIfAborted();
    return true;
  } catch (error) {
    if (signal.aborted || !updateCanceled.signal.aborted) throw error;
    return false;
  } finally {
    finished.abort();
  }
}
