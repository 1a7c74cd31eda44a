// Tests the v3 API of Corral's store: how it is requested, how the setting is kept, and that it
// serves clients.
import { describe, it, onTestFinished } from 'vitest';
import { withCloudConfigs } from '../../../src/model/make-plan/renew.js';
import { differences, existsError } from '../../../src/model/make-plan/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/make-plan/plan.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { connectV3 } from '../../../src/client/store-clients.js';
import { requireApi } from '../../../src/model/ask-stores/require-api.js';
import { storeDropIn } from '../../../src/model/store-settings/store-unit.js';
import { servesV3 } from '../../../src/model/store-settings/v3-setting.js';
import { expect, test } from '../../../src/vitest.js';
import { keptEnds } from '../../support/ends.js';

const given = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '2026-01-01' };
const plain = { name: 'x', central: 1, workers: 1, cloudConfigs: {}, ignoreUnknown: false };
const asked: ClusterSpec = { ...plain, enableV3: true };
/** The spec of a cluster that an older version created without being asked for the v3 API. */
const old: ClusterSpec = { ...plain, enableV3: false };
const withVariable = (value: string): ClusterSpec => {
  const dropIn = `[Service]\\nEnvironment=ETCD_ENABLE_V3=${value}`;
  const unit = `{name: etcd2.service, command: start, drop-ins: [{name: a.conf, content: "${dropIn}"}]}`;
  const central = { file: 'c.yaml', text: `#cloud-config\ncoreos: {units: [${unit}]}\n` };
  return { ...plain, cloudConfigs: { central } };
};
const told = ({ nodes }: Pick<ClusterPlan, 'nodes'>): readonly boolean[] =>
  nodes.map((node) => storeDropIn(node).includes('Environment="ETCD_ENABLE_V3=true"\n'));

describe('the v3 API of a new cluster', () => {
  const { plan } = makePlan(plain, given);

  it('is enabled on all nodes by default, including added ones', () => {
    const added = planAddedNode(plan, 'central');

    expect(told(plan)).toEqual([true, true]);
    expect(told({ nodes: [added] })).toEqual([true]);
    expect(makePlan(asked, given)).toEqual(makePlan(plain, given));
  });

  it('can be disabled by a cloud-config unless enableV3 is set', () => {
    const own = makePlan(withVariable('false'), given).plan;

    expect(servesV3(own)).toBe(false);
    expect(differences({ ...plain, kept: ['central'] }, own)).toEqual([]);
    expect(servesV3(makePlan({ ...withVariable('false'), enableV3: true }, given).plan)).toBe(true);
  });

  it('needs no setting on a real etcd', () => {
    const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
    const real = makePlan({ ...asked, store: 'etcd' }, { ...given, etcd }).plan;

    expect(told(real)).toEqual([false, false]);
    expect(differences({ ...asked, store: 'etcd' }, real)).toEqual([]);
  });
});

describe('a cluster that was booted without the v3 API', () => {
  const { plan } = makePlan(old, given);

  it('keeps it disabled, including on added nodes', () => {
    expect(told(plan)).toEqual([false, false]);
    expect(told({ nodes: [planAddedNode(plan, 'central')] })).toEqual([false]);
    expect(differences(plain, plan)).toEqual([]);
    expect(told(withCloudConfigs(plan, plain).plan)).toEqual([false, false]);
  });

  it('requires a restart to enable it', () => {
    const next = withCloudConfigs(plan, asked).plan;

    expect(differences(asked, plan)).toEqual(['v3 API: off -> on']);
    expect(existsError(asked, plan, true).remedies[0]).toBe(
      'corral stop x && corral up x --enable-v3',
    );
    expect(differences(asked, plan, false)).toEqual([]);
    expect(told(next)).toEqual([true, true]);
    expect(differences(asked, next)).toEqual([]);
  });

  it('explains how to enable it when a v3 client is requested', () => {
    const refused = (): unknown => connectV3(plan, stoppedStatus(plan), {});

    expect(refused).toThrow(/^"x" has no v3 API: boot it with enableV3: true, or with --enable-v3/);
  });

  it('reports no difference if its cloud-config enables it', () => {
    const own = makePlan(withVariable('1'), given).plan;

    expect(servesV3(own)).toBe(true);
    expect(differences({ ...asked, kept: ['central'] }, own)).toEqual([]);
  });
});

describe('a running cluster', () => {
  test.override('spec', { central: 1 });

  test('serves v3 clients after adding a member and restarting', async ({ cluster }) => {
    const { clientUrls } = await cluster.resolve('n1');
    await requireApi(cluster.plan, clientUrls[0] ?? '', 'v3');
    const before = await cluster.etcd3();
    const { revision } = await before.put('color', 'blue');
    before.close();
    await cluster.addNode('central');
    await cluster.stop();
    await cluster.start();

    const after = await cluster.etcd3();
    onTestFinished(() => after.close());

    const ends = keptEnds();
    const ETCDCTL_ENDPOINTS = after.endpoints.join(',');
    const words = ['etcdctl', 'get', 'color'];
    const environment = { ...process.env, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS };
    await cluster.runHere(words, ends, environment);

    expect(after.endpoints).toHaveLength(2);
    expect(ends.out()).toBe('color\nblue\n');
    expect(await after.get('color')).toMatchObject({ value: 'blue', modRevision: revision });
  });
});
