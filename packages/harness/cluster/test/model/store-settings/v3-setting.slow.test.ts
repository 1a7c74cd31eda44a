// Tests enabling the v3 API of Corral's store, keeping that setting, and serving v3 clients.
import { describe, it, onTestFinished } from 'vitest';
import { withCloudConfigs } from '../../../src/model/planner/reload.js';
import { listDifferences, clusterExistsError } from '../../../src/model/planner/differences.js';
import { makePlan, planAddedNode } from '../../../src/model/planner/plan.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import { connectV3 } from '../../../src/client/store-clients.js';
import { requireApi } from '../../../src/model/store-adapters/require-api.js';
import { storeDropIn } from '../../../src/model/store-settings/store-unit.js';
import { servesV3 } from '../../../src/model/store-settings/v3-setting.js';
import { expect, test as baseTest } from '../../../src/vitest.js';
import { captureStdio } from '../../support/stdio.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 'tok', createdAt: '2026-01-01' };
const baseSpec = { name: 'x', central: 1, workers: 1, cloudConfigs: {}, ignoreUnknown: false };
const v3Spec: ClusterSpec = { ...baseSpec, enableV3: true };
/** The spec that an older version of Corral used when the v3 API was not requested. */
const legacySpec: ClusterSpec = { ...baseSpec, enableV3: false };
const specWithV3DropIn = (value: string): ClusterSpec => {
  const dropIn = `[Service]\\nEnvironment=ETCD_ENABLE_V3=${value}`;
  const unit = `{name: etcd2.service, command: start, drop-ins: [{name: a.conf, content: "${dropIn}"}]}`;
  const central = { file: 'c.yaml', text: `#cloud-config\ncoreos: {units: [${unit}]}\n` };
  return { ...baseSpec, cloudConfigs: { central } };
};
const nodesEnableV3 = ({ nodes }: Pick<ClusterPlan, 'nodes'>): readonly boolean[] =>
  nodes.map((node) => storeDropIn(node).includes('Environment="ETCD_ENABLE_V3=true"\n'));

describe('the v3 API of a new cluster', () => {
  const { plan } = makePlan(baseSpec, planInputs);

  it('is enabled on all nodes by default, including added ones', () => {
    const added = planAddedNode(plan, 'central');

    expect(nodesEnableV3(plan)).toEqual([true, true]);
    expect(nodesEnableV3({ nodes: [added] })).toEqual([true]);
    expect(makePlan(v3Spec, planInputs)).toEqual(makePlan(baseSpec, planInputs));
  });

  it('can be disabled by a cloud-config unless `enableV3` is set', () => {
    const customPlan = makePlan(specWithV3DropIn('false'), planInputs).plan;

    expect(servesV3(customPlan)).toBe(false);
    expect(listDifferences({ ...baseSpec, kept: ['central'] }, customPlan)).toEqual([]);
    expect(
      servesV3(makePlan({ ...specWithV3DropIn('false'), enableV3: true }, planInputs).plan),
    ).toBe(true);
  });

  it('needs no setting on a real etcd', () => {
    const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
    const etcdPlan = makePlan({ ...v3Spec, store: 'etcd' }, { ...planInputs, etcd }).plan;

    expect(nodesEnableV3(etcdPlan)).toEqual([false, false]);
    expect(listDifferences({ ...v3Spec, store: 'etcd' }, etcdPlan)).toEqual([]);
  });
});

describe('a cluster that was booted without the v3 API', () => {
  const { plan } = makePlan(legacySpec, planInputs);

  it('keeps the v3 API disabled, including on added nodes', () => {
    expect(nodesEnableV3(plan)).toEqual([false, false]);
    expect(nodesEnableV3({ nodes: [planAddedNode(plan, 'central')] })).toEqual([false]);
    expect(listDifferences(baseSpec, plan)).toEqual([]);
    expect(nodesEnableV3(withCloudConfigs(plan, baseSpec).plan)).toEqual([false, false]);
  });

  it('requires a restart to enable the v3 API', () => {
    const newPlan = withCloudConfigs(plan, v3Spec).plan;

    expect(listDifferences(v3Spec, plan)).toEqual(['v3 API: off -> on']);
    expect(clusterExistsError(v3Spec, plan, true).remedies[0]).toBe(
      'corral stop x && corral up x --enable-v3',
    );
    expect(listDifferences(v3Spec, plan, false)).toEqual([]);
    expect(nodesEnableV3(newPlan)).toEqual([true, true]);
    expect(listDifferences(v3Spec, newPlan)).toEqual([]);
  });

  it('explains how to enable the v3 API when a v3 client is requested', () => {
    const connect = (): unknown => connectV3(plan, stoppedStatus(plan), {});

    expect(connect).toThrow(/^"x" has no v3 API: boot it with enableV3: true, or with --enable-v3/);
  });

  it('already satisfies `--enable-v3` if its cloud-config enables the API', () => {
    const customPlan = makePlan(specWithV3DropIn('1'), planInputs).plan;

    expect(servesV3(customPlan)).toBe(true);
    expect(listDifferences({ ...v3Spec, kept: ['central'] }, customPlan)).toEqual([]);
  });
});

describe('a running cluster', () => {
  const test = baseTest.extend('spec', { central: 1 });

  test('serves v3 clients after adding a member and restarting', async ({ cluster }) => {
    const { clientUrls } = await cluster.resolve('n1');
    await requireApi(cluster.plan, clientUrls[0] ?? '', 'v3');
    const oldClient = await cluster.etcd3();
    const { revision } = await oldClient.put('color', 'blue');
    oldClient.close();
    await cluster.addNode('central');
    await cluster.stop();
    await cluster.start();

    const newClient = await cluster.etcd3();
    onTestFinished(() => newClient.close());

    const stdio = captureStdio();
    const ETCDCTL_ENDPOINTS = newClient.endpoints.join(',');
    const args = ['etcdctl', 'get', 'color'];
    const environment = { ...process.env, ETCDCTL_API: '3', ETCDCTL_ENDPOINTS };
    await cluster.runHere(args, stdio, environment);

    expect(newClient.endpoints).toHaveLength(2);
    expect(stdio.out()).toBe('color\nblue\n');
    expect(await newClient.get('color')).toMatchObject({ value: 'blue', modRevision: revision });
  });
});
