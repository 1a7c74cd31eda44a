// Tests the summary of a new cluster's imported data, and which members load the data.
import { expect, it } from 'vitest';
import { describeData, withInitialData } from '../../../src/model/plan/initial-data.js';
import { testPlan } from '../../support/plan.js';

const emptyData = { origin: 'etcd 3.5', alarmsLeftOut: [] };
const v3 = { keys: 1, revision: 9, leases: 0, users: 0, isGuarded: false };

it.each([
  [emptyData, 'no keys, from etcd 3.5'],
  [{ ...emptyData, v3 }, '1 key at revision 9, from etcd 3.5'],
  [
    {
      ...emptyData,
      v3: { ...v3, leases: 1, users: 2, isGuarded: true },
      v2: { keys: 3, users: 1 },
    },
    '1 key at revision 9, 1 lease, 2 users, 3 keys in the v2 API, 1 user in the v2 API, from etcd 3.5; ' +
      'clients need a password',
  ],
  [
    { ...emptyData, v2: { keys: 3, users: 0 }, alarmsLeftOut: ['NOSPACE'] },
    '3 keys in the v2 API, from etcd 3.5; not imported: the alarm NOSPACE',
  ],
])('formats %j as one line', (info, text) => {
  expect(describeData(info)).toBe(text);
});

it('sets `ETCD_INITIAL_DATA` only on central nodes, using the in-container path for Docker nodes', () => {
  const plan = testPlan({ name: 'one', central: 2, workers: 1 });
  const data = { ...emptyData, path: '/old' };
  const dataPaths = ({ nodes }: typeof plan) =>
    nodes.map(({ environment }) => environment['ETCD_INITIAL_DATA']);

  expect(dataPaths(withInitialData(plan, data, '/copy'))).toEqual(['/copy', '/copy', undefined]);
  const dockerPlan = { ...plan, runtime: 'docker' } as const;
  const containerPath = '/usr/lib/corral/initial-data';
  expect(dataPaths(withInitialData(dockerPlan, data, '/copy'))).toEqual([
    containerPath,
    containerPath,
    undefined,
  ]);
});
