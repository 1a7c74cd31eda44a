// Tests `up --load-image` and `node load-image`. The tests share a cluster, and run in order.
import { execFileSync } from 'node:child_process';
import { createHash, randomUUID } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { hasDocker, useNodeImage } from '@corral/cluster/testing';
import { afterAll, describe, expect, it } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const home = createTempHome(afterAll);
const image = `corral-test/app:${randomUUID()}`;
const imageIds: string[] = [];

const flannelConfig = join(import.meta.dirname, '../../../../examples/flannel/node.yaml');
/** Appends the image's version to /var/versions once in each boot. */
const unit = `    - name: app.service
      command: start
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/sh -c 'docker create --pull never ${image} x | xargs docker export | tar -xO version >>/var/versions'
`;

const run = (...args: string[]) => runInProcess(args, { home });

async function corral(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...args);
  if (code !== 0) throw new Error(stderr);
  return `${stderr}${stdout}`;
}

const readVersions = (node: string) => corral('exec', node, '--', 'cat', '/var/versions');

function buildImage(version: string): void {
  writeFileSync(join(home, 'version'), version);
  const input = execFileSync('tar', ['-cf', '-', '-C', home, 'version']);
  imageIds.push(execFileSync('docker', ['import', '-', image], { input }).toString().trim());
}

/** Docker 20.10 ignores the architecture in `docker import --platform`. */
function buildForeignImage(name: string): void {
  const layer = execFileSync('tar', ['-cf', '-', '-C', home, 'version']);
  const digest = `sha256:${createHash('sha256').update(layer).digest('hex')}`;
  const rootfs = { type: 'layers', diff_ids: [digest] };
  const files = {
    layer,
    'image.json': JSON.stringify({ os: 'linux', architecture: 's390x', config: {}, rootfs }),
    'manifest.json': JSON.stringify([
      { Config: 'image.json', RepoTags: [name], Layers: ['layer'] },
    ]),
  };
  for (const [file, content] of Object.entries(files)) writeFileSync(join(home, file), content);
  const input = execFileSync('tar', ['-cf', '-', '-C', home, ...Object.keys(files)]);
  execFileSync('docker', ['load'], { input });
  imageIds.push(name);
}

function removeImages(): void {
  for (const id of imageIds.splice(0)) execFileSync('docker', ['rmi', '--force', id]);
}

describe.runIf(await hasDocker())('loading images into nodes', { timeout: 180_000 }, () => {
  useNodeImage();

  const up = ['up', '--runtime=docker', '--central=1', '--workers=0', '--load-image', image];
  afterAll(async () => {
    for (const name of Cluster.list(home)) await Cluster.attach(home, name).down();
    removeImages();
  });

  it('rejects an image that the host lacks before the first step', async () => {
    const { stderr } = await run(...up);
    expect(stderr).toContain('has no such image');
    expect(stderr).not.toContain('preflight');
  });

  it('loads an image before the first unit needs it, although Docker waits for flannel', async () => {
    buildImage('1');
    const file = join(home, 'node.yaml');
    writeFileSync(file, `${readFileSync(flannelConfig, 'utf8')}${unit}`);
    const configs = ['central', 'worker'].map((role) => `--cloud-config=${role}=${file}`);
    expect(await corral(...up, ...configs)).toContain(`${image} · n1`);
    expect(await readVersions('n1')).toBe('1');
  });

  it('loads it into an added node', async () => {
    await corral('node', 'add');
    expect(await readVersions('w1')).toBe('1');
  });

  it('copies a rebuilt tag to the selected nodes, and skips those that have it', async () => {
    buildImage('2');
    expect(await corral('node', 'load-image', `worker=${image}`)).toContain('1 loaded, 0 skipped');
    const reload = (...args: string[]) =>
      corral('up', '--runtime=docker', '--load-image', image, ...args);
    const change = `  change load ${image} into n1\n`;
    expect(await reload('--dry-run')).toContain(change);
    const output = await reload();
    expect(output).toMatch(/n1 loaded, w1 up-to-date.*Reconfigured in/s);
    expect(output).toContain(change);
    expect(await reload()).toContain('Unchanged');
  });

  it('warns about an image for another architecture', async () => {
    const foreignImage = `${image}-s390x`;
    buildForeignImage(foreignImage);

    expect(await corral('node', 'load-image', `n1=${foreignImage}`)).toContain(
      `${foreignImage} is for s390x`,
    );
    expect(await corral(...up, '--load-image', foreignImage, '--recreate', '--dry-run')).toContain(
      'is for s390x',
    );
    expect(await corral('node', 'load-image', image)).not.toContain('--platform');
  });

  it('rejects an image ID', async () => {
    await expect(corral('node', 'load-image', imageIds[0]!)).rejects.toThrow('by its tag');
  });

  it('does not wait for images when a node reboots by itself', async () => {
    await run('exec', 'w1', '--', 'systemctl', 'reboot');
    await expect.poll(() => readVersions('w1'), { timeout: 120_000, interval: 500 }).toBe('12');
    expect(await corral('exec', 'w1', '--', 'ls', '/run')).not.toContain('corral-images');
  });

  it('updates a node that was down when it starts', async () => {
    await corral('node', 'kill', 'w1');
    buildImage('3');
    expect(await corral('node', 'load-image', image)).toContain('n1 loaded, w1 not-running');
    await corral('node', 'start', 'w1');
    expect(await readVersions('w1')).toBe('123');
  });

  it('restarts a node after the image was removed from the host', async () => {
    removeImages();
    await corral('node', 'reboot', 'w1');
    expect(await readVersions('w1')).toBe('1233');
  });

  it('restarts a node with a warning if neither it nor the host has the image', async () => {
    await corral('exec', 'w1', '--', 'docker', 'rmi', '--force', image);
    await corral('node', 'reboot', 'w1');
    expect(await corral('status')).toMatch(/w1 .*has no such image/);
  });
});
