// The history of the user's actions on the dashboard, oldest first. It survives a reload.
import type { ClusterStatus } from '@corral/cluster';
import { effect, signal } from '@preact/signals';
import { clusterState } from '../common/state.js';
import type { UserAction } from './user-action.js';

/** The cluster's leader and state just before a user action. */
export type StepContext = {
  readonly leader: string | null;
  readonly state: ClusterStatus['state'];
};

/** One entry in the history of user actions. It is stored as JSON in `sessionStorage`. */
export type Step = {
  /** The action that the user performed. */
  readonly order: UserAction;
  readonly before: StepContext;
  /** The ID of the fault that the step injected, if any. */
  readonly fault: number | null;
  /** Unix time in milliseconds. */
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
    if (stored === null)
      storage.setItem(`${storageKeyPrefix}-${name}`, JSON.stringify(steps.value));
    else steps.value = JSON.parse(stored) as readonly Step[];
  });
}

export function toStepContext({ leader, state }: ClusterStatus): StepContext {
  return { leader, state };
}
