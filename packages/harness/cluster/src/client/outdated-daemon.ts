// Stops an outdated daemon, so that a new one can take its place. A daemon is outdated if it is of an older
// release, or if its Node binary or its installation has been removed.
import { join } from 'node:path';
import { daemonLock, mayBeListening, tryOrUndefined } from '@corral/kit';
import { callDaemon } from '../daemon/rpc/call-daemon.js';
import { findRemovedDaemonPath } from '../daemon/rpc/daemon-paths.js';
import { rethrowAbandonedWait } from '../daemon/rpc/daemon-wait.js';
import { findDaemonPid } from '../daemon/rpc/liveness.js';
import { isOutdatedSecret } from '../daemon/rpc/revision.js';
import { capabilitiesOf } from '../model/runtime/capabilities.js';
import type { ClusterState } from '../model/state/cluster-state.js';
import { createProcessLock } from '../model/state/process-lock.js';
import { DaemonClient, createWait, isShuttingDown, waitForTeardown } from './daemon-client.js';

type ReplacementSteps = {
  /** Runs before anything is changed, and may throw to keep the outdated daemon. */
  readonly prepare: () => void;
  readonly startSuccessor: () => Promise<void>;
};

/**
 * Replaces the cluster's daemon if it is outdated, and otherwise does nothing. If there are concurrent
 * callers, one replaces the daemon, and the others wait until the cluster is back.
 */
export async function replaceOutdatedDaemon(
  state: ClusterState,
  { prepare, startSuccessor }: ReplacementSteps,
): Promise<void> {
  // Keep the daemon of a temporary cluster. The command that created the cluster uses that daemon until both end.
  if (state.isTemporary) return;
  await waitForOutdatedDaemon(state);
  await withReplacementLock(state, async () => {
    const pid = await findOutdatedDaemon(state);
    if (pid === undefined) return;
    prepare();
    // Heal all faults first. Containers outlive the daemon, and its successor would not know which ones a
    // fault has killed or paused. A node that cannot be healed must not prevent the replacement.
    if (capabilitiesOf(state.readPlan()).outlivesDaemon)
      await callDaemon(state, 'heal', {}).catch(rethrowAbandonedWait);
    // Use SIGTERM, on which the daemon of every release stops process nodes gracefully and leaves containers
    // running.
    process.kill(pid, 'SIGTERM');
    await new DaemonClient(state).waitForExit();
    await startSuccessor();
  });
}

/**
 * Waits until an outdated daemon responds, if there is one. Call this before taking the replacement lock for
 * work that needs the daemon. A command that waited for a suspended daemon while holding the lock would block
 * `corral down`.
 */
export async function waitForOutdatedDaemon(state: ClusterState): Promise<void> {
  if (hasOutdatedDaemon(state)) await isShuttingDown(state).catch(rethrowAbandonedWait);
}

/**
 * Runs `work`, but never during a replacement of the daemon, when the cluster appears to be stopped. The lock
 * is released even if this process is killed.
 */
export async function withReplacementLock(
  state: ClusterState,
  work: () => Promise<void>,
): Promise<void> {
  const lock = daemonLock(join(state.dir, 'replacement'));
  // Skip locking only if the daemon is current and nobody holds the lock. A current daemon alone does not
  // prove that a replacement is over, because the new daemon starts before the cluster is back.
  if (!hasOutdatedDaemon(state) && !(await mayBeListening(lock.socketPath))) return work();
  return holdReplacementLock(state, work);
}

/** Like `withReplacementLock`, but also takes the lock if the daemon needs no replacement. */
export async function holdReplacementLock(
  state: ClusterState,
  work: () => Promise<void>,
): Promise<void> {
  const lock = createProcessLock(join(state.dir, 'replacement'));
  const subject = 'another command to replace the cluster daemon or its nodes';
  await waitForTeardown(subject, lock.tryAcquire, createWait(subject, 'ending'));
  try {
    await work();
  } finally {
    await lock.release();
  }
}

/** Whether the most recently started daemon is outdated. That daemon may have exited since. */
export function hasOutdatedDaemon(state: ClusterState): boolean {
  const isOlderRelease = tryOrUndefined(() => isOutdatedSecret(state.secret())) ?? false;
  return isOlderRelease || findRemovedDaemonPath(state) !== undefined;
}

/** Returns the PID of the cluster's daemon if the daemon is outdated and is not already shutting down. */
async function findOutdatedDaemon(state: ClusterState): Promise<number | undefined> {
  if (!hasOutdatedDaemon(state)) return undefined;
  // Check again after this call, because a starting daemon listens before it writes its secret and its paths.
  // A daemon that responds with an error is still replaced. A suspended daemon is not replaced, because it
  // would act on SIGTERM only later, when no command is left to start its successor.
  const isExiting = await isShuttingDown(state).catch(rethrowAbandonedWait);
  if (isExiting || !hasOutdatedDaemon(state)) return undefined;
  return findDaemonPid(state.dir);
}
