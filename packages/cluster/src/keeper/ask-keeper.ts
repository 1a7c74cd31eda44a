// The client side of the daemon's RPC calls, with typed parameters and results.
import type { ClusterState } from '../model/home/state.js';
import type { CallName, Calls } from './calls.js';
import { callKeeper } from './control.js';

export type AskOptions<C extends CallName> = {
  readonly onEvent?: ((event: Calls[C]['event']) => void) | undefined;
  /** Aborting tells the daemon that the caller has gone away. */
  readonly signal?: AbortSignal | undefined;
};

/** Rethrows the daemon's errors. Throws ClusterError E_KEEPER_GONE if no daemon is running. */
export async function askKeeper<C extends CallName>(
  state: ClusterState,
  call: C,
  params: Calls[C]['words'],
  { onEvent, signal }: AskOptions<C> = {},
): Promise<Calls[C]['answer']> {
  const result = await callKeeper(state, call, params, {
    onEvent: (event) => onEvent?.(event as Calls[C]['event']),
    signal,
  });
  // JSON has no `undefined`, so convert `null` back.
  return (result ?? undefined) as Calls[C]['answer'];
}
