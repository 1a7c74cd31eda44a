// Starts locksmithd from its settings. Messages and exit codes match locksmith 0.6.
import { dirname } from 'node:path';
import type { EtcdClient } from '@corral/etcd-client';
import { TlsFilesError, errorFields, startEtcdProbe, withoutPassword } from '@corral/kit';
import type { Logger, ProblemListener } from '@corral/kit';
import { connect, describeConnectionError } from '../connect.js';
import type { ConnectDependencies } from '../connect.js';
import { LocksmithError } from '../errors.js';
import { RebootLock } from '../reboot-lock.js';
import type { RebootLockOptions } from '../reboot-lock.js';
import { currentOrNextPeriod } from '../windows.js';
import type { RebootWindow } from '../windows.js';
import { Coordinator } from './coordinator.js';
import { runDaemon } from './daemon.js';
import type { Machine } from './daemon.js';
import { readSettings } from './settings.js';
import type { Settings } from './settings.js';
import { UpdateStatusWatcher, needsReboot } from './update-source.js';
import type { UpdateSource } from './update-source.js';

export type Io = ConnectDependencies &
  Pick<RebootLockOptions, 'prng'> & {
    readonly stdout: (text: string) => void;
    readonly logger: Logger;
    /** Aborts on SIGTERM or SIGINT. */
    readonly signal: AbortSignal;
    readonly machine: Machine;
    /** Returns this machine's ID, or undefined if it has none. */
    readonly machineId: () => string | undefined;
    /** Path of the machine's update status file. The coordinator's files go in the same directory. */
    readonly statusFile: string;
    /** Notified while the reboot lock cannot be read. Without it, the lock is only read when needed. */
    readonly onProblem?: ProblemListener;
  };

const etcdPollIntervalMs = 10_000;

/** Runs locksmithd and returns its exit code. Never rejects. */
export async function runLocksmithd(args: readonly string[], io: Io): Promise<number> {
  const { logger, signal } = io;
  try {
    const parsed = readSettings(args, io.environment);
    if (parsed.kind === 'exit') {
      io.stdout(parsed.stdout);
      io.stderr(parsed.stderr);
      return parsed.code;
    }
    if (parsed.settings.strategy === 'off') {
      logger.info('Reboot strategy is "off" - locksmithd is exiting.');
      return 0;
    }
    await startDaemon(parsed.settings, io);
    logger.error('Tried to reboot but did not!');
    return 1;
  } catch (error) {
    if (signal.aborted) {
      logger.info('Received interrupt/termination signal - locksmithd is exiting.');
      return 0;
    }
    const isTlsError = error instanceof TlsFilesError;
    const { error: message, ...fields } = errorFields(error);
    logger.error(`${isTlsError ? 'Failed to set up lock: ' : ''}${message}`, fields);
    return 1;
  }
}

async function startDaemon({ strategy, window, options }: Settings, io: Io): Promise<void> {
  const { clock, logger, signal, machine, statusFile } = io;
  logWindow(window, io);
  const coordinator = await Coordinator.acquire(dirname(statusFile), strategy, logger);
  let etcd: EtcdClient | undefined;
  let probe: ReturnType<typeof startEtcdProbe> | undefined;
  try {
    const updates = new UpdateStatusWatcher({ path: statusFile, clock, logger });
    // The "reboot" strategy does not use the lock, so it needs no etcd client.
    etcd = strategy === 'reboot' ? undefined : connect(options, io);
    const endpoints = etcd?.endpoints.map(withoutPassword);
    const group = options.get('group') ?? '';
    logger.info('locksmithd starting', { strategy, endpoints, group });
    const candidateLock = etcd && new RebootLock({ ...io, etcd, group });
    const useLock =
      strategy === 'etcd-lock' ||
      (candidateLock && (await waitForEtcd(candidateLock, updates, io)));
    const lock = useLock ? candidateLock : undefined;
    const machineId = io.machineId() ?? '';
    if (lock && machineId === '') throw new Error('Failed to set up lock: Cannot read machine-id');
    if (lock && io.onProblem) {
      probe = startEtcdProbe(
        clock,
        (abort) => lock.probe({ signal: abort }),
        io.onProblem,
        (error) => (error instanceof LocksmithError ? 'cannot use the reboot lock: ' : undefined),
      );
    }
    const onStateChange = coordinator.setState.bind(coordinator);
    await runDaemon(
      { window, lock, machineId, updates, machine, clock, logger, onStateChange },
      signal,
    );
  } finally {
    await probe?.close();
    etcd?.close();
    coordinator.close();
  }
}

/**
 * Decides whether the `best-effort` strategy uses the lock. Returns true once etcd responds, or
 * false if an update needs a reboot before that.
 */
async function waitForEtcd(lock: RebootLock, updates: UpdateSource, io: Io): Promise<boolean> {
  const { clock, logger, signal } = io;
  logger.warn('Strategy "best-effort" is deprecated. Set "etcd-lock" or "reboot"');
  for (;;) {
    const problem = await lock.status({ signal }).then(() => undefined, describeConnectionError);
    signal.throwIfAborted();
    if (problem === undefined) return true;
    if (needsReboot(updates.currentOperation())) {
      logger.warn(`Rebooting without the lock: ${problem}`);
      return false;
    }
    await clock.sleep(etcdPollIntervalMs, { signal });
  }
}

function logWindow(window: RebootWindow | undefined, { clock, logger }: Io): void {
  if (window === undefined) {
    logger.info('No configured reboot window');
    return;
  }
  const { begin: start, end } = currentOrNextPeriod(window, clock);
  const [from, to] = [start, end].map((time) => new Date(time).toString());
  logger.info(`Next window begins at ${from} and ends at ${to}`);
}
