import { expect, it } from 'vitest';
import { ChangeTracker } from '../../src/manager/change-tracker.js';
import { formatStates, notFoundStatus } from '../../src/manager/unit-manager.js';

it('queries a unit only once it is wanted', async () => {
  const names = ['a.service', 'b.service'];
  const wanted = new Set(['a.service']);
  const queries: (readonly string[])[] = [];
  const tracker = new ChangeTracker(
    {
      list: () =>
        Promise.resolve(new Map(names.map((name) => [name, formatStates(notFoundStatus(name))]))),
      states: (queried) => {
        queries.push(queried);
        return Promise.resolve(queried.map(notFoundStatus));
      },
    },
    (name) => wanted.has(name),
  );

  await tracker.findChanges({ mayFilesDiffer: true });
  wanted.add('b.service');
  await tracker.findChanges({ mayFilesDiffer: true });

  expect(queries).toEqual([['a.service'], ['b.service']]);
});
