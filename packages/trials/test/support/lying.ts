// Records the history of a short workload on a fake store that is correct, or that loses some
// acknowledged writes.
import type { History } from '@corral/checker';
import { Workload } from '../../src/workload/workload.js';
import { FakeStore } from './fake-store.js';

/** Generous, so that writes complete even on a busy host. */
export const patienceMs = 50_000;

export async function historyOf(mode: 'well' | 'forgetful'): Promise<History> {
  const store = await FakeStore.start();
  const stores = () => Promise.resolve([{ name: 'n1', url: store.url }]);
  const workload = new Workload({ seed: 7, keys: 'fresh', mix: { create: 1 } }, { stores });
  await workload.start();
  store.mood = mode;
  await workload.progress(1, patienceMs);
  store.mood = 'well';
  await workload.progress(20, patienceMs);
  return workload.stop();
}
