// Tests which units an agent starts again after a fence.
import type { UnitManager } from '@corral/units';
import { expect, it } from 'vitest';
import { DependentUnits } from '../../src/agent/dependent-units.js';

it('remembers a dependent that was already down when the fence was retried', async () => {
  const states = (names: readonly string[]) =>
    Promise.resolve(names.map((name) => ({ name, activeState: 'inactive' })));
  const dependents = new DependentUnits({ states } as unknown as UnitManager);

  dependents.record('db.service', ['app.service', 'db.timer']);
  dependents.record('db.service', ['db.timer']);

  expect(await dependents.takeStopped(() => true)).toEqual(['app.service', 'db.timer']);
});
