// The client for a cluster's daemon. It sends calls, follows the progress of a boot, and waits for
// the daemon to exit.
import {
  ClusterError,
  hasErrorCode,
  identifyProcess,
  isRunning,
  poll,
  processWaits,
  signalProcesses,
  systemClock,
} from '@corral/kit';
import type { Wait } from '@corral/kit';
import type { Progress } from '../model/planner/up-options.js';
import { shutdownTimeoutMs } from '../model/runtime/stop-node.js';
import type { ClusterProvider } from '../model/runtime/provider.js';
import { ClusterState } from '../model/state/cluster-state.js';
import { callDaemon } from '../daemon/rpc/call-daemon.js';
import type { DaemonCallOptions } from '../daemon/rpc/call-daemon.js';
import type { CallName, DaemonCalls } from '../daemon/rpc/calls.js';
import { isDaemonListening, foreignListenerError } from '../daemon/rpc/control-socket.js';
import {
  UnresponsiveDaemonError,
  createDaemonWait,
  rethrowAbandonedWait,
} from '../daemon/rpc/daemon-wait.js';
import type { DaemonWaitOptions } from '../daemon/rpc/daemon-wait.js';
import { daemonLiveness, findDaemonPid } from '../daemon/rpc/liveness.js';
import { joinedEvent } from '../daemon/rpc/shared-boot.js';
import type { JoinedEvent } from '../daemon/rpc/shared-boot.js';
import { startDaemon } from '../daemon/start-daemon.js';
import { createProviderFromState } from '../nodes/choose-runtime.js';
import { findLeftovers, killLeftovers } from '../nodes/process/leftovers.js';

/**
 * How long an unresponsive daemon gets before `shutDownAndRemove` kills it. The time can be short, because a
 * cluster that is being removed has no data to save.
 */
const killAfterMs = 10_000;
const stallAfterMs = 3_000;

export class DaemonClient {
  readonly #state: ClusterState;
  readonly #provider: () => ClusterProvider;

  constructor(state: ClusterState, provider = () => createProviderFromState(state)) {
    this.#state = state;
    this.#provider = provider;
  }

  call<C extends CallName>(
    call: C,
    params: DaemonCalls[C]['words'],
    options?: DaemonCallOptions<C>,
  ): Promise<DaemonCalls[C]['answer']> {
    return callDaemon(this.#state, call, params, options);
  }

  /** Like `call`, but returns undefined if the cluster is not running, or if it stops during the call. */
  async callIfRunning<C extends CallName>(
    call: C,
    params: DaemonCalls[C]['words'],
    options?: DaemonCallOptions<C>,
  ): Promise<DaemonCalls[C]['answer'] | undefined> {
    if (!(await this.isRunningOrAdopt())) return undefined;
    try {
      return await this.call(call, params, options);
    } catch (error) {
      if (!hasErrorCode(error, 'E_KEEPER_GONE') || !this.#state.exists) throw error;
      await this.waitForExit();
      return (await this.isRunningOrAdopt()) ? this.call(call, params, options) : undefined;
    }
  }

  isListening(): Promise<boolean> {
    return isDaemonListening(this.#state);
  }

  async isClusterRunning(): Promise<boolean> {
    return (await this.isListening()) || this.#provider().hasRunningNodes(this.#state);
  }

  /**
   * Returns whether a daemon is running. If the nodes are running without one, first starts a
   * daemon that adopts them.
   */
  async isRunningOrAdopt(): Promise<boolean> {
    if (await this.isListening()) return true;
    if (!(await this.#provider().hasRunningNodes(this.#state))) return false;
    await startDaemon(this.#state, 'adopt');
    return true;
  }

  /**
   * Tells the daemon to remove the cluster, and waits for the daemon to exit. A daemon that does not respond
   * is killed, and the caller must then remove the containers and the directory.
   */
  async shutDownAndRemove(): Promise<void> {
    if (!(await this.isListening())) return;
    const { isTemporary } = this.#state;
    const wait = {
      isInterruptible: false,
      silenceMsMax: killAfterMs,
      advice: `it will be killed after ${killAfterMs / 1000} s`,
    };
    try {
      await this.call('shutdown', { remove: true, orderly: false }, { wait }).catch(
        (error: unknown) => {
          if (!hasErrorCode(error, 'E_KEEPER_GONE')) throw error;
        },
      );
      await this.waitForExit(wait);
    } catch (error) {
      // Kill an unresponsive daemon, unless the user pressed Ctrl-C to prevent the announced kill. Ignore
      // Ctrl-C for a temporary cluster, because its removal is part of the command's cleanup.
      const isCanceled = processWaits.isInterrupted && !isTemporary;
      if (isCanceled || !(await this.#killIfUnresponsive())) throw error;
    }
  }

  /**
   * Kills the daemon and its process nodes if an earlier wait found the daemon unresponsive. Otherwise does
   * nothing and returns false.
   */
  async #killIfUnresponsive(): Promise<boolean> {
    const { dir } = this.#state;
    if (!daemonLiveness(dir).isUnresponsive) return false;
    const pid = findDaemonPid(dir);
    if (pid === undefined && (await this.isListening())) throw foreignListenerError(this.#state);
    const daemons = pid === undefined ? [] : [identifyProcess(pid)];
    signalProcesses(daemons, 'SIGKILL');
    // Also kill the nodes and wait for them, because they could write to the directory during its removal.
    await waitForTeardown('the killed cluster daemon and its processes to exit', () => {
      if (daemons.some(isRunning)) return false;
      const leftovers = findLeftovers(dir);
      killLeftovers(leftovers);
      return leftovers.length === 0;
    });
    return true;
  }

  waitForExit(options?: DaemonWaitOptions): Promise<void> {
    return this.waitUntil('to exit', async () => !(await this.isListening()), options);
  }

  /**
   * Polls until `isDone` returns true, and fails if the daemon stops responding. `goal` says in messages what
   * the daemon is expected to do, such as "to exit".
   */
  waitUntil(
    goal: string,
    isDone: () => boolean | Promise<boolean>,
    options?: DaemonWaitOptions,
  ): Promise<void> {
    const wait = createDaemonWait(this.#state, { goal, ...options });
    return waitForTeardown(`the cluster daemon ${goal}`, isDone, wait);
  }

  /**
   * Tells the daemon to boot the cluster, and resolves when the cluster is up. If `signal` aborts a boot that
   * this call started, rejects after the boot has been rolled back. With `keep`, the rollback keeps the files
   * on disk.
   */
  async boot(
    onProgress: (progress: Progress) => void,
    signal: AbortSignal | undefined,
    keep: boolean,
  ): Promise<void> {
    const boot = { wasStartedByUs: true };
    const onEvent = (event: Progress | JoinedEvent): void => {
      if (event.kind === joinedEvent.kind) boot.wasStartedByUs = false;
      else onProgress(event);
    };
    try {
      if (signal?.aborted === true) {
        await this.call(
          'shutdown',
          { remove: !keep, orderly: false },
          { wait: { isInterruptible: false } },
        );
        signal.throwIfAborted();
      }
      await this.call('boot', { keep }, { onEvent, signal });
    } catch (error) {
      // If this call started the boot, aborting makes the daemon roll it back and exit. Wait for that.
      const isAbandoned = signal?.aborted === true || error instanceof UnresponsiveDaemonError;
      if (isAbandoned && boot.wasStartedByUs) {
        await this.#waitForRollback(keep);
        // Replace the error, because its remedies refer to a daemon and a cluster that are gone by now.
        if (error instanceof UnresponsiveDaemonError)
          throw new ClusterError(
            'E_TIMEOUT',
            'the boot was rolled back, because the cluster daemon stopped responding',
          );
      }
      throw error;
    }
  }

  async #waitForRollback(keep: boolean): Promise<void> {
    try {
      await this.waitForExit();
    } catch (error) {
      if (keep || !(await this.#killIfUnresponsive())) throw error;
      await this.#provider().sweep(this.#state, { remove: true });
      this.#state.remove();
    }
  }
}

/**
 * Whether the daemon is currently shutting the cluster down on its own. Also true if the daemon
 * exits before it responds.
 */
export async function isShuttingDown(
  state: ClusterState,
  wait: DaemonWaitOptions = {},
): Promise<boolean> {
  try {
    return await callDaemon(state, 'undoing', {}, { wait });
  } catch (error) {
    if (hasErrorCode(error, 'E_KEEPER_GONE')) return true;
    throw error;
  }
}

/** Resolves when the daemon has reacted to a call, or if none is running. Throws `UnresponsiveDaemonError`. */
export async function waitForDaemonResponse(
  home: string,
  name: string,
  wait?: DaemonWaitOptions,
): Promise<void> {
  await isShuttingDown(new ClusterState(home, name), wait).catch(rethrowAbandonedWait);
}

/**
 * If the daemon is shutting the cluster down, as it does after an interrupted command, waits for
 * the daemon to exit.
 */
export async function waitForPendingShutdown(home: string, name: string): Promise<void> {
  const state = new ClusterState(home, name);
  if (!(await isDaemonListening(state))) return;
  if (await isShuttingDown(state))
    await new DaemonClient(state).waitForExit({ isInterruptible: true });
}

/**
 * If a cluster of the same name was deleted from disk, its daemon may still be running. Waits until
 * that daemon notices and exits. Throws ClusterError E_FAILED if a process keeps listening on the
 * control socket.
 */
export async function waitForPreviousDaemon(state: ClusterState): Promise<void> {
  const isGone = async (): Promise<true | undefined> =>
    (await isDaemonListening(state)) ? undefined : true;
  const pollOptions = { timeoutMs: 5_000, intervalMs: 20 };
  await poll(isGone, {
    clock: systemClock,
    what: 'the previous cluster daemon to exit',
    ...pollOptions,
  }).catch(() => {
    throw foreignListenerError(state);
  });
}

/** Creates a `Wait` that reports a stall after a fixed time, whether or not the daemon responds. */
export function createWait(subject: string, failsWhen: 'overdue' | 'ending'): Wait {
  return {
    isInterruptible: true,
    findStall: (elapsedMs) => (elapsedMs < stallAfterMs ? undefined : { subject, failsWhen }),
  };
}

/**
 * Polls until `isDone` returns true. The timeout is long, because a graceful shutdown waits for the stop
 * timeouts of all units.
 */
export async function waitForTeardown(
  description: string,
  isDone: () => boolean | Promise<boolean>,
  wait: Wait = { ...createWait(description, 'overdue'), isInterruptible: false },
): Promise<void> {
  await processWaits.track(wait, (signal) =>
    poll(async () => ((await isDone()) ? true : undefined), {
      clock: systemClock,
      what: description,
      timeoutMs: shutdownTimeoutMs,
      intervalMs: 5,
      intervalMaxMs: 20,
      signal,
    }),
  );
}
