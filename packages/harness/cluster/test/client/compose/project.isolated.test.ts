// Tests how a Compose project is loaded beside stored clusters, with a fake Compose and a fake engine.
import { realpathSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import type { ComposeConfig } from '../../../src/client/compose/config.js';
import { loadComposeProject } from '../../../src/client/compose/project.js';
import { ClusterState } from '../../../src/model/state/cluster-state.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

vi.mock('@corral/images/engine', async (original) => {
  const dial = (_: unknown, respond: (error: null, info: object) => void): void =>
    respond(null, { Config: {}, RootFS: {} });
  const connectEngine = () => ({ docker: { modem: { dial }, info: () => ({}) } });
  return { ...(await original<object>()), connectEngine };
});
vi.mock('../../../src/daemon/rpc/control-socket.js', () => ({
  isDaemonListening: ({ name }: ClusterState) => name !== 'stopped',
}));
vi.mock('../../../src/nodes/host/local-port.js', () => ({
  findLocalListener: () => Promise.resolve(undefined),
  requirePublishedPorts: ([port = 0]: number[]) =>
    port < 1024
      ? Promise.reject(new Error('', { cause: Object.assign(new Error(), { code: 'EACCES' }) }))
      : Promise.resolve(),
}));

/** Loads the project of the cluster "x". `stored` has the existing clusters' plans, by name. */
function load(
  project: Omit<ComposeConfig, 'name'>,
  stored: Readonly<Record<string, object>> = {},
  { recreate = false, stderr = '', isConfined = false } = {},
) {
  const [dir, home] = [realpathSync(createTempDir()), createTempDir()];
  const script = `#!/bin/sh
    [ "$1" != version ] || { echo 2.26.0; exit; }
    printf %s '${JSON.stringify({ name: 'app', ...project })}'; printf %s '${stderr}' >&2`;
  writeFileSync(join(dir, 'docker-compose'), script, { mode: 0o755 });
  writeFileSync(join(dir, 'compose.yaml'), '');
  for (const [name, plan] of Object.entries(stored))
    new ClusterState(home, name).createPlan({ ...testPlan({ name }), ...plan }, process.pid);
  const spec = { name: 'x', central: 1, workers: 0, cloudConfigs: {}, ignoreUnknown: false };
  return loadComposeProject(
    { ...spec, compose: join(dir, 'compose.yaml'), ...(isConfined && { composeRoot: dir }) },
    { home, recreate, environment: { PATH: dir } },
  );
}

const publishing = (published: string) => ({
  services: { db: { ports: [{ target: 80, published }] } },
});
const holding = (hostPort: number) => ({
  publish: [{ target: 'w1', port: 80, hostPort }],
  publishedPorts: [{ node: 'db', port: 80, hostPort }],
});

it.each([
  ['a running cluster', { other: holding(8000) }, 8001],
  ['a stopped cluster', { stopped: holding(8000) }, 8000],
  ['its own cluster', { other: holding(8001), x: holding(8002) }, 8002],
])('chooses a port of a range beside %s', async (_, stored, hostPort) => {
  expect((await load(publishing('8000-8002'), stored)).publish).toEqual([`w1=${hostPort}:80`]);
});

it('replaces a port that needs root, with a warning', async () => {
  expect(await load(publishing('80'))).toMatchObject({
    publish: ['w1=80'],
    composeProject: { warnings: [expect.stringContaining('host port 80 needs root')] },
  });
});

it.each([
  ['x', undefined, false, 1, '2GiB'],
  ['x', false, false, 1, '2GiB'],
  ['x', true, false, 2, '2GiB'],
  ['x', false, true, 3, '16GiB'],
  ['other', false, false, 3, '16GiB'],
])(
  'beside the cluster %s with sharesMounts=%s and recreate=%s has the layout %s and disks of %s',
  async (name, sharesMounts, recreate, layout, size) => {
    const volumes = [{ type: 'volume', source: 'data', target: '/data', read_only: true }];
    const stored = { [name]: { compose: { files: [], warnings: [], sharesMounts } } };

    const spec = await load({ services: { db: { volumes, scale: 2 } } }, stored, { recreate });

    expect(spec).toMatchObject({ composeProject: { layout }, disk: [`worker=/volumes:${size}`] });
  },
);

it("repeats Compose's warnings once, without what may be part of a password", async () => {
  const stderr = ['TAG', 'ecret', 'TAG']
    .map((name) => String.raw`The \"${name}\" variable is not set.`)
    .concat('compose.yaml: `version` is obsolete')
    .map((text) => `time="now" level=warning msg="${text}"\n`)
    .join('');

  expect((await load(publishing(''), {}, { stderr })).composeProject?.warnings).toEqual([
    'The "TAG" variable is not set.',
    'A value has a $ before a variable that is not set.',
  ]);
});

it.each([
  [{ scale: 0 }, 'starts 0 containers'],
  [{ privileged: true, pid: 'host' }, /cannot honor.*\n {2}db: privileged.*\n {2}db: pid/],
  [{ secrets: [{ source: 'outside' }] }, 'may be outside'],
  [{ build: { context: '.', ssh: ['default'] } }, 'sets build.ssh'],
])('rejects %j in a confined project', async (db, message) => {
  const project = { services: { db }, secrets: { outside: { file: import.meta.filename } } };

  await expect(load(project, {}, { isConfined: true })).rejects.toThrow(message);
});
