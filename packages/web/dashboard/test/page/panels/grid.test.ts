// Tests the grid that compares the desired and actual states of fleet units.
import type { FleetStatus } from '@corral/cluster';
import { describe, expect, it } from 'vitest';
import { buildUnitGrid, summarizeUnits } from '../../../src/page/panels/units/grid.js';

const running = { active: 'active', sub: 'running' };
const fleet: FleetStatus = {
  nodes: ['w1', 'w2'],
  units: [
    { name: 'web.service', wanted: 'launched', places: [{ node: 'w2', ...running }] },
    {
      name: 'load.service',
      wanted: 'launched',
      places: [
        { node: 'w1', ...running },
        { node: 'w2', active: 'failed', sub: 'failed' },
      ],
    },
    { name: 'db.service', wanted: 'launched', places: [], why: 'no machine can take it' },
    { name: 'old.service', wanted: 'inactive', places: [] },
    {
      name: 'next.service',
      wanted: 'loaded',
      places: [{ node: 'w1', active: 'deactivating', sub: 'stop-sigterm' }],
    },
    {
      name: 'broken.service',
      wanted: 'loaded',
      places: [{ node: 'w2', active: 'failed', sub: 'failed' }],
    },
    {
      name: 'spare.service',
      wanted: 'loaded',
      places: [{ node: 'w1', active: 'inactive', sub: 'dead' }],
    },
  ],
};

describe('unit grid', () => {
  const rows = buildUnitGrid(fleet);
  const findRow = (name: string) => rows.find((candidate) => candidate.name.startsWith(name));

  it('marks a unit that runs twice, even if the registry shows one healthy copy', () => {
    const duplicatedOn = ['w2', 'w3'];
    const units = [{ ...fleet.units[0]!, duplicatedOn }];

    expect(buildUnitGrid({ ...fleet, units })).toMatchObject([{ health: 'bad', duplicatedOn }]);
  });

  it('has a cell for each machine', () => {
    expect(findRow('web')?.cells).toEqual([
      undefined,
      { label: 'active (running)', health: 'good' },
    ]);
  });

  it('classifies each unit by comparing its actual and desired state', () => {
    const healthByUnit = rows.map(({ name, health }) => [name.split('.')[0], health]);
    expect(Object.fromEntries(healthByUnit)).toEqual({
      web: 'good',
      load: 'bad',
      db: 'bad',
      old: 'off',
      next: 'busy',
      broken: 'bad',
      spare: 'off',
    });
    expect(findRow('db')?.reason).toBe('no machine can take it');
  });

  it('summarizes the number of units in each state', () => {
    expect(summarizeUnits(rows)).toBe(
      '7 units: 3 not in the desired state, 1 changing, 1 in the desired state, 2 not started',
    );
  });
});
