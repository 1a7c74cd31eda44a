import { once } from 'node:events';
import { seededPrng, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import type { StoreApi } from '../src/store/store-api.js';
import { WatcherGroup } from '../src/workload/watchers.js';

/** Delivers one change every 20 ms, up to `lastIndex`. */
function startWatchers(lastIndex: number): WatcherGroup {
  async function* watch(
    _: string,
    { waitIndex, signal }: { waitIndex: number; signal: AbortSignal },
  ) {
    for (let index = waitIndex; index <= lastIndex; index += 1) {
      await systemClock.sleep(20, { signal });
      yield { action: 'set', node: { key: '/d/k', value: 'v', modifiedIndex: index } };
    }
    if (!signal.aborted) await once(signal, 'abort');
  }
  const api = {
    connect: () => ({ etcd2: { watch }, close: () => undefined }),
  } as unknown as StoreApi;
  return new WatcherGroup(1, 1, {
    api,
    directory: '/d',
    endpoints: () => ['a'],
    prng: seededPrng(1),
  });
}

it('waits beyond the timeout for watchers that are slow but make progress', async () => {
  const watchers = startWatchers(100);

  await watchers.finish(100, 1_500);

  expect(watchers.records.map(({ changes }) => changes.length)).toEqual([100, 100]);
});

it('gives up on watchers that make no progress', async () => {
  const watchers = startWatchers(0);

  await watchers.finish(5, 50);

  expect(watchers.records).toMatchObject([
    { changes: [], until: 5 },
    { changes: [], until: 5 },
  ]);
});
