// Checks that a write touches only the watchers that it affects, by counting property reads on
// watchers.
import { Store } from '@corral/v2-store';
import { expect, it, vi } from 'vitest';
import type * as Hub from '../../src/watch/watch-hub.js';
import { remove, set } from '../support/commands.js';

const counter = vi.hoisted(() => ({ reads: 0 }));

vi.mock('../../src/watch/watch-hub.js', async (original) => {
  const hub = await original<typeof Hub>();
  const HubWatcher = new Proxy(hub.HubWatcher, {
    construct: (target, args: ConstructorParameters<typeof hub.HubWatcher>) =>
      new Proxy(new target(...args), {
        get(watcher, name) {
          counter.reads += 1;
          return Reflect.get(watcher, name) as unknown;
        },
      }),
  });
  return { ...hub, HubWatcher };
});

it('does not touch unrelated watchers on a write, however many there are', () => {
  const store = new Store();
  let eventCount = 0;
  const watch = (path: string, recursive: boolean): void => {
    store.watch({ path, recursive, stream: true, sinceIndex: 0 }, () => (eventCount += 1));
  };
  for (let i = 0; i < 5_000; i += 1) watch(`/w/${i}`, true);
  for (let i = 0; i < 5_000; i += 1) watch('/w', false);
  watch('/w/x', true);

  counter.reads = 0;
  store.apply(set('/w/other/y'));
  expect([counter.reads, eventCount]).toEqual([0, 0]);

  store.apply(set('/w/x/y'));
  expect(eventCount).toBe(1);
  expect(counter.reads).toBeGreaterThan(0);
  expect(counter.reads).toBeLessThan(10);

  store.apply(remove('/w'));
  expect(eventCount).toBe(5_002);
});
