// Tests how the `--set` options of the proxy and the services are validated and planned.
import { describe, expect, it } from 'vitest';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { checkSpec } from '../../../src/model/planner/check-spec.js';
import { planAddedNode } from '../../../src/model/planner/plan.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { planToSpec } from '../../../src/model/planner/up-command.js';
import { listOptionDropIns } from '../../../src/model/store-settings/component-options.js';
import {
  requestedSettings,
  withSettings,
} from '../../../src/model/store-settings/requested-settings.js';
import { singleMemberConfig, testPlan } from '../../support/plan.js';

function applyToStopped(plan: ClusterPlan, set: ClusterSpec['set']) {
  const spec = { ...planToSpec(plan), set: { ...requestedSettings(plan), ...set } };
  checkSpec(spec, plan);
  return withCloudConfigs(plan, spec);
}

describe('the options of a component', () => {
  it.each([
    ['fleet.agent-tll', '5s', 'fleetd has no such setting; did you mean fleet.agent-ttl?'],
    ['fleet.agent-tll', '', 'fleetd has no such setting'],
    ['fleet.agent-ttl', 'soon', 'fleetd would not start'],
    ['flet.agent-ttl', '5s', 'unknown component "flet"'],
    ['proxy.dial-timeout', '5', 'did you mean proxy-dial-timeout?'],
    ['proxy-dial-timeout', 'soon', 'must be a non-negative integer'],
    ['locksmith.group', 'web', "the cluster's own configuration depends on this option"],
    [
      'discovery.etcd',
      'http://127.0.0.1:1',
      "the cluster's own configuration depends on this option",
    ],
    ['fleet.metadata', 'a=b\nExecStart=/bin/true', 'must be a single line'],
  ])('rejects %s=%j', (name, value, message) => {
    expect(() => testPlan({ set: { [name]: value } })).toThrow(message);
  });

  it('are checked together with the section of the cloud-config', () => {
    const set = { 'locksmith.reboot-window-length': '2h' };
    const central = singleMemberConfig(
      '  locksmith: { window_start: "04:00", window_length: 1h }\n',
    );

    expect(() => testPlan({ set })).toThrow('locksmithd would not start');
    expect(requestedSettings(testPlan({ set, cloudConfigs: { central } }))).toEqual(set);
  });

  it('reach the first worker of a cluster, and no member', () => {
    const plan = testPlan({ set: { 'proxy-dial-timeout': 5, 'fleet.agent_ttl': '5s' } });

    const worker = planAddedNode(plan, 'worker');

    expect(plan.nodes[0]?.environment).not.toHaveProperty('ETCD_PROXY_DIAL_TIMEOUT');
    expect(worker.environment).toMatchObject({ ETCD_PROXY_DIAL_TIMEOUT: '5' });
    expect(listOptionDropIns(worker)[0]?.text).toBe(
      '[Service]\nEnvironment="FLEET_AGENT_TTL=5s"\n',
    );
  });

  it('are removed from the drop-in by an empty value, in any spelling', () => {
    const { plan } = applyToStopped(testPlan({ set: { 'fleet.agent-ttl': '5s' } }), {
      'fleet.agent_ttl': '',
    });

    expect(plan.nodes.flatMap(listOptionDropIns)[0]?.text).toBe('[Service]\n');
  });

  it('do not block a start once the code that knew them is gone, and can be removed', () => {
    const base = testPlan();
    const plan = { ...base, nodes: base.nodes.map((node) => withSettings(node, { bygone: 'hi' })) };

    expect(applyToStopped(plan, {}).warnings).toEqual([
      '--set bygone=hi has no effect: the etcd on n1 has no such setting',
    ]);
    expect(applyToStopped(plan, { bygone: '' }).warnings).toEqual([]);
    expect(() => applyToStopped(plan, { bygone: 'bye' })).toThrow('etcd has no such setting');
  });

  it('are not requested again if a rollout has left them on only some nodes', () => {
    const nodes = testPlan({ central: 3, set: { 'max-wals': 3 } }).nodes.map((node, i) =>
      i === 0 ? withSettings(node, { 'max-txn-ops': 4, 'fleet.agent-ttl': '5s' }) : node,
    );

    expect(requestedSettings({ nodes })).toEqual({ 'max-wals': '3' });
  });
});
