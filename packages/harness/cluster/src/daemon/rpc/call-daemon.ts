// The client side of the daemon's RPC calls, with typed parameters and results.
import type { ClusterState } from '../../model/state/cluster-state.js';
import type { CallName, DaemonCalls } from './calls.js';
import { sendControlCall } from './control-socket.js';

export type DaemonCallOptions<C extends CallName> = {
  readonly onEvent?: ((event: DaemonCalls[C]['event']) => void) | undefined;
  /** Aborting tells the daemon that the caller has gone away. */
  readonly signal?: AbortSignal | undefined;
};

/** Rethrows the daemon's errors. Throws ClusterError E_KEEPER_GONE if no daemon is running. */
export async function callDaemon<C extends CallName>(
  state: ClusterState,
  call: C,
  params: DaemonCalls[C]['words'],
  { onEvent, signal }: DaemonCallOptions<C> = {},
): Promise<DaemonCalls[C]['answer']> {
  const result = await sendControlCall(state, call, params, {
    onEvent: (event) => onEvent?.(event as DaemonCalls[C]['event']),
    signal,
  });
  // The daemon sends an undefined result as JSON `null`, so convert it back.
  return (result ?? undefined) as DaemonCalls[C]['answer'];
}
