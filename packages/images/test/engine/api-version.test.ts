// Tests that DOCKER_API_VERSION is checked against the versions that the daemon supports before it
// is used.
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { connectEngine } from '../../src/engine/engine.js';

const docker29 = { Version: '29.0.0', ApiVersion: '1.52', MinAPIVersion: '1.44' };
const podman = { Version: '4.3.1', ApiVersion: '1.41', Components: [{ Name: 'Podman Engine' }] };

/**
 * Starts a fake engine on a Unix socket and returns its address. Unlike Podman, Docker identifies
 * itself in the Server header of each response.
 */
async function engineOf(
  version: typeof docker29 | typeof podman,
  asked: string[] = [],
): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'corral-engine-'));
  const own = version === podman ? {} : { server: `Docker/${version.Version} (linux)` };
  const server = createServer((request, response) => {
    asked.push(request.url ?? '');
    response.writeHead(200, { ...own, 'api-version': version.ApiVersion });
    response.end(JSON.stringify(version));
  });
  await new Promise<void>((resolve) => void server.listen(join(folder, 'socket'), resolve));
  onTestFinished(() => {
    server.closeAllConnections();
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });
  return `unix://${folder}/socket`;
}

it.each([
  ['1.41', 'Docker 29.0.0 supports 1.44 or later'],
  ['1.43', 'Docker 29.0.0 supports 1.44 or later'],
  ['1.24', 'Docker 29.0.0 supports 1.44 or later'],
  ['1.53', 'Docker 29.0.0 supports 1.52 at most'],
  ['latest', 'not a valid API version (example: 1.52)'],
])('rejects API version %s and suggests a supported one', async (chosen, why) => {
  const environment = { DOCKER_HOST: await engineOf(docker29), DOCKER_API_VERSION: chosen };

  await expect(connectEngine(environment)).rejects.toMatchObject({
    code: 'E_DOCKER_OLD',
    message: `DOCKER_API_VERSION=${chosen}: ${why}`,
    remedies: ['set DOCKER_API_VERSION=1.52, which this daemon supports', expect.any(String)],
  });
});

it.each([
  ['1.44', docker29],
  ['1.52', docker29],
  ['1.41', { ...docker29, MinAPIVersion: '1.40' }],
  ['1.44', podman],
])('accepts API version %s for %j', async (chosen, version) => {
  const environment = { DOCKER_HOST: await engineOf(version), DOCKER_API_VERSION: chosen };

  expect(await connectEngine(environment)).toMatchObject({ version: version.Version });
});

it('sends only a ping when DOCKER_API_VERSION is unset', async () => {
  const asked: string[] = [];

  await connectEngine({ DOCKER_HOST: await engineOf(docker29, asked) });

  expect(asked).toEqual(['/_ping']);
});
