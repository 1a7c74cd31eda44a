// Sends a user's action to the cluster, and appends it to the history in `steps`.
import type { FaultRecord } from '@corral/check';
import { signal } from '@preact/signals';
import { callApi } from '../common/api.js';
import { browserClock } from '../common/clock.js';
import { toStepContext, steps } from './steps.js';
import { clusterState } from '../common/state.js';
import type { UserAction } from './user-action.js';
import { toApiRequest } from './user-action.js';

/** Null if the last action did not fail. */
export const actionError = signal<unknown>(null);

/** Resolves when the action has completed or failed. A failure is stored in `actionError`. */
export async function performAction(action: UserAction): Promise<void> {
  const before = clusterState.value?.status;
  if (before === undefined) return;
  actionError.value = null;
  const { path, body } = toApiRequest(action);
  try {
    const record = await callApi<FaultRecord | null>(path, { method: 'POST', body });
    const isFault = action.kind === 'fault' || action.kind === 'isolate';
    const fault = isFault ? (record?.id ?? null) : null;
    const step = {
      order: action,
      before: toStepContext(before),
      fault,
      at: browserClock.wallTime(),
    };
    steps.value = [...steps.value, step];
  } catch (error) {
    actionError.value = error;
  }
}
