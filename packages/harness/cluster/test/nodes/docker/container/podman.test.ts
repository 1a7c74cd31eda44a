// These tests do not boot a node. Booting has been verified with Debian's Podman 4.3 and 5.4.
import { readFileSync } from 'node:fs';
import type { Engine } from '@corral/images/engine';
import { expect, it } from 'vitest';
import { MountedDirs } from '../../../../src/nodes/docker/container/mounted-dirs.js';
import {
  nodeContainerOptions,
  seccompProfile,
} from '../../../../src/nodes/docker/container/node-container.js';
import { adaptForPodman } from '../../../../src/nodes/docker/container/podman.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { testPlan } from '../../../support/plan.js';

it('passes Podman a seccomp file, the capabilities that it omits by default, labeled volumes and the discovery address', async () => {
  const clusterDir = createTempDir();
  const plan = testPlan({ runtime: 'docker' });
  const [node] = plan.nodes;
  const dockerOptions = nodeContainerOptions({
    key: { home: '/home/ada', name: 'x' },
    node: node!,
    image: 'corral/node:1',
    name: 'x-n1',
    volumes: [{ name: 'x-n1-docker', path: '/var/lib/docker' }],
    mountedDirs: new MountedDirs(clusterDir),
    discoveryAddress: '10.213.7.250',
  });
  const volumes: unknown[] = [];
  const docker = { createVolume: (volume: unknown) => Promise.resolve(volumes.push(volume)) };

  const podmanOptions = await adaptForPodman({ docker } as unknown as Engine, dockerOptions, {
    clusterDir,
  });

  const profilePath = `${clusterDir}/system-calls.json`;
  expect(JSON.parse(readFileSync(profilePath, 'utf8'))).toEqual(seccompProfile);
  expect(podmanOptions).toEqual({
    ...dockerOptions,
    HostConfig: {
      ...dockerOptions.HostConfig,
      SecurityOpt: [`seccomp=${profilePath}`, 'apparmor=unconfined', 'label=disable'],
    },
  });
  expect(podmanOptions.HostConfig?.ExtraHosts).toEqual(['discovery.etcd.io:10.213.7.250']);
  expect(podmanOptions.HostConfig?.LogConfig?.Config).toMatchObject({ 'max-size': '8m' });
  expect(podmanOptions.HostConfig?.CapAdd).toEqual(
    expect.arrayContaining(['AUDIT_WRITE', 'MKNOD', 'NET_RAW']),
  );
  expect(volumes).toEqual([
    { Name: 'x-n1-docker', Labels: expect.objectContaining({ 'io.corral.node': 'n1' }) as unknown },
  ]);
});

it('accepts a volume that another node has just created, but no other error', async () => {
  const adapt = (message: string) =>
    adaptForPodman(
      { docker: { createVolume: () => Promise.reject(new Error(message)) } } as unknown as Engine,
      { HostConfig: { Mounts: [{ Type: 'volume', Source: 'data', Target: '/data' }] } },
      { clusterDir: createTempDir() },
    );

  await expect(adapt('volume already exists')).resolves.toBeDefined();
  await expect(adapt('no space left')).rejects.toThrow('no space left');
});
