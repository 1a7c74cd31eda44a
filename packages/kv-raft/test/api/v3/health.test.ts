// The health checks of an unhealthy member.
import { expect, it } from 'vitest';
import { alarmAction, alarmKind } from '../../../src/api/v3/machine/alarms.js';
import { HealthChecker } from '../../../src/api/v3/health.js';
import { etcdError } from '../../../src/api/v3/calls/errors.js';
import { V3Machine } from '../../../src/api/v3/machine/v3-machine.js';
import type { V3Member } from '../../../src/api/v3/calls/v3-member.js';
import { ManualClock } from '@corral/kit/testing';

function createHealth(state: {
  readonly alarm?: number;
  readonly leaderId?: string | undefined;
  readonly lacksQuorum?: boolean;
  readonly isLearner?: boolean;
}): HealthChecker {
  const { alarm, lacksQuorum = false, isLearner = false } = state;
  const defer = (run: () => void): void => run();
  const machine = new V3Machine({ clock: new ManualClock(), defer });
  if (alarm !== undefined) {
    machine.alarms.apply({ action: alarmAction.activate, memberId: 1n, alarm });
  }
  const member = {
    machine,
    backend: { raft: { leaderId: 'a1', ...state }, isLearner, isPublished: true },
    readBarrier: () => (lacksQuorum ? Promise.reject(etcdError('timedOut')) : Promise.resolve()),
  };
  return new HealthChecker(member as unknown as V3Member);
}

const readTimeoutReason = 'RANGE ERROR:etcdserver: request timed out';

it.each([
  ['a NOSPACE alarm', { alarm: alarmKind.noSpace }, '', 'ALARM NOSPACE'],
  ['an excluded NOSPACE alarm', { alarm: alarmKind.noSpace }, 'exclude=NOSPACE', ''],
  ['a CORRUPT alarm', { alarm: alarmKind.corrupt }, 'exclude=NOSPACE', 'ALARM CORRUPT'],
  ['no leader', { leaderId: undefined }, '', 'RAFT NO LEADER'],
  ['no leader, in a serializable check', { leaderId: undefined }, 'serializable=true', ''],
  ['no quorum', { lacksQuorum: true }, '', readTimeoutReason],
])('reports /health for a member with %s', async (_label, state, query, reason) => {
  const isHealthy = reason === '';

  const result = await createHealth(state).handle('/health', query);

  expect(result).toEqual({ isHealthy, body: `{"health":"${isHealthy}","reason":"${reason}"}` });
});

it('lists the failed checks in /readyz, except excluded ones', async () => {
  const health = createHealth({ alarm: alarmKind.corrupt, lacksQuorum: true });

  const result = await health.handle('/readyz', 'exclude=data_corruption');

  expect(result).toEqual({
    isHealthy: false,
    body:
      '[+]serializable_read ok\n[-]linearizable_read failed: etcdserver: request timed out\n' +
      '[+]non_learner ok\n',
  });
  expect(await health.handle('/readyz/data_corruption', '')).toEqual({
    isHealthy: false,
    body: '[-]data_corruption failed: alarm activated: CORRUPT\n',
  });
  expect(await health.handle('/livez', '')).toEqual({ isHealthy: true, body: 'ok\n' });
});

it('reports a learner as healthy but not ready', async () => {
  const health = createHealth({ isLearner: true });

  const body = '[-]non_learner failed: not supported for learner\n';
  expect(await health.handle('/readyz/non_learner', '')).toEqual({ isHealthy: false, body });
  expect(await health.handle('/health', '')).toMatchObject({ isHealthy: true });
});
