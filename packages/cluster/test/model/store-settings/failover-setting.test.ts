// Tests the failover setting, which controls what clients see when the leader is lost: how it is
// requested, stored and passed to the nodes.
import { describe, expect, it } from 'vitest';
import { describeForExport } from '../../../src/client/export/describe.js';
import { differences, existsError } from '../../../src/model/make-plan/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/make-plan/plan.js';
import { withCloudConfigs } from '../../../src/model/make-plan/renew.js';
import { specOf, upCommand } from '../../../src/model/make-plan/up-command.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { storeFacts } from '../../../src/model/status/store-facts.js';
import { failoverOf } from '../../../src/model/store-settings/failover-setting.js';
import { storeDropIn } from '../../../src/model/store-settings/store-unit.js';

const given = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '2026-01-01' };
const plain = { name: 'x', central: 1, workers: 1, cloudConfigs: {}, ignoreUnknown: false };
const quick: ClusterSpec = { ...plain, failover: 'quick' };
const told = ({ nodes }: Pick<ClusterPlan, 'nodes'>): readonly (string | undefined)[] =>
  nodes.map((node) => /ETCD_FAILOVER=(\w+)/.exec(storeDropIn(node))?.[1]);

describe('a cluster with quick failover', () => {
  const { plan } = makePlan(quick, given);

  it('sets ETCD_FAILOVER on all nodes, including added and exported ones', () => {
    const exported = describeForExport(plan).nodes;
    const { omissions } = describeForExport(plan, { store: 'etcd' });

    expect(told(plan)).toEqual(['quick', 'quick']);
    expect(told({ nodes: [planAddedNode(plan, 'central')] })).toEqual(['quick']);
    expect(exported.map(({ settings }) => settings['ETCD_FAILOVER'])).toEqual(['quick', 'quick']);
    expect(omissions).toContainEqual({
      what: 'ETCD_FAILOVER on n1 w1',
      why: 'etcd 3 does not support it',
    });
  });

  it('shows the setting in the status and in the corral up command', () => {
    expect(storeFacts(plan).failover).toBe('quick');
    expect(upCommand(specOf(plan))).toContain(' --failover quick ');
  });
});

describe('a cluster booted without a failover setting', () => {
  const { plan } = makePlan(plain, given);

  it('leaves ETCD_FAILOVER unset, which is equivalent to etcd', () => {
    expect(told(plan)).toEqual([undefined, undefined]);
    expect(storeFacts(plan).failover).toBeUndefined();
    expect(differences({ ...plain, failover: 'etcd' }, plan)).toEqual([]);
  });

  it('requires a restart to change the failover mode', () => {
    const next = withCloudConfigs(plan, quick).plan;
    const back = withCloudConfigs(next, { ...plain, failover: 'etcd' }).plan;

    expect(differences(quick, plan)).toEqual(['failover: etcd -> quick']);
    expect(existsError(quick, plan, true).remedies[0]).toBe(
      'corral stop x && corral up x --failover quick',
    );
    expect(differences(quick, plan, false)).toEqual([]);
    expect(told(next)).toEqual(['quick', 'quick']);
    expect(differences(quick, next)).toEqual([]);
    expect(told(back)).toEqual(['etcd', 'etcd']);
  });
});

it('reads the failover mode from a cloud-config', () => {
  const text =
    '#cloud-config\ncoreos:\n  units:\n  - name: etcd2.service\n    command: start\n    drop-ins:\n    - name: a.conf\n      content: |\n        [Service]\n        Environment=ETCD_FAILOVER=quick\n';
  const cloudConfigs = { central: { file: 'c.yaml', text } };

  expect(failoverOf(makePlan({ ...plain, cloudConfigs }, given).plan)).toBe('quick');
});

it('rejects quick failover for a real etcd, and unknown modes', () => {
  const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
  const asked = { ...plain, store: 'etcd', failover: 'etcd' } as const;
  const slow = { ...plain, failover: 'slow' } as unknown as ClusterSpec;

  expect(told(makePlan(asked, { ...given, etcd }).plan)).toEqual([undefined, undefined]);
  expect(() => makePlan({ ...quick, store: 'etcd' }, { ...given, etcd })).toThrow(
    "--failover quick only works with Corral's etcd: a real etcd always waits for its election timeout",
  );
  expect(() => makePlan(slow, given)).toThrow('--failover slow: must be one of etcd, quick');
});
