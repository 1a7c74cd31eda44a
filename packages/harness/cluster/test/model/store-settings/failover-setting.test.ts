// Tests how the failover setting, which controls what clients see when the leader is lost, is
// requested, stored and passed to the nodes.
import { describe, expect, it } from 'vitest';
import { describeForExport } from '../../../src/client/export/describe.js';
import { listDifferences, clusterExistsError } from '../../../src/model/planner/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { planToSpec, formatUpCommand } from '../../../src/model/planner/up-command.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { getStoreInfo } from '../../../src/model/status/store-info.js';
import { effectiveFailover } from '../../../src/model/store-settings/failover-setting.js';
import { storeDropIn } from '../../../src/model/store-settings/store-unit.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '2026-01-01' };
const baseSpec = { name: 'x', central: 1, workers: 1, cloudConfigs: {}, ignoreUnknown: false };
const quickSpec: ClusterSpec = { ...baseSpec, failover: 'quick' };
const nodeFailovers = ({ nodes }: Pick<ClusterPlan, 'nodes'>): readonly (string | undefined)[] =>
  nodes.map((node) => /ETCD_FAILOVER=(\w+)/.exec(storeDropIn(node))?.[1]);

describe('a cluster with `--failover quick`', () => {
  const { plan } = makePlan(quickSpec, planInputs);

  it('sets ETCD_FAILOVER on all nodes, including added and exported ones', () => {
    const exportedNodes = describeForExport(plan).nodes;
    const { omissions } = describeForExport(plan, { store: 'etcd' });

    expect(nodeFailovers(plan)).toEqual(['quick', 'quick']);
    expect(nodeFailovers({ nodes: [planAddedNode(plan, 'central')] })).toEqual(['quick']);
    expect(exportedNodes.map(({ settings }) => settings['ETCD_FAILOVER'])).toEqual([
      'quick',
      'quick',
    ]);
    expect(omissions).toContainEqual({
      what: 'ETCD_FAILOVER on n1 w1',
      why: 'etcd 3 does not support it',
    });
  });

  it('shows the setting in the status and in the equivalent `corral up` command', () => {
    expect(getStoreInfo(plan).failover).toBe('quick');
    expect(formatUpCommand(planToSpec(plan))).toContain(' --failover quick ');
  });
});

describe('a cluster booted without a failover setting', () => {
  const { plan } = makePlan(baseSpec, planInputs);

  it('leaves ETCD_FAILOVER unset, which is equivalent to `--failover etcd`', () => {
    expect(nodeFailovers(plan)).toEqual([undefined, undefined]);
    expect(getStoreInfo(plan).failover).toBeUndefined();
    expect(listDifferences({ ...baseSpec, failover: 'etcd' }, plan)).toEqual([]);
  });

  it('requires a restart to change the failover mode', () => {
    const quickPlan = withCloudConfigs(plan, quickSpec).plan;
    const revertedPlan = withCloudConfigs(quickPlan, { ...baseSpec, failover: 'etcd' }).plan;

    expect(listDifferences(quickSpec, plan)).toEqual(['failover: etcd -> quick']);
    expect(clusterExistsError(quickSpec, plan, true).remedies[0]).toBe(
      'corral stop x && corral up x --failover quick',
    );
    expect(listDifferences(quickSpec, plan, false)).toEqual([]);
    expect(nodeFailovers(quickPlan)).toEqual(['quick', 'quick']);
    expect(listDifferences(quickSpec, quickPlan)).toEqual([]);
    expect(nodeFailovers(revertedPlan)).toEqual(['etcd', 'etcd']);
  });
});

it('reads the failover mode from a cloud-config', () => {
  const text =
    '#cloud-config\ncoreos:\n  units:\n  - name: etcd2.service\n    command: start\n    drop-ins:\n    - name: a.conf\n      content: |\n        [Service]\n        Environment=ETCD_FAILOVER=quick\n';
  const cloudConfigs = { central: { file: 'c.yaml', text } };

  expect(effectiveFailover(makePlan({ ...baseSpec, cloudConfigs }, planInputs).plan)).toBe('quick');
});

it('rejects `--failover quick` for a real etcd, and rejects unknown failover modes', () => {
  const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
  const etcdSpec = { ...baseSpec, store: 'etcd', failover: 'etcd' } as const;
  const invalidSpec = { ...baseSpec, failover: 'slow' } as unknown as ClusterSpec;

  expect(nodeFailovers(makePlan(etcdSpec, { ...planInputs, etcd }).plan)).toEqual([
    undefined,
    undefined,
  ]);
  expect(() => makePlan({ ...quickSpec, store: 'etcd' }, { ...planInputs, etcd })).toThrow(
    "--failover quick only works with Corral's etcd: a real etcd always waits for its election timeout",
  );
  expect(() => makePlan(invalidSpec, planInputs)).toThrow(
    '--failover slow: must be one of etcd, quick',
  );
});
