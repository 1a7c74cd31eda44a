// Tests etcd settings that apply to all members, whether they come from `set`, drop-ins or
// environment files.
import { describe, expect, it } from 'vitest';
import { checkSpec } from '../../../src/model/planner/check-spec.js';
import { listDifferences, clusterExistsError } from '../../../src/model/planner/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { planToSpec, formatUpCommand } from '../../../src/model/planner/up-command.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { requestedSettings } from '../../../src/model/store-settings/requested-settings.js';
import { storeDropIn } from '../../../src/model/store-settings/store-unit.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '2026-01-01' };
const baseSpec: ClusterSpec = {
  name: 'x',
  central: 2,
  workers: 1,
  cloudConfigs: {},
  ignoreUnknown: false,
};
const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
const planWithSettings = (set: ClusterSpec['set'], overrides: Partial<ClusterSpec> = {}) =>
  makePlan(
    { ...baseSpec, ...overrides, set },
    overrides.store === 'etcd' ? { ...planInputs, etcd } : planInputs,
  );
const nodesHaveVariable = (
  { nodes }: Pick<ClusterPlan, 'nodes'>,
  line: string,
): readonly boolean[] => nodes.map((node) => storeDropIn(node).includes(`Environment="${line}"\n`));
const txnLimit = 'ETCD_MAX_TXN_OPS=64';

/**
 * Returns the warnings about ineffective or overridden settings when a drop-in of `etcd2.service`
 * contains `lines`.
 */
function dropInWarnings(lines: readonly string[], set?: ClusterSpec['set']): readonly string[] {
  const text = `#cloud-config
write_files:
  - path: /etc/etcd.env
    content: |
      ETCD_MAX_TXN_OPS=7
coreos:
  units:
    - name: etcd2.service
      command: start
      drop-ins:
        - name: 40-limits.conf
          content: |
            [Service]
${lines.map((line) => `            ${line}\n`).join('')}`;
  const central = { file: 'c.yaml', text };
  const { warnings } = makePlan(
    { ...baseSpec, central: 1, cloudConfigs: { central }, set },
    planInputs,
  );
  return warnings
    .map((warning) => warning.text)
    .filter((warning) => /has no effect|overrides/.test(warning));
}

describe('a cluster-wide setting', () => {
  it.each(['max-txn-ops', 'ETCD_MAX_TXN_OPS'])(
    'is applied to all members when given as `%s`',
    (name) => {
      const builtinPlan = planWithSettings({ [name]: 64 }).plan;
      const etcdPlan = planWithSettings({ [name]: '64' }, { store: 'etcd' }).plan;

      expect(nodesHaveVariable(builtinPlan, txnLimit)).toEqual([true, true, false]);
      expect(
        nodesHaveVariable({ nodes: [planAddedNode(builtinPlan, 'central')] }, txnLimit),
      ).toEqual([true]);
      expect(nodesHaveVariable(etcdPlan, txnLimit)).toEqual([true, true, false]);
      expect(formatUpCommand(planToSpec(builtinPlan))).toContain(' --set max-txn-ops=64 ');
    },
  );

  it('is not confused with the join settings of an added member, even if that is the only member left', () => {
    const { plan: oldPlan } = planWithSettings({ 'max-txn-ops': 64 }, { central: 1 });
    const added = planAddedNode(oldPlan, 'central');
    const joinEnvironment = {
      ETCD_NAME: 'n2',
      ETCD_INITIAL_CLUSTER: 'n1=http://127.7.0.1:2380,n2=http://127.7.0.2:2380',
      ETCD_INITIAL_CLUSTER_STATE: 'existing',
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://127.7.0.2:2380',
      ETCD_LISTEN_PEER_URLS: 'http://127.7.0.2:2380',
      ETCD_LISTEN_CLIENT_URLS: 'http://127.7.0.2:2379',
      ETCD_ADVERTISE_CLIENT_URLS: 'http://127.7.0.2:2379',
      ETCD_DISCOVERY: '',
    };
    const node = { ...added, environment: { ...added.environment, ...joinEnvironment } };
    const planAfterRemoval = { ...oldPlan, nodes: [node] };

    expect(requestedSettings(planAfterRemoval)).toEqual({ 'max-txn-ops': '64' });
    expect(() => checkSpec(planToSpec(planAfterRemoval))).not.toThrow();
    expect(planAddedNode(planAfterRemoval, 'central').environment).not.toHaveProperty(
      'ETCD_INITIAL_CLUSTER',
    );
  });

  it('takes effect on the next start of an existing cluster', () => {
    const { plan: oldPlan } = planWithSettings(undefined);
    const requestedSpec = { ...baseSpec, set: { 'max-txn-ops': 64 } };

    const newPlan = withCloudConfigs(oldPlan, requestedSpec).plan;
    expect(nodesHaveVariable(newPlan, txnLimit)).toEqual([true, true, false]);
    expect(listDifferences(requestedSpec, newPlan)).toEqual([]);
    expect(listDifferences(baseSpec, newPlan)).toEqual([]);
  });

  it('needs a stopped cluster only if all members must agree on it', () => {
    const { plan } = planWithSettings(undefined);
    const requestedSpec = { ...baseSpec, set: { 'max-txn-ops': 64, failover: 'quick' } };

    expect(listDifferences(requestedSpec, plan)).toEqual(['failover: default -> quick']);
    expect(clusterExistsError(requestedSpec, plan, true).remedies[0]).toBe(
      'corral stop x && corral up x --set failover=quick',
    );
  });

  it.each([
    [{ 'max-txn-op': 64 }, /^--set max-txn-op=64: .* did you mean max-txn-ops\?$/],
    [{ 'max-txn-ops': 'many' }, /^--set max-txn-ops=many: must be a non-negative integer$/],
    [{ 'data-dir': '/tmp' }, /^--set data-dir=\/tmp: this setting is different for each member$/],
    [{ 'enable-v3': false }, /enable-v3=false: must be true: the v3 API can only be disabled/],
    [{ ETCD_ENABLE_V3: '1' }, /enable-v3=1: must be true: the v3 API can only be disabled/],
    [{ 'heartbeat-interval': 1000 }, /-election-timeout\[1000ms\] should be at least as 5 times/],
  ])('rejects %j during planning', (set, message) => {
    expect(() => planWithSettings(set)).toThrow(message);
  });

  it('suggests the corrected command for a misspelled name', () => {
    const remedies = ['corral up x --set max-txn-ops=64 --central 2 --workers 1'];

    expect(() => planWithSettings({ 'max-txn-op': 64 })).toThrow(
      expect.objectContaining({ remedies }),
    );
  });

  it('warns about a setting that has no effect, and gives the reason', () => {
    const text = '--set backend-batch-limit=5 has no effect: Corral has no bbolt database';

    expect(planWithSettings({ 'backend-batch-limit': 5 }).warnings).toContainEqual({
      text: expect.stringContaining(text) as string,
    });
    expect(
      planWithSettings({ 'backend-batch-limit': 5 }, { store: 'etcd' }).warnings,
    ).not.toContainEqual({
      text: expect.stringContaining('has no effect') as string,
    });
  });
});

describe('a setting in a cloud-config', () => {
  it('is reported without its line number if hundreds of settings precede it', () => {
    const warnings = dropInWarnings(
      Array.from({ length: 300 }, (_, i) => `Environment=ETCD_X${i}=1`),
    );

    expect(warnings).toHaveLength(300);
    expect(warnings[0]).toMatch(/^c\.yaml:14 ETCD_X0=1 /);
    expect(warnings[299]).toMatch(/^c\.yaml ETCD_X299=1 /);
  });

  it.each([
    [['Environment=ETCD_MAX_TXN_OPS=9'], []],
    [['Environment=ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379'], []],
    [
      ['Environment=ETCD_MAX_TXN_OP=9'],
      [
        'c.yaml:14 ETCD_MAX_TXN_OP=9 has no effect: etcd has no such variable; did you mean ETCD_MAX_TXN_OPS?',
      ],
    ],
    [
      ['Environment=ETCD_LOGGER=capnslog'],
      [
        'c.yaml:14 ETCD_LOGGER=capnslog has no effect: Corral has only one logger, which writes JSON lines',
      ],
    ],
  ])('gives, for the drop-in lines %j, the warnings %j', (lines, warnings) => {
    expect(dropInWarnings(lines)).toEqual(warnings);
  });

  it('rejects an invalid value and reports its location', () => {
    expect(() => dropInWarnings(['Environment=ETCD_SNAPSHOT_COUNT=many'])).toThrow(
      'c.yaml:14 ETCD_SNAPSHOT_COUNT=many: must be a non-negative integer',
    );
  });

  it('warns that an environment file overrides `--set`', () => {
    const envFileLines = ['EnvironmentFile=-/etc/etcd.env'];

    expect(dropInWarnings(envFileLines)).toEqual([]);
    expect(dropInWarnings(envFileLines, { 'max-txn-ops': 5 })).toEqual([
      'c.yaml:5 ETCD_MAX_TXN_OPS=7 overrides --set',
    ]);
    expect(dropInWarnings([], { 'max-txn-ops': 5 })).toEqual([]);
  });
});
