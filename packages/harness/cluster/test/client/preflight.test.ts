// Tests the validation of a spec that runs before an existing cluster is removed and recreated.
import { expect, it } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import { makePlan } from '../../src/model/planner/plan.js';
import type { ClusterSpec } from '../../src/model/plan/cluster-plan.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';
import { createTempDir } from '../support/temp-dir.js';

const spec: ClusterSpec = {
  name: 'old',
  runtime: 'process',
  central: 1,
  workers: 0,
  cloudConfigs: {},
  ignoreUnknown: false,
};

it.each([
  ['has no etcd2 settings', 'fleet: {}', /^c\.yaml has no settings under coreos\.etcd2/],
  ['configures a proxy', 'etcd2: {proxy: on}', /^c\.yaml:3 configures etcd2 as a proxy/],
  [
    'listens on an address of another machine',
    'etcd2: {listen-client-urls: "http://192.0.2.1:2379"}',
    /^192\.0\.2\.1 is not an address of this machine/,
  ],
])('rejects a central cloud-config that %s', async (_, section, message) => {
  const home = createTempDir();
  const planInputs = { number: 251, discoveryPort: 4000, token: 't', createdAt: '' };
  new ClusterState(home, 'old').createPlan(makePlan(spec, planInputs).plan, process.pid);
  const central = { file: 'c.yaml', text: `#cloud-config\ncoreos:\n  ${section}\n` };

  const check = Cluster.check(home, { ...spec, cloudConfigs: { central } });

  await expect(check).rejects.toThrow(message);
  await expect(Cluster.check(home, spec)).resolves.toEqual([]);
});
