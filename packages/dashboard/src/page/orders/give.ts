// Sends a user's action to the cluster, and records it as a step.
import type { FaultRecord } from '@corral/trials';
import { signal } from '@preact/signals';
import { ask } from '../common/ask.js';
import { pageClock } from '../common/clock.js';
import { momentOf, steps } from './steps.js';
import { standing } from '../common/state.js';
import type { Order } from './order.js';
import { requestOf } from './order.js';

/** The error from the last action, or null if it did not fail. */
export const refusal = signal<unknown>(null);

/** Resolves when the action has completed or failed. A failure is stored in `actionError`. */
export async function give(action: Order): Promise<void> {
  const before = standing.value?.status;
  if (before === undefined) return;
  refusal.value = null;
  const { path, body } = requestOf(action);
  try {
    const record = await ask<FaultRecord | null>(path, { method: 'POST', body });
    const isFault = action.kind === 'fault' || action.kind === 'isolate';
    const fault = isFault ? (record?.id ?? null) : null;
    const step = { order: action, before: momentOf(before), fault, at: pageClock.wallTime() };
    steps.value = [...steps.value, step];
  } catch (error) {
    refusal.value = error;
  }
}
