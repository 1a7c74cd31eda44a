// Tests that a fault of one service or replica does not count for a similar one.
import { expect, it } from 'vitest';
import type { Round, ScheduledFault } from '../../src/engine/schedule.js';
import { listUntouchedServices } from '../../src/service/project-summary.js';
import { toRound } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';

const layout = toProjectLayout(['a', 'b', 'c']);
const withFault = (fault: ScheduledFault): Round => ({ ...toRound(), faults: [fault] });

it('counts the kill of a unit only for that unit, although another runs on its node', () => {
  const services = layout.services.map((service) => ({ ...service, nodes: ['w1'] }));
  const round = withFault({ atMs: 0, kind: 'kill-unit', nodes: ['w1'], unit: 'b.service' });

  const untouched = listUntouchedServices({ ...layout, services }, [round]);

  expect(untouched.map(({ name }) => name)).toEqual(['a', 'c']);
});
