// Tests what happens to a user's application when its parts change under a running cluster. The
// tests share a container node, and run in order.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFileSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Cluster } from '../../src/client/cluster.js';
import { listOutdatedImages } from '../../src/client/load-images.js';
import { detectContainerSupport } from '../nodes/docker/detect-containers.js';
import { singleMemberConfig } from '../support/plan.js';

const support = await detectContainerSupport();
const docker = (...args: string[]): string => execFileSync('docker', args).toString().trim();

describe.runIf(support)('an application on container nodes', { timeout: 240_000 }, () => {
  const image = `corral-test/app:${randomUUID()}`;
  const imageIds: string[] = [];
  const config = singleMemberConfig();
  const spec = {
    name: 'app',
    runtime: 'docker',
    central: 1,
    workers: 0,
    cloudConfigs: {},
    ignoreUnknown: false,
  } as const;
  let dir: string;
  let cluster: Cluster;

  function buildImage(): void {
    writeFileSync(join(dir, 'version'), randomUUID());
    execFileSync('tar', ['-cf', 'image.tar', 'version'], { cwd: dir });
    imageIds.push(docker('import', join(dir, 'image.tar'), image));
  }

  const exec = async (...args: string[]): Promise<string> =>
    docker('exec', (await cluster.resolve('n1')).container!, ...args);

  beforeAll(async () => {
    dir = realpathSync(mkdtempSync(join(tmpdir(), 'corral-app-')));
    buildImage();
    const path = join(dir, config.file);
    writeFileSync(path, config.text);
    cluster = await Cluster.up({
      home: join(dir, 'home'),
      environment: process.env,
      spec: { ...spec, cloudConfigs: { central: { ...config, path } }, loadImage: [image] },
    });
  }, 240_000);
  afterAll(async () => {
    await cluster.down();
    docker('rmi', '--force', ...imageIds);
    rmSync(dir, { recursive: true });
  }, 120_000);

  it('lists the nodes that lack the current build of an image', async () => {
    expect(await listOutdatedImages(cluster, [image])).toEqual([]);
    buildImage();

    expect(await listOutdatedImages(cluster, [image, `n1=${image}`])).toEqual([
      { image, nodes: ['n1'] },
    ]);
  });

  it.for([
    ['powerLoss', 'heal'],
    ['kill', 'reset'],
  ] as const)('keeps its image and its cloud-config through %s and %s', async ([inject, heal]) => {
    const before = await exec('docker', 'images', '--quiet', image);
    buildImage();
    appendFileSync(join(dir, config.file), '# edited\n');

    await cluster[inject]('n1');
    await cluster[heal]();

    expect.soft(await exec('docker', 'images', '--quiet', image)).toBe(before);
    expect(cluster.plan.nodes[0]?.cloudConfig.text).toBe(config.text);
  });

  it('gets an image that it lacks when it is healed', async () => {
    await exec('docker', 'rmi', image);
    await cluster.kill('n1');
    await cluster.heal();

    expect(await listOutdatedImages(cluster, [image])).toEqual([]);
  });
});
