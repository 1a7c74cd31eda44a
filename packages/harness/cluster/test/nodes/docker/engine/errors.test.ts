import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Engine } from '@corral/images/engine';
import { describe, expect, it, onTestFinished } from 'vitest';
import { dockerPreflight } from '../../../../src/nodes/docker/choose-plan.js';
import { DockerProvider } from '../../../../src/nodes/docker/provider.js';
import { toNodeError } from '../../../../src/nodes/docker/engine/removal.js';
import { testPlan } from '../../../support/plan.js';

const withoutDockerRemedy =
  process.platform === 'linux'
    ? 'corral up --runtime process  # does not need Docker'
    : 'use "corral run" or "corral try" without --runtime docker: they then need no Docker';

describe('Docker error messages', () => {
  it.each([
    ['driver failed: Bind for 127.0.0.1:1 failed: port is already allocated', 'E_PORT_TAKEN'],
    ['write /x: no space left on device', 'E_DISK_LOW'],
    ['No such image: corral/node:x', 'E_IMAGE_MISSING'],
    ['something else', 'E_FAILED'],
  ])('maps the message "%s" to an error code', (message, code) => {
    const error = toNodeError('n1', 'started', { statusCode: 500, json: { message } });

    expect(error).toMatchObject({ code, message: `n1 cannot be started: ${message}` });
  });
});

it('rejects a Docker daemon that may be on another machine', async () => {
  // Use 0.0.0.0, which Corral treats as remote because it is not a loopback address, but which
  // still reaches this test's server.
  const version = JSON.stringify({ Version: '20.10.24', ApiVersion: '1.41' });
  const server = createServer((_request, response) => void response.end(version));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '0.0.0.0'), 'listening');
  const address = `tcp://0.0.0.0:${(server.address() as AddressInfo).port}`;
  const spec = { name: 'far', runtime: 'docker' as const, central: 1, workers: 0 };
  const provider = new DockerProvider({ DOCKER_HOST: address });

  await expect(
    provider.choose('/none', { ...spec, cloudConfigs: {}, ignoreUnknown: false }),
  ).rejects.toMatchObject({
    code: 'E_UNSUPPORTED_SYSTEM',
    message: expect.stringContaining(`${address} is on another machine`) as unknown,
    remedies: ['use Corral on that machine', withoutDockerRemedy],
  });
});

it('fails the preflight with a remedy if Docker has no cgroups', async () => {
  const info = { DockerRootDir: '/', CgroupDriver: 'none', CgroupVersion: '1' };
  const docker = { info: () => Promise.resolve(info) };
  const plan = testPlan({ name: 'rootless', runtime: 'docker' });
  const address = 'unix:///run/user/1000/docker.sock';
  const result = dockerPreflight({ docker, address, isLocal: true } as unknown as Engine, plan);

  await expect(result).rejects.toMatchObject({
    code: 'E_UNSUPPORTED_SYSTEM',
    message: expect.stringContaining(
      'does not provide cgroups to containers (Cgroup Driver: none)',
    ) as string,
    remedies: expect.arrayContaining([withoutDockerRemedy]) as unknown,
  });
});

it('fails the preflight with E_DISK_LOW if the Docker disk is full', async ({ skip }) => {
  skip(process.platform !== 'linux', "Docker's free disk space is checked only on Linux");
  // /proc always reports zero free bytes.
  const info = { DockerRootDir: '/proc', CgroupVersion: '1' };
  const docker = { info: () => Promise.resolve(info) };
  const plan = testPlan({ name: 'full', runtime: 'docker' });
  const result = dockerPreflight({ docker, isLocal: true } as unknown as Engine, plan);

  await expect(result).rejects.toMatchObject({
    code: 'E_DISK_LOW',
    message: "only 0 MiB free in Docker's data directory (/proc), 512 MiB required",
    remedies: ['corral gc  # removes leftovers of old clusters', 'docker system df'],
  });
});

it('reports an unreachable Docker daemon as E_NO_DOCKER with a remedy', () => {
  const connectError = Object.assign(new Error('connect ECONNREFUSED /var/run/docker.sock'), {
    code: 'ECONNREFUSED',
  });

  const error = toNodeError('n1', 'inspected', connectError);

  expect(error).toMatchObject({
    code: 'E_NO_DOCKER',
    message:
      'n1 cannot be inspected: connect ECONNREFUSED /var/run/docker.sock: the Docker daemon is not responding',
    remedies: ['start Docker: the nodes restart with it'],
  });
});
