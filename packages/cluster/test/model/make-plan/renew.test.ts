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

describe('a cloud-config on disk', () => {
  it('is read as editors save it', () => {
    const { path } = saved();
    const windows = Buffer.from(`\ufeff${first.replaceAll('\n', '\r\n')}`, 'utf16le');
    writeFileSync(path, windows);

    expect(readCloudConfig(path).text).toBe(first);
  });

  it('is read once where the shell has opened it, as in central=/dev/stdin < FILE', () => {
    const { path } = saved();
    const fd = openSync(path, 'r');
    onTestFinished(() => closeSync(fd));
    const file = `/dev/fd/${fd}`;

    expect(readCloudConfig(file)).toEqual({ file, text: first });
  });

  it('that is no text is refused with line and column', () => {
    const { path } = saved();
    writeFileSync(path, Buffer.from('#cloud-config\nhostname: caf\xe9\n', 'latin1'));

    expect(() => readCloudConfig(path)).toThrow(
      /^cannot read .*a\.yaml: line 2, column 14: .*0xE9/,
    );
  });
});

describe('a node that starts again', () => {
  it('has what its file says by then', () => {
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
    ['is gone', undefined, /^cannot read .*a\.yaml: ENOENT.*; n1 keeps its previous cloud-config$/],
    ['is broken', '#cloud-config\na: [\n', /a\.yaml:\d+:\d+ .*; n1 keeps its previous/],
    [
      'has a mistake in a key',
      text('discoverry: x'),
      /a\.yaml:4:5 .*"discoverry".*; n1 keeps its previous/,
    ],
    ['names all nodes the same', `${first}hostname: one\n`, /sets hostname: one but is used for 2/],
    [
      'is for a worker now',
      text('proxy: on'),
      /a\.yaml:4 configures etcd2 as a proxy.*; n1 keeps its previous/,
    ],
  ])('keeps what it had when the file %s', (_, now, warning) => {
    const { path, plan } = saved();
    const [node] = plan.nodes;
    if (now === undefined) rmSync(path);
    else writeFileSync(path, now);

    const renewed = renewNode(plan, node!);

    expect(renewed.node).toBe(node);
    expect(renewed.warnings).toEqual([expect.stringMatching(warning)]);
  });

  it('is told of a mistake in a key what up tells: what was probably meant', () => {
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

  it('keeps its data and the address that other members know', () => {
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

describe('what up says of a cluster that is there', () => {
  it('that its file has changed, and which nodes have not read it', () => {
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

  it('that a file nobody named again has changed, unless it is gone', () => {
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

  it('that it has another preset, which it takes once it is stopped', () => {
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

  it('how nodes are added and removed without a loss', () => {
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
