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

describe('a plan', () => {
  const { plan } = makePlan(plain, given);

  it('has the v3 API on every node, also on one that is added; the option changes nothing', () => {
    const added = planAddedNode(plan, 'central');

    expect(told(plan)).toEqual([true, true]);
    expect(told({ nodes: [added] })).toEqual([true]);
    expect(makePlan(asked, given)).toEqual(makePlan(plain, given));
  });

  it('has no v3 API where a cloud-config turns it off, and does not differ from what was asked for', () => {
    const own = makePlan(withVariable('false'), given).plan;

    expect(servesV3(own)).toBe(false);
    expect(differences({ ...plain, kept: ['central'] }, own)).toEqual([]);
    expect(servesV3(makePlan({ ...withVariable('false'), enableV3: true }, given).plan)).toBe(true);
  });

  it('tells a real etcd nothing, which serves it in any case', () => {
    const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
    const real = makePlan({ ...asked, store: 'etcd' }, { ...given, etcd }).plan;

    expect(told(real)).toEqual([false, false]);
    expect(differences({ ...asked, store: 'etcd' }, real)).toEqual([]);
  });
});

describe('a cluster that was booted without the v3 API', () => {
  const { plan } = makePlan(old, given);

  it('stays so, also its new nodes', () => {
    expect(told(plan)).toEqual([false, false]);
    expect(told({ nodes: [planAddedNode(plan, 'central')] })).toEqual([false]);
    expect(differences(plain, plan)).toEqual([]);
    expect(told(withCloudConfigs(plan, plain).plan)).toEqual([false, false]);
  });

  it('differs while it runs, and takes it when it starts', () => {
    const next = withCloudConfigs(plan, asked).plan;

    expect(differences(asked, plan)).toEqual(['v3 API: off -> on']);
    expect(existsError(asked, plan, true).remedies[0]).toBe(
      'corral stop x && corral up x --enable-v3',
    );
    expect(differences(asked, plan, false)).toEqual([]);
    expect(told(next)).toEqual([true, true]);
    expect(differences(asked, next)).toEqual([]);
  });

  it('has no client of it, and says what it lacks', () => {
    const refused = (): unknown => connectV3(plan, stoppedStatus(plan), {});

    expect(refused).toThrow(/^"x" has no v3 API: boot it with enableV3: true, or with --enable-v3/);
  });

  it('does not differ where its cloud-config has it', () => {
    const own = makePlan(withVariable('1'), given).plan;

    expect(servesV3(own)).toBe(true);
    expect(differences({ ...asked, kept: ['central'] }, own)).toEqual([]);
  });
});

describe('a member', () => {
  test.override('spec', { central: 1 });

  test('serves clients of the v3 API, also after a stop, and so does one that is added', async ({
    cluster,
  }) => {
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
