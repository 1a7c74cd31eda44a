// Tells a daemon that does not respond at all from one that works on a long call. A second
// connection probes the daemon, which handles the probe as soon as its event loop runs.
import { connect } from 'node:net';
import { daemonLock, readProcessArgs, systemClock, systemErrorCode } from '@corral/kit';
import type { Clock } from '@corral/kit';

const tickMs = 250;
const probeIntervalMs = 1_000;
const unresponsiveAfterMs = 3_000;

/** Shared by all waits for a daemon, because a suspended daemon can queue only a few connections. */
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

  /** The age of the pending probe. It is counted in ticks, to omit any time in which this process did not run. */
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

/** `dir` is the cluster's state directory. */
export function daemonLiveness(dir: string): Liveness {
  const liveness = livenessByDir.get(dir) ?? new Liveness(systemClock, () => probeDaemon(dir));
  livenessByDir.set(dir, liveness);
  return liveness;
}

/**
 * Resolves when the daemon reacts or is gone, and does not keep this process alive. The daemons of
 * all releases close a connection on which they receive a line without the secret.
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
    // A full backlog gives EAGAIN on Linux, and ECONNREFUSED on macOS.
    const isRefused = errorCode === 'ECONNREFUSED' || errorCode === 'ENOENT';
    const isUnreachable = isRefused && lock.findUnreachableHolder() !== undefined;
    if (errorCode !== 'EAGAIN' && !isUnreachable) return;
    await new Promise<void>((resolve) => {
      systemClock.setTimer(tickMs, resolve, { background: true });
    });
  }
}

/** Returns undefined unless the process that holds the cluster's lock is verified to be its daemon. */
export function findDaemonPid(dir: string): number | undefined {
  const lock = daemonLock(dir);
  // Only a lock directory names its holder. On Linux, the holder is the socket's listener.
  let pid = lock.findUnreachableHolder();
  const listener = lock.verifyListener((candidate) => {
    pid = candidate;
    return readProcessArgs(candidate)?.[2] === dir;
  });
  return listener === undefined ? undefined : pid;
}
