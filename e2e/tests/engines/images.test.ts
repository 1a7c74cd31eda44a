// Tests the building and the sharing of images, which depend on the engine's image store.
import { spawnSync } from 'node:child_process';
import { cpSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { useNodeImage } from '@corral/cluster/internal/testing';
import { reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { docker } from '../../support/docker.js';
import { canBoot } from '../../support/each-runtime.js';
import { createHome, run } from '../../support/installed-commands.js';

const natsImage = 'corral-example/nats:2';

async function corral(home: string, ...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await run(home, 'corral', ...args);
  expect(code, `${stdout}${stderr}`).toBe(0);
  return stdout;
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
