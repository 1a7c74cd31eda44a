import { FakeUnits, managerContractTests } from '@corral/units/testing';
import { describe, expect, it } from 'vitest';

describe('FakeUnits', () => {
  it.each(managerContractTests)('$name', ({ check }) => check(new FakeUnits()));

  it('simulates a failure with set(), and ignores a new unit text until daemonReload', async () => {
    const units = new FakeUnits();
    await units.load('a.service', 'old');
    await units.daemonReload();
    await units.start('a.service');
    await units.load('a.service', 'new');

    units.set('a.service', { activeState: 'failed', subState: 'failed', result: 'exit-code' });

    expect(await units.states()).toMatchObject([{ name: 'a.service', activeState: 'failed' }]);
    expect(units.textOf('a.service')).toBe('old');
    expect(units.calls).toEqual([
      'load a.service',
      'daemon-reload',
      'start a.service',
      'load a.service',
    ]);
  });
});
