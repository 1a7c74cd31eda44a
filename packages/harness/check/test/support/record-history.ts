// Records the history of a short workload on a fake store.
import type { History } from '@corral/history-checker';
import { Workload } from '../../src/workload/workload.js';
import { FakeStore } from './fake-store.js';

/** A generous timeout, so that writes complete even on a busy host. */
export const progressTimeoutMs = 50_000;

export async function recordHistory(mode: 'healthy' | 'lose-writes'): Promise<History> {
  const store = await FakeStore.start();
  const stores = () => Promise.resolve([{ name: 'n1', url: store.url }]);
  const workload = new Workload({ seed: 7, keys: 'fresh', mix: { create: 1 } }, { stores });
  await workload.start();
  store.mode = mode;
  // Each of the four clients may have a write in flight that the store has already applied.
  await workload.progress(5, progressTimeoutMs);
  store.mode = 'healthy';
  await workload.progress(20, progressTimeoutMs);
  return workload.stop();
}
