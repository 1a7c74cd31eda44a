// Decides when a wait for the daemon is reported, and when it fails. A call may take any time, as
// long as the daemon still reacts to probes.
import { ClusterError, WaitInterruptedError, tryOrUndefined } from '@corral/kit';
import type { Hint, Stall, Wait } from '@corral/kit';
import type { ClusterState } from '../../model/state/cluster-state.js';
import { daemonLiveness, findDaemonPid } from './liveness.js';

/**
 * How long a daemon may ignore a probe before a wait fails. Even on an overloaded machine, a daemon's event
 * loop runs far more often than this.
 */
const defaultSilenceMsMax = 120_000;
/**
 * A shorter `silenceMsMax` for commands that visit all clusters, so that one unresponsive daemon does not
 * hold them up.
 */
export const briefSilenceMsMax = 10_000;
const slowAfterMs = 10_000;

export type DaemonWaitOptions = {
  /**
   * What the daemon is expected to do, such as "to exit". It is shown to the user if the daemon responds but
   * is slow. Omit it if the command shows its own progress.
   */
  readonly goal?: string | undefined;
  readonly isInterruptible?: boolean;
  /** How long the daemon may ignore a probe before the wait fails with `UnresponsiveDaemonError`. */
  readonly silenceMsMax?: number;
  /** Replaces the advice for an unresponsive daemon. */
  readonly advice?: string;
};

export class UnresponsiveDaemonError extends ClusterError {}

export function createDaemonWait(
  state: ClusterState,
  options: DaemonWaitOptions,
  liveness = daemonLiveness(state.dir),
): Wait {
  const { goal, isInterruptible = false, silenceMsMax = defaultSilenceMsMax, advice } = options;
  let silence: Omit<Stall, 'failsWhen'> | undefined;
  return {
    isInterruptible,
    findStall(elapsedMs, isInterrupted = false) {
      liveness.refresh();
      if (liveness.isUnresponsive) {
        silence ??= describeUnresponsiveDaemon(state, advice);
        const { silentMs } = liveness;
        return { ...silence, silentMs, failsWhen: silentMs >= silenceMsMax ? 'now' : 'ending' };
      }
      if ((goal === undefined && !isInterrupted) || elapsedMs < slowAfterMs) return undefined;
      return {
        subject: `the cluster daemon of "${state.name}" ${goal ?? 'to finish its work'}`,
        failsWhen: 'overdue',
      };
    },
  };
}

/** Ignores the failure of an optional call, unless the call was interrupted or the daemon does not respond. */
export function rethrowAbandonedWait(error: unknown): false {
  if (error instanceof UnresponsiveDaemonError || error instanceof WaitInterruptedError)
    throw error;
  return false;
}

function describeUnresponsiveDaemon(
  { name, dir }: ClusterState,
  advice?: string,
): Omit<Stall, 'failsWhen'> {
  const pid = tryOrUndefined(() => findDaemonPid(dir));
  const daemon = `the cluster daemon of "${name}"${pid === undefined ? '' : ` (process ${pid})`}`;
  const subject = `${daemon}, which does not respond`;
  const message = `${daemon} does not respond: it is suspended, stuck or overloaded, and may still carry out a request that it has received`;
  if (pid === undefined)
    return { subject, error: new UnresponsiveDaemonError('E_TIMEOUT', message) };
  const resume = `run kill -CONT ${pid} if it is suspended` as const;
  const hint: Hint = `${resume}; to remove the cluster with its data: corral down ${name}`;
  const error = new UnresponsiveDaemonError('E_TIMEOUT', message, {
    details: { pid },
    remedies: [
      resume,
      `run kill -KILL ${pid} and then corral start ${name}, which keeps the data`,
      `corral down ${name}  # removes the cluster with its data`,
    ],
  });
  return { subject, advice: advice ?? hint, error };
}
