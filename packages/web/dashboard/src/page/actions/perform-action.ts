// Sends a user's action to the cluster, and appends it to the history in `steps`.
import type { FaultRecord } from '@corral/check';
import { signal } from '@preact/signals';
import { callApi } from '../common/api.js';
import { startStep } from './steps.js';
import type { UserAction } from './user-action.js';
import { toApiRequest } from './user-action.js';

/** Null if the last action did not fail. */
export const actionError = signal<unknown>(null);

/** Resolves when the action has completed or failed. A failure is stored in `actionError`. */
export async function performAction(action: UserAction): Promise<void> {
  actionError.value = null;
  const { path, body } = toApiRequest(action);
  const finishStep = startStep(action);
  try {
    const record = await callApi<FaultRecord | null>(path, { method: 'POST', body });
    const isFault = action.kind === 'fault' || action.kind === 'isolate';
    finishStep(isFault ? record?.id : undefined);
  } catch (error) {
    actionError.value = error;
  }
}
