// Tests the building and the sharing of images, which depend on the engine's image store.
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { useNodeImage } from '@corral/cluster/testing';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import { createHome, run } from '../../support/installed-commands.js';

const natsImage = 'corral-example/nats:2';
/** The proxy that tools/host/other-engine.sh configures for the newer Docker. */
const registryProxy = process.env['CORRAL_TEST_REGISTRY_PROXY'] ?? '';

async function corral(home: string, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await run(home, 'corral', ...args);
  expect(code, `${stdout}${stderr}`).toBe(0);
  return stdout;
}

/** Acts as the daemon's proxy until the test ends. Rejects each request, and adds its first line to the result. */
async function recordRegistryRequests(): Promise<readonly string[]> {
  const requests: string[] = [];
  const server = createServer((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (data) => {
      requests.push(data.toString().split('\r\n')[0] ?? '');
      socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    });
  });
  onTestFinished(() => void server.close());
  const { hostname, port } = new URL(registryProxy);
  await once(server.listen(Number(port), hostname), 'listening');
  return requests;
}

describe.runIf(canBoot('docker'))('images', { timeout: 400_000 }, () => {
  useNodeImage();

  it('have the same size when they are built, found and listed', async () => {
    const home = createHome(onTestFinished);
    const build = (): Promise<string> => corral(home, 'image', 'build', 'cloudinit', '--no-pull');

    const outputs = [await build(), await build(), await corral(home, 'image', 'ls')];

    const sizes = outputs.map((text) => /cloudinit.* (\d+) MiB/.exec(text)?.[1]);
    expect(sizes).toEqual([expect.any(String), sizes[0], sizes[0]]);
  });

  it('run their program', async () => {
    await corral(createHome(onTestFinished), 'image', 'build', 'kv-raft', '--no-pull');

    const output = docker(
      'run',
      '--rm',
      '--network=none',
      '--user=nobody',
      'corral/kv-raft',
      '--version',
    );

    expect(output).toContain('etcd Version');
  });

  it.runIf(registryProxy !== '')('are built on local images without a registry', async () => {
    const home = createHome(onTestFinished);
    const requests = await recordRegistryRequests();

    const outputs = [
      await corral(home, 'image', 'build', 'proxy', '--no-pull'),
      await corral(home, 'image', 'build', 'etcd2', '--no-pull', '--base=corral/proxy'),
    ];

    expect(outputs).toEqual([expect.stringContaining('built'), expect.stringContaining('built')]);
    expect(requests).toEqual([]);
  });

  it('of the Compose example share their layers, and are stored once after an unchanged rebuild', async ({
    skip,
  }) => {
    if (spawnSync('docker', ['image', 'inspect', natsImage]).status !== 0) {
      reportNotTested(`the Compose example is not tested on this engine: it lacks ${natsImage}`);
      skip();
    }
    const [home, project] = [createHome(onTestFinished), createHome(onTestFinished)];
    onTestFinished(async () => {
      await corral(home, 'down', '--all');
    }, 120_000);
    cpSync(join(import.meta.dirname, '../../../examples/nats'), project, { recursive: true });
    // The example's Dockerfile downloads a package, but this engine has no network.
    docker('tag', natsImage, 'corral-test/nats');
    writeFileSync(join(project, 'Dockerfile'), 'FROM corral-test/nats\nCOPY Dockerfile /\n');
    const up = (): Promise<string> =>
      corral(home, 'up', '--runtime=docker', `--compose=${project}/compose.yaml`);
    const listStoredImages = async (): Promise<unknown> =>
      JSON.parse(await corral(home, 'image', 'ls', '--layers', '--output=json'));
    const findLayer = `readlink "$(docker image inspect --format '{{.GraphDriver.Data.UpperDir}}' ${natsImage})"`;

    await up();
    const layer = await corral(home, 'exec', 'nats-1', '--', 'sh', '-c', findLayer);
    await corral(home, 'stop');
    await up();

    expect(layer).toMatch(/^\/usr\/lib\/corral\/layers\//);
    expect(await corral(home, 'exec', 'nats-3', '--', 'sh', '-c', findLayer)).toBe(layer);
    expect(await listStoredImages()).toMatchObject([{ name: natsImage }]);
    await corral(home, 'down');
    await corral(home, 'gc');
    // The host still has the image, so its layers are not stale.
    expect(await listStoredImages()).toMatchObject([{ clusters: [] }]);
  });
});
