// Distinguishes a daemon that does not respond at all from a daemon that is working on a long call. A second
// connection probes the daemon, which handles the probe as soon as its event loop runs.
import { connect } from 'node:net';
import { daemonLock, readProcessArgs, systemClock, systemErrorCode } from '@corral/kit';
import type { Clock } from '@corral/kit';

const tickMs = 250;
const probeIntervalMs = 1_000;
const unresponsiveAfterMs = 3_000;

/**
 * One `Liveness` for each state directory. All waits for a daemon share it, because a suspended daemon can
 * queue only a few connections.
 */
const livenessByDir = new Map<string, Liveness>();

export class Liveness {
  readonly #clock: Clock;
  readonly #probe: () => Promise<void>;
  #silentMs = 0;
  #nextProbeAt = 0;

  constructor(clock: Clock, probe: () => Promise<void>) {
    this.#clock = clock;
    this.#probe = probe;
  }

  /**
   * How long the current probe has had no response. The time is counted in timer ticks, to omit any period in
   * which this process did not run.
   */
  get silentMs(): number {
    return this.#silentMs;
  }

  get isUnresponsive(): boolean {
    return this.silentMs >= unresponsiveAfterMs;
  }

  /** Sends a probe, unless one is pending or has just ended. */
  refresh(): void {
    if (this.#clock.now() < this.#nextProbeAt) return;
    this.#nextProbeAt = Infinity;
    const timer = this.#clock.every(tickMs, () => (this.#silentMs += tickMs), { background: true });
    const onProbeEnd = (): void => {
      timer.cancel();
      this.#silentMs = 0;
      this.#nextProbeAt = this.#clock.now() + probeIntervalMs;
    };
    this.#probe().then(onProbeEnd, onProbeEnd);
  }
}

/** Returns the shared `Liveness` for the daemon of the cluster whose state directory is `dir`. */
export function daemonLiveness(dir: string): Liveness {
  return livenessByDir.getOrInsertComputed(
    dir,
    () => new Liveness(systemClock, () => probeDaemon(dir)),
  );
}

/**
 * Sends the daemon a line without the secret, to which the daemons of all releases react by closing the
 * connection. Resolves when the daemon reacts or is gone. The probe does not keep this process alive.
 */
export async function probeDaemon(dir: string, signal?: AbortSignal): Promise<void> {
  const lock = daemonLock(dir);
  for (;;) {
    const errorCode = await new Promise<string | undefined>((resolve) => {
      const socket = connect({ path: lock.socketPath, ...(signal && { signal }) });
      socket.on('error', (error) => resolve(systemErrorCode(error)));
      socket.on('close', () => resolve(undefined));
      socket.unref().resume().write('{}\n');
    });
    signal?.throwIfAborted();
    // Retry while the daemon is alive but accepts no connections. A full socket backlog gives EAGAIN on
    // Linux. On macOS it gives ECONNREFUSED, so check whether the lock still has a holder.
    const isRefused = errorCode === 'ECONNREFUSED' || errorCode === 'ENOENT';
    const isUnreachable = isRefused && lock.findUnreachableHolder() !== undefined;
    if (errorCode !== 'EAGAIN' && !isUnreachable) return;
    await new Promise<void>((resolve) => {
      systemClock.setTimer(tickMs, resolve, { background: true });
    });
  }
}

/**
 * Returns the PID of the process that holds the cluster's lock, if that process is verified to be the
 * cluster's daemon.
 */
export function findDaemonPid(dir: string): number | undefined {
  const lock = daemonLock(dir);
  // Read the PID from the lock on systems where the lock is a directory. On Linux, take the PID of the
  // process that listens on the socket.
  let pid = lock.findUnreachableHolder();
  const listener = lock.verifyListener((candidate) => {
    pid = candidate;
    return readProcessArgs(candidate)?.[2] === dir;
  });
  return listener === undefined ? undefined : pid;
}
