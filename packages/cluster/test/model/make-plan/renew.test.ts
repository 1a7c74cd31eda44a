// Tests cloud-config files that have changed since their nodes started.
import { closeSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { readCloudConfig } from '../../../src/model/plan/cloud-config.js';
import {
  changedFiles,
  differences,
  existsError,
} from '../../../src/model/make-plan/differences.js';
import { makePlan } from '../../../src/model/make-plan/plan.js';
import type { ClusterPlan, ClusterSpec } from '../../../src/model/plan/cluster-plan.js';
import { renewNode, withCloudConfigs } from '../../../src/model/make-plan/renew.js';
import { temporaryFolder } from '../../support/folder.js';
import { planOf } from '../../support/plan.js';

const given = { number: 7, discoveryPort: 4000, token: 't', createdAt: '' };
const text = (...lines: readonly string[]): string =>
  ['#cloud-config', 'coreos:', '  etcd2:', ...lines.map((line) => `    ${line}`), ''].join('\n');
const first = text('listen-client-urls: http://0.0.0.0:2379');

function saved(): {
  readonly path: string;
  readonly spec: ClusterSpec;
  readonly plan: ClusterPlan;
} {
  const folder = temporaryFolder();
  const path = join(folder, 'a.yaml');
  writeFileSync(path, first);
  const cloudConfigs = { central: readCloudConfig(path) };
  const spec = { name: 'x', central: 2, workers: 1, cloudConfigs, ignoreUnknown: false };
  return { path, spec, plan: planOf({ central: 2, workers: 1, cloudConfigs }) };
}

describe('reading a cloud-config file', () => {
  it('accepts UTF-16 with a byte order mark and CRLF line endings', () => {
    const { path } = saved();
    const windows = Buffer.from(`\ufeff${first.replaceAll('\n', '\r\n')}`, 'utf16le');
    writeFileSync(path, windows);

    expect(readCloudConfig(path).text).toBe(first);
  });

  it('keeps no path for a file passed as a file descriptor', () => {
    const { path } = saved();
    const fd = openSync(path, 'r');
    onTestFinished(() => closeSync(fd));
    const file = `/dev/fd/${fd}`;

    expect(readCloudConfig(file)).toEqual({ file, text: first });
  });

  it('reports the line and column of invalid UTF-8', () => {
    const { path } = saved();
    writeFileSync(path, Buffer.from('#cloud-config\nhostname: caf\xe9\n', 'latin1'));

    expect(() => readCloudConfig(path)).toThrow(
      /^cannot read .*a\.yaml: line 2, column 14: .*0xE9/,
    );
  });
});

describe('reloading the cloud-config on a node restart', () => {
  it('picks up changes to the file', () => {
    const { path, plan } = saved();
    const [node] = plan.nodes;
    const changed = text('listen-client-urls: http://0.0.0.0:4001');

    expect(renewNode(plan, node!)).toEqual({ node, warnings: [] });
    writeFileSync(path, changed);
    const renewed = renewNode(plan, node!);

    expect(renewed.node.cloudConfig.text).toBe(changed);
    expect(renewed.node.store).toMatchObject({ ETCD_DISCOVERY: 'http://127.0.0.1:4000/t' });
  });

  it.each([
    [
      'was deleted',
      undefined,
      /^cannot read .*a\.yaml: ENOENT.*; n1 keeps its previous cloud-config$/,
    ],
    ['has a syntax error', '#cloud-config\na: [\n', /a\.yaml:\d+:\d+ .*; n1 keeps its previous/],
    [
      'has a misspelled key',
      text('discoverry: x'),
      /a\.yaml:4:5 .*"discoverry".*; n1 keeps its previous/,
    ],
    [
      'gives all nodes one hostname',
      `${first}hostname: one\n`,
      /sets hostname: one but is used for 2/,
    ],
    [
      'now configures a proxy',
      text('proxy: on'),
      /a\.yaml:4 configures etcd2 as a proxy.*; n1 keeps its previous/,
    ],
  ])('keeps the previous cloud-config when the file %s', (_, now, warning) => {
    const { path, plan } = saved();
    const [node] = plan.nodes;
    if (now === undefined) rmSync(path);
    else writeFileSync(path, now);

    const renewed = renewNode(plan, node!);

    expect(renewed.node).toBe(node);
    expect(renewed.warnings).toEqual([expect.stringMatching(warning)]);
  });

  it('suggests the same correction for a misspelled key as corral up', () => {
    const { path, spec } = saved();
    const wrong = text('discoverry: x', 'heartbeat-interval: 50');
    writeFileSync(path, wrong);
    const cloudConfigs = { central: readCloudConfig(path) };
    const lenient = { ...spec, cloudConfigs, ignoreUnknown: true };
    const { plan, warnings } = makePlan(lenient, given);
    const told = `${path}:4:5 unrecognized key "discoverry"; did you mean discovery?`;
    writeFileSync(path, `${wrong}# changed\n`);

    const renewed = renewNode(plan, plan.nodes[0]!);

    expect(warnings.map((one) => one.text)).toContain(told);
    expect(renewed.warnings).toContain(told);
  });

  it('keeps the data directory and peer URLs of an existing member', () => {
    const { path, plan } = saved();
    writeFileSync(path, text('data-dir: /srv/etcd', 'listen-peer-urls: http://0.0.0.0:9999'));

    const { node, warnings } = renewNode(plan, plan.nodes[0]!);

    expect(node.store).toMatchObject({
      ETCD_DATA_DIR: '/var/lib/etcd2',
      ETCD_LISTEN_PEER_URLS: 'http://0.0.0.0:2380,http://0.0.0.0:7001',
    });
    expect(warnings).toContainEqual(
      expect.stringMatching(/a\.yaml:4 a member that already has data keeps its ETCD_DATA_DIR$/),
    );
  });
});

describe('corral up on an existing cluster', () => {
  it('reports a changed file and the nodes that have not read it', () => {
    const { path, plan, spec } = saved();
    writeFileSync(path, text('heartbeat-interval: 50'));
    const asked = { ...spec, cloudConfigs: { central: readCloudConfig(path) } };
    const { remedies } = existsError(asked, plan, true);

    expect(differences(asked, plan)).toEqual([
      `central cloud-config: ${path} has changed since n1 n2 started`,
    ]);
    expect(remedies[0]).toBe('corral node restart n1 -n x && corral node restart n2 -n x');
    expect(differences({ ...asked, kept: ['central'] }, plan)).toEqual([]);
    expect(differences(asked, plan, false)).toEqual([]);
    expect(withCloudConfigs(plan, asked).plan.nodes[1]?.cloudConfig.text).toContain('heartbeat');
  });

  it('reports changes to a file from an earlier run, unless it was deleted', () => {
    const { path, plan, spec } = saved();
    const same = changedFiles({ ...spec, kept: ['central'] }, plan);
    writeFileSync(path, text('heartbeat-interval: 50'));
    const changed = changedFiles({ ...spec, kept: ['central'] }, plan);
    const others = changedFiles({ ...spec, kept: ['worker'] }, plan);
    rmSync(path);

    expect([same, others, changedFiles({ ...spec, kept: ['central'] }, plan)]).toEqual([
      [],
      [],
      [],
    ]);
    expect(changed).toEqual([
      `central cloud-config: ${path} has changed since n1 n2 started: ` +
        'corral node restart n1 -n x && corral node restart n2 -n x',
    ]);
  });

  it('suggests stopping the cluster to switch to another preset', () => {
    const { spec } = saved();
    const plan = planOf({ central: 2, workers: 1 });
    const asked = { ...spec, cloudConfigs: {}, preset: 'production' } as const;
    const { remedies } = existsError(asked, plan, true);

    const { plan: next } = withCloudConfigs(plan, asked);

    expect(remedies.slice(0, 2)).toEqual([
      'corral stop x && corral up x --preset production',
      expect.stringContaining('corral up x --recreate --preset production --'),
    ]);
    expect(next.nodes.map(({ cloudConfig }) => cloudConfig.file)).toEqual(
      ['central', 'central', 'worker'].map((role) => `built-in production ${role}.yaml`),
    );
  });

  it('suggests node add and node rm for different node counts', () => {
    const { plan, spec } = saved();
    const more = existsError({ ...spec, workers: 3 }, plan, true);
    const fewer = existsError({ ...spec, central: 1, workers: 0 }, plan, true);

    expect(more.remedies[0]).toBe(
      'for i in $(seq 2); do corral node add --role worker -n x || break; done',
    );
    expect(fewer.remedies.slice(0, 2)).toEqual([
      'corral node rm n2 -n x',
      'corral node rm w1 -n x',
    ]);
  });
});
