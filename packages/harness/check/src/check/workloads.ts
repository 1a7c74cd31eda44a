// The workloads that a check can run. Each tests one property of the store.
import type { ApiName } from '../store/store-apis.js';
import type { WorkloadOptions } from '../workload/options.js';

const register = {
  keys: 6,
  mix: { set: 4, create: 1, update: 1, cas: 3, delete: 1, cad: 1, get: 4, localGet: 1 },
} as const;

export const workloads = {
  /** All clients write, compare and delete a few shared keys. Tests linearizability. */
  register,
  /** Many keys, each written once. Tests that no write is lost. */
  set: { keys: 'fresh', mix: { create: 9, get: 1 } },
  /**
   * Keys are created in order, and dequeued with compare-and-delete. Tests that each is dequeued
   * once, and none is lost.
   */
  queue: { keys: 'queue' },
  /** Like `register`, plus watchers (v3 API). Tests that each watcher sees every change once, in order. */
  watch: { ...register, watchers: 3 },
  /**
   * Writes guarded by lease-based locks, with the v3 API. Tests that no write from a former lock
   * holder is accepted.
   */
  lock: { keys: 'lock' },
} as const satisfies Readonly<Record<string, Pick<WorkloadOptions, 'keys' | 'mix' | 'watchers'>>>;

export type WorkloadName = keyof typeof workloads;

export const workloadNames = Object.keys(workloads) as readonly WorkloadName[];

export const v3Workloads: readonly WorkloadName[] = ['watch', 'lock'];

/**
 * Returns the workloads to run if the user chooses none. The two v3 workloads run concurrently, so they take
 * no longer than a single workload.
 */
export function defaultWorkloads(api: ApiName): readonly WorkloadName[] {
  return api === 'v3' ? v3Workloads : ['register'];
}
