// Tests what happens when a cloud-config file is edited after its nodes have started.
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readCloudConfig } from '../../../src/model/plan/cloud-config.js';
import {
  listChangedFileWarnings,
  listDifferences,
  clusterExistsError,
} from '../../../src/model/planner/differences.js';
import { makePlan } from '../../../src/model/planner/plan.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { reloadNodeConfig, withCloudConfigs } from '../../../src/model/planner/reload.js';
import { createTempDir } from '../../support/temp-dir.js';
import { testPlan } from '../../support/plan.js';

const planInputs = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
const etcd2Config = (...lines: readonly string[]): string =>
  ['#cloud-config', 'coreos:', '  etcd2:', ...lines.map((line) => `    ${line}`), ''].join('\n');
const originalText = etcd2Config('listen-client-urls: http://0.0.0.0:2379');

function createFixture(): {
  readonly path: string;
  readonly spec: ClusterSpec;
  readonly plan: ClusterPlan;
} {
  const dir = createTempDir();
  const path = join(dir, 'a.yaml');
  writeFileSync(path, originalText);
  const cloudConfigs = { central: readCloudConfig(path) };
  const spec = { name: 'x', central: 2, workers: 1, cloudConfigs, ignoreUnknown: false };
  return { path, spec, plan: testPlan({ central: 2, workers: 1, cloudConfigs }) };
}

describe('reading a cloud-config file', () => {
  it('accepts UTF-16 with a byte order mark and CRLF line endings', () => {
    const { path } = createFixture();
    const utf16Bytes = Buffer.from(`\ufeff${originalText.replaceAll('\n', '\r\n')}`, 'utf16le');
    writeFileSync(path, utf16Bytes);

    expect(readCloudConfig(path).text).toBe(originalText);
  });

  it('does not record a path for a file that is passed as /dev/fd/N', () => {
    const { path } = createFixture();
    const fd = openSync(path, 'r');
    onTestFinished(() => closeSync(fd));
    const file = `/dev/fd/${fd}`;

    expect(readCloudConfig(file)).toEqual({ file, text: originalText });
  });

  it('reports the line and column of invalid UTF-8', () => {
    const { path } = createFixture();
    writeFileSync(path, Buffer.from('#cloud-config\nhostname: caf\xe9\n', 'latin1'));

    expect(() => readCloudConfig(path)).toThrow(
      /^cannot read .*a\.yaml: line 2, column 14: .*0xE9/,
    );
  });
});

describe('reloading the cloud-config on a node restart', () => {
  it('picks up changes to the file', () => {
    const { path, plan } = createFixture();
    const [node] = plan.nodes;
    const newText = etcd2Config('listen-client-urls: http://0.0.0.0:4001');

    expect(reloadNodeConfig(plan, node!)).toEqual({ node, warnings: [] });
    writeFileSync(path, newText);
    const reloaded = reloadNodeConfig(plan, node!);

    expect(reloaded.node.cloudConfig.text).toBe(newText);
    expect(reloaded.node.store).toMatchObject({ ETCD_DISCOVERY: 'http://127.0.0.1:4000/t' });
  });

  it.each([
    [
      'was deleted',
      undefined,
      /^cannot read .*a\.yaml: ENOENT.*; n1 keeps its previous cloud-config until it is restarted with a valid one$/,
    ],
    ['has a syntax error', '#cloud-config\na: [\n', /a\.yaml:\d+:\d+ .*; n1 keeps its previous/],
    [
      'has a misspelled key',
      etcd2Config('discoverry: x'),
      /a\.yaml:4:5 .*"discoverry".*; n1 keeps its previous/,
    ],
    [
      'gives all nodes one hostname',
      `${originalText}hostname: one\n`,
      /sets hostname: one but is used for 2/,
    ],
    [
      'now configures a proxy',
      etcd2Config('proxy: on'),
      /a\.yaml:4 configures etcd2 as a proxy.*; n1 keeps its previous/,
    ],
  ])('keeps the previous cloud-config when the file %s', (_, newText, warning) => {
    const { path, plan } = createFixture();
    const [node] = plan.nodes;
    if (newText === undefined) rmSync(path);
    else writeFileSync(path, newText);

    const reloaded = reloadNodeConfig(plan, node!);

    expect(reloaded.node).toBe(node);
    expect(reloaded.warnings).toEqual([expect.stringMatching(warning)]);
  });

  it('suggests the same correction for a misspelled key as `corral up` does', () => {
    const { path, spec } = createFixture();
    const invalidText = etcd2Config('discoverry: x', 'heartbeat-interval: 50');
    writeFileSync(path, invalidText);
    const cloudConfigs = { central: readCloudConfig(path) };
    const lenientSpec = { ...spec, cloudConfigs, ignoreUnknown: true };
    const { plan, warnings } = makePlan(lenientSpec, planInputs);
    const expectedWarning = `${path}:4:5 unrecognized key "discoverry"; did you mean discovery?`;
    writeFileSync(path, `${invalidText}# changed\n`);

    const reloaded = reloadNodeConfig(plan, plan.nodes[0]!);

    expect(warnings.map((warning) => warning.text)).toContain(expectedWarning);
    expect(reloaded.warnings).toContain(expectedWarning);
  });

  it('keeps the data directory and peer URLs of an existing member', () => {
    const { path, plan } = createFixture();
    writeFileSync(
      path,
      etcd2Config('data-dir: /srv/etcd', 'listen-peer-urls: http://0.0.0.0:9999'),
    );

    const { node, warnings } = reloadNodeConfig(plan, plan.nodes[0]!);

    expect(node.store).toMatchObject({
      ETCD_DATA_DIR: '/var/lib/etcd2',
      ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380,http://0.0.0.0:7001',
    });
    expect(warnings).toContainEqual(
      expect.stringMatching(/a\.yaml:4 a member that already has data keeps its ETCD_DATA_DIR$/),
    );
  });
});

describe('`corral up` on an existing cluster', () => {
  it('reports a changed cloud-config and the nodes that must restart to apply it', () => {
    const { path, plan, spec } = createFixture();
    writeFileSync(path, etcd2Config('heartbeat-interval: 50'));
    const requestedSpec = { ...spec, cloudConfigs: { central: readCloudConfig(path) } };
    const { remedies } = clusterExistsError(requestedSpec, plan, true);

    expect(listDifferences(requestedSpec, plan)).toEqual([
      `central cloud-config: ${path} has changed since n1 n2 started`,
    ]);
    expect(remedies[0]).toBe('corral node restart n1 -n x && corral node restart n2 -n x');
    expect(listDifferences({ ...requestedSpec, kept: ['central'] }, plan)).toEqual([]);
    expect(listDifferences(requestedSpec, plan, false)).toEqual([]);
    expect(withCloudConfigs(plan, requestedSpec).plan.nodes[1]?.cloudConfig.text).toContain(
      'heartbeat',
    );
  });

  it('warns when a cloud-config from an earlier `corral up` is edited, but not when it is deleted', () => {
    const { path, plan, spec } = createFixture();
    const beforeEdit = listChangedFileWarnings({ ...spec, kept: ['central'] }, plan);
    writeFileSync(path, etcd2Config('heartbeat-interval: 50'));
    const afterEdit = listChangedFileWarnings({ ...spec, kept: ['central'] }, plan);
    const otherRole = listChangedFileWarnings({ ...spec, kept: ['worker'] }, plan);
    rmSync(path);

    expect([
      beforeEdit,
      otherRole,
      listChangedFileWarnings({ ...spec, kept: ['central'] }, plan),
    ]).toEqual([[], [], []]);
    expect(afterEdit).toEqual([
      `central cloud-config: ${path} has changed since n1 n2 started: ` +
        'corral node restart n1 -n x && corral node restart n2 -n x',
    ]);
  });

  it('suggests stopping the cluster to switch to another preset', () => {
    const { spec } = createFixture();
    const plan = testPlan({ central: 2, workers: 1 });
    const requestedSpec = { ...spec, cloudConfigs: {}, preset: 'production' } as const;
    const { remedies } = clusterExistsError(requestedSpec, plan, true);

    const { plan: newPlan } = withCloudConfigs(plan, requestedSpec);

    expect(remedies.slice(0, 2)).toEqual([
      'corral stop x && corral up x --preset production',
      expect.stringContaining('corral up x --recreate --preset production --'),
    ]);
    expect(newPlan.nodes.map(({ cloudConfig }) => cloudConfig.file)).toEqual(
      ['central', 'central', 'worker'].map((role) => `built-in production ${role}.yaml`),
    );
  });

  it("suggests `corral node add` or `corral node rm` when the requested node count differs from the cluster's", () => {
    const { plan, spec } = createFixture();
    const moreWorkersError = clusterExistsError({ ...spec, workers: 3 }, plan, true);
    const fewerNodesError = clusterExistsError({ ...spec, central: 1, workers: 0 }, plan, true);

    expect(moreWorkersError.remedies[0]).toBe(
      'for i in $(seq 2); do corral node add --role worker -n x || break; done',
    );
    expect(fewerNodesError.remedies.slice(0, 2)).toEqual([
      'corral node rm n2 -n x',
      'corral node rm w1 -n x',
    ]);
  });
});
