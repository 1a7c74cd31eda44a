// Tests that a fault of one service or replica does not count for a similar one.
import { expect, it } from 'vitest';
import type { Round, ScheduledFault } from '../../src/engine/schedule.js';
import { listProjectGaps, listUntouchedServices } from '../../src/service/project-coverage.js';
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

it('counts a cut only for the pair that it separates, however often it is repeated', () => {
  const cut = withFault({ atMs: 0, kind: 'partition', nodes: ['a'], peers: ['b'] });
  const plan = { singleFailures: [], kinds: ['partition', 'pause'] } as const;

  expect(listProjectGaps([cut, cut], layout, plan, 'ended').minor).toContain(
    'cuts between 2 of 3 pairs of services, pause (ended)',
  );
});
