// Builds cluster plans for tests that do not boot them.
import { makePlan } from '../../src/model/planner/plan.js';
import type {
  CloudConfigFile,
  ClusterPlan,
  ClusterSpec,
} from '../../src/model/plan/cluster-plan.js';

type Allocation = Parameters<typeof makePlan>[1];

/** By default, the plan has a single central process node. */
export function testPlan(
  spec: Partial<ClusterSpec> = {},
  allocation: Partial<Allocation> = {},
): ClusterPlan {
  return makePlan(
    { name: 'x', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false, ...spec },
    { number: 7, discoveryPort: 4000, token: 't', createdAt: '', ...allocation },
  ).plan;
}

/**
 * Returns the cloud-config of a single-member cluster, in which one node can become ready on its
 * own. `extraYaml` is appended.
 */
export function singleMemberConfig(extraYaml = ''): CloudConfigFile {
  const text = `#cloud-config
coreos:
  etcd2:
    initial-cluster: alone=http://$private_ipv4:2380
    name: alone
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    advertise-client-urls: http://$private_ipv4:2379
${extraYaml}`;
  return { file: 'alone.yaml', text };
}
