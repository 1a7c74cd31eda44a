// Stops the daemon of an older release, so that a daemon of this release can take its place.
import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { daemonLock, systemErrorCode, tryOrUndefined } from '@corral/kit';
import { mayBeListening } from '@corral/kit/internal';
import { callDaemon } from '../daemon/rpc/call-daemon.js';
import { rethrowAbandonedWait } from '../daemon/rpc/daemon-wait.js';
import { findDaemonPid } from '../daemon/rpc/liveness.js';
import { isOutdatedSecret } from '../daemon/rpc/revision.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import { DaemonClient, createWait, isShuttingDown, waitForTeardown } from './daemon-client.js';

type ReplacementSteps = {
  /** Runs before anything is changed, and may throw to keep the outdated daemon. */
  readonly prepare: () => void;
  readonly startSuccessor: () => Promise<void>;
};

/**
 * Does nothing unless an outdated daemon is running. One of several concurrent callers replaces it,
 * and the others wait until the cluster is back.
 */
export async function replaceOutdatedDaemon(
  state: ClusterState,
  { prepare, startSuccessor }: ReplacementSteps,
): Promise<void> {
  // A temporary cluster ends with the command that created it, which still uses the daemon.
  if (state.isTemporary) return;
  await waitForOutdatedDaemon(state);
  await withReplacementLock(state, async () => {
    const pid = await findOutdatedDaemon(state);
    if (pid === undefined) return;
    prepare();
    // Containers outlive the daemon, and its successor would not know which ones a fault has killed
    // or paused. A node that cannot be healed must not prevent the replacement.
    if (state.readPlan().runtime === 'docker')
      await callDaemon(state, 'heal', {}).catch(rethrowAbandonedWait);
    // On SIGTERM, every release stops process nodes gracefully and leaves containers running.
    process.kill(pid, 'SIGTERM');
    await new DaemonClient(state).waitForExit();
    await startSuccessor();
  });
}

/**
 * Call this before taking the replacement lock for work that needs the daemon. A command that waited
 * for a suspended daemon while holding the lock would block `corral down`.
 */
export async function waitForOutdatedDaemon(state: ClusterState): Promise<void> {
  if (hasOutdatedSecret(state)) await isShuttingDown(state).catch(rethrowAbandonedWait);
}

/**
 * Keeps `work` from overlapping with a replacement, during which the cluster appears to be stopped.
 * The lock is released even if this process is killed.
 */
export async function withReplacementLock(
  state: ClusterState,
  work: () => Promise<void>,
): Promise<void> {
  const lock = daemonLock(join(state.dir, 'replacement'));
  // The successor writes its secret before the cluster is back, so check the lock too.
  if (!hasOutdatedSecret(state) && !(await mayBeListening(lock.socketPath))) return work();
  return holdReplacementLock(state, work);
}

/** Like `withReplacementLock`, but also takes the lock if the daemon needs no replacement. */
export async function holdReplacementLock(
  state: ClusterState,
  work: () => Promise<void>,
): Promise<void> {
  const lock = daemonLock(join(state.dir, 'replacement'));
  const server = createServer((socket) => socket.destroy());
  let held: { release(): void } | undefined;
  const tryAcquire = async (): Promise<boolean> => {
    try {
      held = lock.acquire();
      await once(server.listen({ path: lock.socketPath }), 'listening');
      return true;
    } catch (error) {
      if (systemErrorCode(error) === 'EADDRINUSE') return false;
      throw error;
    }
  };
  const subject = 'another command to replace the cluster daemon or its nodes';
  await waitForTeardown(subject, tryAcquire, createWait(subject, 'ending'));
  try {
    await work();
  } finally {
    await once(server.close(), 'close');
    held?.release();
  }
}

export function hasOutdatedSecret(state: ClusterState): boolean {
  return tryOrUndefined(() => isOutdatedSecret(state.secret())) ?? false;
}

/** Returns the daemon's PID. */
async function findOutdatedDaemon(state: ClusterState): Promise<number | undefined> {
  if (!hasOutdatedSecret(state)) return undefined;
  // Read the secret again after this call, because a starting daemon listens before it writes its
  // own. A daemon that fails the call is replaced too. A suspended one is not, because it would act
  // on SIGTERM only later, when no command is left to start its successor.
  const isLeaving = await isShuttingDown(state).catch(rethrowAbandonedWait);
  if (isLeaving || !hasOutdatedSecret(state)) return undefined;
  return findDaemonPid(state.dir);
}
