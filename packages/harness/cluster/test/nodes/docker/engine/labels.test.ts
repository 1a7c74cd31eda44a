import type { Engine } from '@corral/images/engine';
import { describe, expect, it } from 'vitest';
import { ClusterError } from '../../../../src/model/errors.js';
import type { ComposeContainer } from '../../../../src/model/plan/compose-plan.js';
import { recoverPlans } from '../../../../src/nodes/docker/engine/cluster-resources.js';
import {
  clusterFilter,
  resourceName,
  belongsToCluster,
  networkLabels,
  nodeLabels,
  planFromLabels,
} from '../../../../src/nodes/docker/engine/labels.js';
import { testPlan } from '../../../support/plan.js';

const plan = testPlan(
  { central: 3, workers: 2, runtime: 'docker' },
  { discoveryPort: 20_000, createdAt: '2026-05-01' },
);
const key = { home: '/home/ada/.local/state/corral', name: 'x' };

describe('cluster labels', () => {
  it('restore the plan regardless of the order of the nodes', () => {
    const nodes = plan.nodes.map((node) => nodeLabels(key, node)).reverse();

    expect(planFromLabels(networkLabels(key, plan), nodes)).toEqual(plan);
  });

  it("yield to the address that an `ip-change` gave a node's container", async () => {
    const node = { ...plan.nodes[3]!, compose: { service: 'db' } as ComposeContainer };
    const Networks = { net: { IPAMConfig: { IPv4Address: '10.212.14.100' } } };
    const docker = {
      listNetworks: () => Promise.resolve([{ Name: 'net', Labels: networkLabels(key, plan) }]),
      listContainers: () =>
        Promise.resolve([{ Labels: nodeLabels(key, node), NetworkSettings: { Networks } }]),
    };

    const [restored] = await recoverPlans({ docker } as unknown as Engine, key.home);

    expect(restored?.nodes).toMatchObject([{ name: 'w1', address: '10.212.14.100' }]);
  });

  it('of the discovery container add no node to the restored plan', () => {
    const discovery = { 'io.corral.cluster': 'x', 'io.corral.home': key.home };

    expect(planFromLabels(networkLabels(key, plan), [discovery]).nodes).toEqual([]);
  });

  it('cause a ClusterError if they cannot be parsed', () => {
    const parseLabels = (): unknown => planFromLabels({ 'io.corral.cluster': 'x' }, []);

    expect(parseLabels).toThrow(ClusterError);
    expect(parseLabels).toThrow(/the labels of cluster "x" cannot be read/);
  });

  it('are filtered by both the cluster name and its home directory', () => {
    expect(clusterFilter(key)).toEqual({
      label: ['io.corral.cluster=x', 'io.corral.home=/home/ada/.local/state/corral'],
    });
  });
});

describe('Docker resource names', () => {
  it('differ for clusters with the same name in different home directories', () => {
    const otherKey = { ...key, home: '/home/bob/.local/state/corral' };

    expect(resourceName(key, 'n1')).toMatch(/^corral-x-[0-9a-f]{6}-n1$/);
    expect(resourceName(key, undefined)).toMatch(/^corral-x-[0-9a-f]{6}$/);
    expect(resourceName(otherKey, 'n1')).not.toBe(resourceName(key, 'n1'));
    expect(belongsToCluster(key, nodeLabels(key, plan.nodes[0]!))).toBe(true);
    expect(belongsToCluster(key, nodeLabels(otherKey, plan.nodes[0]!))).toBe(false);
    expect(belongsToCluster(key, undefined)).toBe(false);
  });
});
