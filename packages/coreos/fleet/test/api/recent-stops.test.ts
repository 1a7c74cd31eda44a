import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { RecentStops } from '../../src/api/recent-stops.js';
import { unitFile } from '../../src/model/unit-text.js';

it('reports the real state if the first read comes several seconds after the stop', async () => {
  const clock = new ManualClock();
  const stops = new RecentStops(clock);
  const view = {
    name: 'a.service',
    file: unitFile([]),
    machineId: 'm1',
    ...({ targetState: 'loaded', currentState: 'loaded' } as const),
  };

  stops.record({ name: 'a.service', targetState: 'launched' }, 'loaded');
  await clock.advance(5_000);

  expect(stops.adjustForRead(view)).toEqual(view);
});
