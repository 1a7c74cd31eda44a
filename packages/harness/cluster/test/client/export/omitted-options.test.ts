import { realpathSync } from 'node:fs';
import { expect, it } from 'vitest';
import { describeForExport } from '../../../src/client/export/describe.js';
import type { ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { makePlan } from '../../../src/model/planner/plan.js';

const source = realpathSync(import.meta.dirname);

function listOmissions(options: Partial<ClusterSpec>): readonly string[] {
  const spec = { name: 'demo', central: 1, workers: 2, cloudConfigs: {}, ignoreUnknown: false };
  const allocation = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '' };
  const { plan } = makePlan({ ...spec, runtime: 'docker', ...options }, allocation);
  return describeForExport(plan, { store: 'etcd' }).omissions.map(({ what }) => what);
}

it.each<[Partial<ClusterSpec>, ...string[]]>([
  [{}],
  [{ mount: [`worker=${source}:/opt/app`] }, 'the mount /opt/app on w1 w2'],
  [
    { publish: ['w2=8080:8000', '9000'] },
    'the published port 9000 on n1 w1 w2',
    'the published port 8000 on w2',
  ],
  [{ loadImage: ['n1=app:dev'] }, 'the loaded image app:dev on n1'],
  [{ ports: [2379] }, '--port 2379'],
])('names what an export omits of %j', (options, ...expected) => {
  expect(listOmissions(options)).toEqual(expected);
});
