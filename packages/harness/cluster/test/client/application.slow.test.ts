// Tests what happens to a user's application when its parts change under a running cluster. The
// tests share a container node, and run in order.
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { appendFileSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  describeClientNetwork,
  listJoinedContainers,
  rejoinContainers,
} from '../../src/client/client-network.js';
import { Cluster } from '../../src/client/cluster.js';
import { listOutdatedImages } from '../../src/client/load-images.js';
import { detectContainerSupport } from '../nodes/docker/detect-containers.js';
import { singleMemberConfig, testPlan } from '../support/plan.js';
import { applyUp, planUp } from '../../src/client/up-changes.js';
import { useNodeImage } from '../../src/testing/containers.js';

const support = await detectContainerSupport();
const docker = (...args: string[]): string => execFileSync('docker', args).toString().trim();

describe.runIf(support)('an application on container nodes', { timeout: 240_000 }, () => {
  useNodeImage();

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

  it('reconnects running and stopped containers to a recreated cluster, or warns', async () => {
    const { network } = describeClientNetwork(cluster, ['n1']);
    const [running, stopped] = [`${network}-running`, `${network}-stopped`];
    onTestFinished(() => void docker('rm', '--force', '--volumes', running, stopped));
    for (const name of [running, stopped]) {
      const flags = [`--name=${name}`, `--network=${network}`, `--network-alias=${name}-alias`];
      docker('run', '--detach', ...flags, '--entrypoint=sleep', support!.image, '600');
    }
    docker('kill', stopped);
    const warnings: unknown[] = [];
    const containers = await listJoinedContainers(cluster.plan);
    expect(containers.map(({ name }) => name).sort()).toEqual([running, stopped]);

    const options = { home: join(dir, 'home'), environment: process.env, spec };
    const changes = await planUp(cluster, options, { recreate: true });
    await cluster.down();
    await applyUp(cluster, options, changes);

    docker('start', stopped);
    const [url] = describeClientNetwork(cluster, ['n1']).endpoints;
    for (const name of [running, stopped]) {
      expect(docker('exec', name, 'curl', '-s', '--noproxy', '*', `${url}/version`)).toContain(
        'etcd',
      );
      expect(await exec('getent', 'hosts', `${name}-alias`)).toContain(name);
    }
    for (const plan of [{ ...cluster.plan, nodes: [] }, testPlan()])
      await rejoinContainers(plan, containers, (warning) => warnings.push(warning));
    expect(JSON.stringify(warnings)).toContain(`${running} was reconnected, but the endpoints`);
    expect(JSON.stringify(warnings)).toContain(`${running} was disconnected`);
  });
});
