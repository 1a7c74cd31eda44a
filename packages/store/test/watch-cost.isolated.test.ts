// Checks that a write touches only the watchers that it affects, by counting property reads on
// watchers.
import { Store } from '@corral/store';
import { expect, it, vi } from 'vitest';
import type * as Hub from '../src/watch-hub.js';
import { remove, set } from './commands.js';

const seen = vi.hoisted(() => ({ looks: 0 }));

vi.mock('../src/watch-hub.js', async (original) => {
  const hub = await original<typeof Hub>();
  const HubWatcher = new Proxy(hub.HubWatcher, {
    construct: (target, given: ConstructorParameters<typeof hub.HubWatcher>) =>
      new Proxy(new target(...given), {
        get(watcher, name) {
          seen.looks += 1;
          return Reflect.get(watcher, name) as unknown;
        },
      }),
  });
  return { ...hub, HubWatcher };
});

it('does not touch unrelated watchers on a write, however many there are', () => {
  const store = new Store();
  let told = 0;
  const watch = (path: string, recursive: boolean): void => {
    store.watch({ path, recursive, stream: true, sinceIndex: 0 }, () => (told += 1));
  };
  for (let number = 0; number < 5_000; number += 1) watch(`/w/${number}`, true);
  for (let number = 0; number < 5_000; number += 1) watch('/w', false);
  watch('/w/x', true);

  seen.looks = 0;
  store.apply(set('/w/other/y'));
  expect([seen.looks, told]).toEqual([0, 0]);

  store.apply(set('/w/x/y'));
  expect(told).toBe(1);
  expect(seen.looks).toBeGreaterThan(0);
  expect(seen.looks).toBeLessThan(10);

  store.apply(remove('/w'));
  expect(told).toBe(5_002);
});
