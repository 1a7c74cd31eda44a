// Boots the cloud-configs in examples/architectures as a user would. The cluster package checks
// that they match the presets, and examples/production boots the `production` architecture.
import { join } from 'node:path';
import type { ClusterStatus } from '@corral/cluster';
import { hasDocker, withNodeImage } from '@corral/cluster/testing';
import { afterAll, afterEach, expect, it, vi } from 'vitest';
import { runInProcess, createTempHome } from '../run-cli.js';
import type { RunResult } from '../run-cli.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

const hasContainers = await hasDocker();

const home = createTempHome(afterAll);
const examplesDir = join(import.meta.dirname, '../../../../examples/architectures');
const corral = (...args: readonly string[]): Promise<RunResult> => runInProcess(args, { home });

afterEach(async () => {
  await corral('down', '--all');
});

/** Boots one central node, and a worker if `files` has one. */
async function boot(
  files: { readonly central: string; readonly worker?: string },
  ...extraArgs: readonly string[]
): Promise<ClusterStatus> {
  const configArgs = Object.entries(files).flatMap(([role, file]) => [
    '--cloud-config',
    `${role}=${join(examplesDir, file)}`,
  ]);
  const sizeArgs = ['--central', '1', '--workers', files.worker === undefined ? '0' : '1'];
  const { code, stdout, stderr } = await corral(
    'up',
    ...sizeArgs,
    ...configArgs,
    '-o',
    'json',
    ...extraArgs,
  );
  expect(code, stderr).toBe(0);
  expect(stderr).not.toContain('warning');
  return JSON.parse(stdout) as ClusterStatus;
}

it.each([
  ['dev', 'machine.yaml', 'machine.yaml'],
  ['easy', 'central.yaml', 'worker.yaml'],
])(
  'boots the `%s` architecture with a worker that proxies writes and runs fleet',
  async (name, ...files) => {
    const [central, worker] = files.map((file) => join(name, file));

    const { state, nodes } = await boot({ central: central ?? '', worker: worker ?? '' });

    expect([state, nodes.map((node) => node.raft?.role)]).toEqual([
      'healthy',
      ['leader', undefined],
    ]);
    const [member, proxy] = nodes.map(({ clientUrls }) => `${clientUrls[0]}/v2/keys/a`);
    await fetch(proxy ?? '', { method: 'PUT', body: new URLSearchParams({ value: 'there' }) });
    expect(await (await fetch(member ?? '')).json()).toMatchObject({ node: { value: 'there' } });
    const legacyUrls = nodes
      .flatMap(({ clientUrls }) => clientUrls)
      .filter((url) => url.endsWith(':4001'));
    expect(legacyUrls).toHaveLength(name === 'easy' ? 2 : 0);
    for (const url of legacyUrls) expect((await fetch(`${url}/v2/keys/a`)).status).toBe(200);
    const fleet = nodes[1]?.units.find((unit) => unit.name === 'fleet.service');
    // On hosts that do not allow the namespaces that fleet needs, the unit is skipped.
    expect(fleet?.state === 'skipped' ? fleet.reason : fleet?.state).toMatch(/^active$|namespace/);
  },
);

it('boots the `laptop` architecture on a process node, skipping its Docker unit', async () => {
  const { state, nodes } = await boot({ central: 'laptop/machine.yaml' });

  const docker = nodes[0]?.units.find((unit) => unit.name === 'docker-tcp.socket');
  expect([state, docker?.state, docker?.reason]).toEqual([
    'healthy',
    'skipped',
    expect.stringContaining('Docker'),
  ]);
});

it.runIf(hasContainers)(
  withNodeImage('exposes the Docker daemon of the `laptop` architecture to the host'),
  async () => {
    await boot({ central: 'laptop/machine.yaml' }, '--runtime', 'docker');

    const { stdout } = await corral('env');

    const [, address] = /^export DOCKER_HOST=tcp:\/\/(127\.0\.0\.1:\d+)$/m.exec(stdout) ?? [];
    const info = await fetch(`http://${address}/info`);
    expect(await info.json()).toMatchObject({ Name: 'n1', Containers: 0 });
  },
);
