// Tests which clusters get the defaults of etcd 3.6, and which keep those of etcd 2.3.
import { describe, expect, it } from 'vitest';
import { describeForExport } from '../../../src/client/export/describe.js';
import { checkSpec } from '../../../src/model/planner/check-spec.js';
import { listDifferences } from '../../../src/model/planner/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { planToSpec, formatUpCommand } from '../../../src/model/planner/up-command.js';
import type { ClusterPlan, ClusterSpec, NodePlan } from '../../../src/model/plan/cluster-plan.js';
import { presetLayouts, presets } from '../../../src/model/plan/presets.js';
import { storeVariables } from '../../../src/model/store-settings/store-settings.js';
import { testPlan } from '../../support/plan.js';

const configWithEtcd2 = {
  file: 'own.yaml',
  text: '#cloud-config\ncoreos:\n  etcd2:\n    snapshot-count: 99\n',
};
const configWithUnitOnly = {
  file: 'unit.yaml',
  text: '#cloud-config\ncoreos:\n  units:\n    - name: etcd2.service\n      command: start\n',
};

const configWithOldDefaults = {
  file: 'old.yaml',
  text: `${configWithUnitOnly.text}      drop-ins:\n        - name: 40.conf\n          content: "[Service]\\nEnvironment=ETCD_DEFAULTS=2.3"\n`,
};

const defaultsVersion = (node: NodePlan): string =>
  storeVariables(node)?.get('ETCD_DEFAULTS') ?? '2.3';

/** Returns the distinct values of ETCD_DEFAULTS across all members, including a newly added one. */
function memberDefaults(plan: ClusterPlan): readonly string[] {
  const members = plan.nodes.filter(({ role }) => role === 'central');
  return [...new Set([...members, planAddedNode(plan, 'central')].map(defaultsVersion))];
}

/** Returns a plan as an earlier release stored it. */
function createLegacyPlan(extraEnvironment: Record<string, string> = {}): ClusterPlan {
  const plan = testPlan({ central: 3, workers: 0 });
  const nodes = plan.nodes.map((node) => {
    return {
      ...node,
      environment: { ETCD_NAME: node.name, ETCD_ENABLE_V3: 'true', ...extraEnvironment },
    };
  });
  return { ...plan, nodes };
}

describe('etcd defaults of a new cluster', () => {
  it.each(presets)('uses the 3.6 defaults with the `%s` preset', (preset) => {
    const { central, workers } = presetLayouts[preset];
    const { nodes } = testPlan({ preset, central, workers, runtime: 'docker' });

    expect(nodes.slice(0, central).map(defaultsVersion)).toEqual(Array(central).fill('3.6'));
  });

  it.each<readonly [string, Partial<ClusterSpec>, string]>([
    ['no option', {}, '3.6'],
    [
      'only a worker cloud-config',
      { workers: 1, cloudConfigs: { worker: configWithEtcd2 } },
      '3.6',
    ],
    [
      'a cloud-config without coreos.etcd2',
      { cloudConfigs: { central: configWithUnitOnly } },
      '3.6',
    ],
    ['a cloud-config with coreos.etcd2', { cloudConfigs: { central: configWithEtcd2 } }, '3.6'],
    [
      'coreos.etcd2 and --set',
      { cloudConfigs: { central: configWithEtcd2 }, set: { defaults: '2.3' } },
      '2.3',
    ],
    ['only --set', { set: { defaults: '2.3' } }, '2.3'],
    ['no v3 API', { enableV3: false }, '3.6'],
    ['coreos.etcd2 on one node', { cloudConfigs: { n2: configWithEtcd2 } }, '3.6'],
    ['ETCD_DEFAULTS in a drop-in', { cloudConfigs: { central: configWithOldDefaults } }, '2.3'],
  ])('picks the expected defaults with %s', (_label, spec, defaults) => {
    const plan = testPlan({ central: 3, ...spec });
    const derivedSpec = { ...planToSpec(plan), enableV3: spec.enableV3 };

    expect(memberDefaults(plan)).toEqual([defaults]);
    expect(listDifferences(derivedSpec, plan)).toEqual([]);
    expect(memberDefaults(testPlan(derivedSpec))).toEqual([defaults]);
    expect(formatUpCommand(derivedSpec).includes('--set')).toBe(spec.set !== undefined);
  });

  it('uses the 2.3 defaults if coreos.etcd2 turns strict-reconfig-check off', () => {
    const text = `${configWithEtcd2.text}    strict-reconfig-check: false\n`;
    const [node] = testPlan({ cloudConfigs: { central: { ...configWithEtcd2, text } } }).nodes;

    expect(defaultsVersion(node!)).toBe('2.3');
  });

  it("gives a node with its own file the defaults that the members' file sets", () => {
    const text = configWithOldDefaults.text.replace('2.3', '3.6');
    const plan = testPlan({ cloudConfigs: { central: { ...configWithOldDefaults, text } } });

    expect(defaultsVersion(planAddedNode(plan, 'central', configWithEtcd2))).toBe('3.6');
  });

  it.each(['defaults', 'ETCD_DEFAULTS'])('rejects an empty value for the `%s` setting', (name) => {
    const spec = { ...planToSpec(testPlan({ central: 1 })), set: { [name]: '' } };

    expect(() => checkSpec(spec)).toThrow('--set defaults=: must be 3.6 or 2.3');
  });

  it('exports ETCD_DEFAULTS, unless the export targets a real etcd', () => {
    const plan = testPlan({ central: 1, workers: 0 });
    const etcdExport = describeForExport(plan, { store: 'etcd' });

    expect(describeForExport(plan).nodes).toMatchObject([
      { settings: { ETCD_DEFAULTS: '3.6' }, asked: { ETCD_DEFAULTS: '3.6' } },
    ]);
    expect(JSON.stringify(etcdExport)).not.toContain('DEFAULTS');
  });
});

describe('a cluster from an earlier release', () => {
  it('keeps the 2.3 defaults until `--set` changes them', () => {
    const plan = createLegacyPlan();
    const spec = planToSpec(plan);

    expect(listDifferences(spec, plan)).toEqual([]);
    expect(memberDefaults(withCloudConfigs(plan, spec).plan)).toEqual(['2.3']);
    const updatedPlan = withCloudConfigs(plan, { ...spec, set: { defaults: '3.6' } }).plan;
    expect(memberDefaults(updatedPlan)).toEqual(['3.6']);
  });

  it('is accepted even if its plan contains `enable-v2=false`', () => {
    expect(() =>
      checkSpec(planToSpec(createLegacyPlan({ ETCD_ENABLE_V2: 'false' }))),
    ).not.toThrow();
  });
});

describe('settings that have no effect', () => {
  const planInputs = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '2026-01-01' };
  const baseSpec = { name: 'x', central: 1, workers: 1, cloudConfigs: {}, ignoreUnknown: false };
  const planWarnings = (overrides: Partial<ClusterSpec>): readonly string[] =>
    makePlan({ ...baseSpec, ...overrides }, planInputs).warnings.map(({ text }) => text);

  it.each(['enable-v2', 'ETCD_ENABLE_V2'])('rejects `%s=false`, except for a real etcd', (name) => {
    const set = { [name]: false };

    expect(() => planWarnings({ set })).toThrow(
      '--set enable-v2=false: a cluster always serves the v2',
    );
    expect(() => checkSpec({ ...baseSpec, set, store: 'etcd' })).not.toThrow();
    expect(planWarnings({ set: { [name]: true } })).toEqual([]);
  });

  it('warns about a proxy setting without workers, or one that needs the v3 API when it is disabled', () => {
    expect(planWarnings({ workers: 0, set: { 'proxy-dial-timeout': 5 } })).toEqual([
      expect.stringMatching(/^--set proxy-dial-timeout=5 has no effect: only workers read/),
    ]);
    expect(
      planWarnings({ enableV3: false, set: { 'max-txn-ops': 5, 'snapshot-count': 5 } }),
    ).toEqual([
      '--set max-txn-ops=5 has no effect: the members read it only when they serve the v3 API',
    ]);
  });

  it.each([
    ['client-cert-auth', true, 'no member listens on an https URL'],
    ['peer-auto-tls', true, 'no member listens on an https URL'],
    ['bump-revision', 1000, 'it only applies to data imported with --from'],
  ])(
    'warns that `%s` has no effect if the cluster does not use the related feature',
    (name, value, reason) => {
      expect(planWarnings({ set: { [name]: value } })).toEqual([
        expect.stringContaining(`--set ${name}=${value} has no effect: ${reason}`),
      ]);
    },
  );

  it('warns about ineffective settings in a cloud-config', () => {
    const line = 'Environment=ETCD_ENABLE_V2=false ETCD_ENABLE_V3=false ETCD_MAX_TXN_OPS=5';
    const dropIn = `      drop-ins:\n        - name: 40.conf\n          content: "[Service]\\n${line}"\n`;
    const central = { ...configWithUnitOnly, text: `${configWithUnitOnly.text}${dropIn}` };

    expect(planWarnings({ cloudConfigs: { central } })).toEqual(
      expect.arrayContaining([
        expect.stringMatching(/ETCD_ENABLE_V2=false has no effect: .* always serve the v2 API/),
        expect.stringMatching(/ETCD_MAX_TXN_OPS=5 has no effect: .* serve the v3 API/),
      ]),
    );
  });
});
