// Tests that DOCKER_API_VERSION is validated against the versions that the daemon supports.
import { createServer } from 'node:http';
import { createPrivateSocketPath } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { connectEngine } from '../../src/engine/engine.js';

const docker29 = { Version: '29.0.0', ApiVersion: '1.52', MinAPIVersion: '1.44' };
const podman = { Version: '4.3.1', ApiVersion: '1.41', Components: [{ Name: 'Podman Engine' }] };

/**
 * Returns the engine's address. Only the fake Docker daemon sends a `Server` header, so the fake
 * Podman must be recognized through `/version`.
 */
async function startFakeEngine(
  version: typeof docker29 | typeof podman,
  requests: string[] = [],
): Promise<string> {
  const { path } = createPrivateSocketPath();
  const serverHeader = version === podman ? {} : { server: `Docker/${version.Version} (linux)` };
  const server = createServer((request, response) => {
    requests.push(request.url ?? '');
    response.writeHead(200, { ...serverHeader, 'api-version': version.ApiVersion });
    response.end(JSON.stringify(version));
  });
  await new Promise<void>((resolve) => void server.listen(path, resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
  });
  return `unix://${path}`;
}

it.each([
  ['1.41', 'Docker 29.0.0 supports 1.44 or later'],
  ['1.43', 'Docker 29.0.0 supports 1.44 or later'],
  ['1.24', 'Docker 29.0.0 supports 1.44 or later'],
  ['1.53', 'Docker 29.0.0 supports 1.52 at most'],
  ['latest', 'not a valid API version (example: 1.52)'],
])('rejects API version %s and suggests a supported one', async (requested, reason) => {
  const environment = {
    DOCKER_HOST: await startFakeEngine(docker29),
    DOCKER_API_VERSION: requested,
  };

  await expect(connectEngine(environment)).rejects.toMatchObject({
    code: 'E_DOCKER_OLD',
    message: `DOCKER_API_VERSION=${requested}: ${reason}`,
    remedies: ['set DOCKER_API_VERSION=1.52, which this daemon supports', expect.any(String)],
  });
});

it.each([
  ['1.44', docker29],
  ['1.52', docker29],
  ['1.41', { ...docker29, MinAPIVersion: '1.40' }],
  ['1.44', podman],
])('accepts API version %s for the daemon %j', async (requested, version) => {
  const environment = {
    DOCKER_HOST: await startFakeEngine(version),
    DOCKER_API_VERSION: requested,
  };

  expect(await connectEngine(environment)).toMatchObject({ version: version.Version });
});

it('sends only a ping when DOCKER_API_VERSION is unset', async () => {
  const requests: string[] = [];

  await connectEngine({ DOCKER_HOST: await startFakeEngine(docker29, requests) });

  expect(requests).toEqual(['/_ping']);
});
