// The history of the user's actions on the dashboard, oldest first. It survives a reload.
import { effect, signal } from '@preact/signals';
import { browserClock } from '../common/clock.js';
import { clusterState } from '../common/state.js';
import type { Change } from './key-change.js';
import type { UserAction } from './user-action.js';

export type RecordedAction = UserAction | { readonly kind: 'write'; readonly change: Change };

/** One entry in the history of user actions. It is stored as JSON in `sessionStorage`. */
export type Step = {
  /** The action that the user performed. */
  readonly order: RecordedAction;
  readonly before: { readonly leader: string | null };
  /** The ID of the fault that the step injected, if any. */
  readonly fault: number | null;
  /** When the request was sent, as Unix time in milliseconds. */
  readonly at: number;
};

const storageKeyPrefix = 'corral-steps';

export const steps = signal<readonly Step[]>([]);

/**
 * Loads `steps` from `storage` and saves every change. The key includes the cluster's name, since
 * another cluster may have used the same address.
 */
export function persistSteps(storage: Storage): void {
  let isLoaded = false;
  effect(() => {
    const name = clusterState.value?.status.name;
    if (name === undefined) return;
    const stored = isLoaded ? null : storage.getItem(`${storageKeyPrefix}-${name}`);
    isLoaded = true;
    if (stored === null) saveSteps(storage, `${storageKeyPrefix}-${name}`);
    else steps.value = JSON.parse(stored) as readonly Step[];
  });
}

/** Call this before sending the action's request, and the returned function once it has succeeded. */
export function startStep(action: RecordedAction): (fault?: number) => void {
  const before = { leader: clusterState.value?.status.leader ?? null };
  const at = browserClock.wallTime();
  return (fault) => {
    steps.value = [...steps.value, { order: action, before, fault: fault ?? null, at }];
  };
}

function saveSteps(storage: Storage, key: string): void {
  try {
    storage.setItem(key, JSON.stringify(steps.value));
  } catch {
    // The values of keys can exceed the storage quota. The later steps then last only until a reload.
  }
}
