// The client side of the daemon's RPC calls, with typed parameters and results.
import { processWaits } from '@corral/kit';
import type { ClusterState } from '../../model/state/cluster-state.js';
import type { CallName, DaemonCalls } from './calls.js';
import { sendControlCall } from './control-socket.js';
import { createDaemonWait } from './daemon-wait.js';
import type { DaemonWaitOptions } from './daemon-wait.js';

/**
 * The default wait options of each call. A call is interruptible only if it changes nothing, or if the daemon
 * completes it even after the caller has gone.
 */
const waitOptionsByCall: Partial<Record<CallName, DaemonWaitOptions>> = {
  status: { isInterruptible: true, goal: 'to report the status of the nodes' },
  faults: { isInterruptible: true, goal: 'to list the faults' },
  events: { isInterruptible: true, goal: 'to list the events' },
  undoing: { isInterruptible: true },
  act: { isInterruptible: true },
  removeNode: { isInterruptible: true },
  shutdown: { isInterruptible: true },
  checkFault: { isInterruptible: true, goal: 'to check the fault' },
  heal: { isInterruptible: true, goal: 'to heal faults' },
  inject: { goal: 'to inject the fault' },
  idle: { goal: 'to finish the change in progress' },
};

export type DaemonCallOptions<C extends CallName> = {
  readonly onEvent?: ((event: DaemonCalls[C]['event']) => void) | undefined;
  /** Aborting tells the daemon that the caller has gone away. */
  readonly signal?: AbortSignal | undefined;
  /** Overrides the call's default wait options in `waitOptionsByCall`. */
  readonly wait?: DaemonWaitOptions;
};

/**
 * Sends a call to the cluster's daemon and returns its result. Rethrows the daemon's errors. Throws
 * ClusterError E_KEEPER_GONE if no daemon is running, and `UnresponsiveDaemonError` if it has stopped
 * responding.
 */
export async function callDaemon<C extends CallName>(
  state: ClusterState,
  call: C,
  params: DaemonCalls[C]['words'],
  { onEvent, signal, wait }: DaemonCallOptions<C> = {},
): Promise<DaemonCalls[C]['answer']> {
  const waitOptions = { ...waitOptionsByCall[call], ...wait };
  const result = await processWaits.track(createDaemonWait(state, waitOptions), (waitSignal) =>
    sendControlCall(state, call, params, {
      onEvent: (event) => onEvent?.(event as DaemonCalls[C]['event']),
      signal: signal === undefined ? waitSignal : AbortSignal.any([signal, waitSignal]),
    }),
  );
  // The daemon sends an undefined result as JSON `null`, so convert it back.
  return (result ?? undefined) as DaemonCalls[C]['answer'];
}
