// Tests how a build on macOS gets its base image.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { buildImages, imageReference, imageTargets } from '../src/index.js';
import { contentHash } from '../src/sources.js';
import { catchClusterError } from './errors.js';
import { FakeEngine } from './fake-engine.js';
import { createTestInstallation } from './installation.js';

const image = { Id: 'sha256:a', Size: 1, Architecture: 'amd64', Config: { Labels: {} } };
const targets = ['etcd2'] as const;

beforeEach(() => {
  vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');
});
afterEach(() => {
  vi.restoreAllMocks();
});

it.each(imageTargets)(
  'pulls the base of %s and lets the daemon choose the platform',
  async (target) => {
    await using fake = await FakeEngine.start({
      'POST /images/create': { lines: [{ error: 'toomanyrequests' }] },
    });

    const error = await catchClusterError(() => buildImages(fake.engine, { targets: [target] }));

    expect(fake.requests.at(-1)?.query).toEqual({ fromImage: 'node', tag: '26-trixie-slim' });
    expect(error.remedies[0]).toContain('docker pull node:26-trixie-slim');
    expect(error.remedies.join()).not.toMatch(/apt-get|--runtime process/);
  },
);

it('reports the missing base image if it must not pull', async () => {
  await using fake = await FakeEngine.start({});

  const error = await catchClusterError(() => buildImages(fake.engine, { targets, pull: false }));

  expect(error.message).toBe('the base image node:26-trixie-slim is not on this machine');
  expect(error.remedies.join()).not.toContain('mmdebstrap');
  expect(fake.routes).not.toContain('POST /images/create');
});

it('neither uses nor replaces a base image of another architecture', async () => {
  await using fake = await FakeEngine.start({
    'GET /images/node:26-trixie-slim/json': { json: image },
    'GET /version': { json: { Arch: 'arm64' } },
  });

  const error = await catchClusterError(() => buildImages(fake.engine, { targets }));

  expect(error.message).toContain("is not for arm64, the Docker daemon's architecture");
  expect(fake.routes).not.toContain('POST /images/create');
});

it('needs no base image for an image that exists', async () => {
  await using fake = await FakeEngine.start({
    [`GET /images/${imageReference('etcd2')}/json`]: { json: image },
    [`POST /images/${imageReference('etcd2')}/tag`]: { status: 201, json: undefined },
  });

  expect(await buildImages(fake.engine, { targets })).toMatchObject([{ cached: true }]);
});

it('rejects a mirror, which the base image would ignore', async () => {
  await using fake = await FakeEngine.start({});

  const error = await catchClusterError(() =>
    buildImages(fake.engine, { targets, mirror: 'http://127.0.0.1:1' }),
  );

  expect(error.message).toContain('--mirror works only on Linux');
});

it("keeps an image's tag when the host's Node changes or Finder adds its files", () => {
  using installation = createTestInstallation();
  const hash = contentHash('node', installation.dir);

  vi.spyOn(process, 'version', 'get').mockReturnValue('v99.0.0');
  installation.writeFile('docker/node/.DS_Store', 'icons');

  expect(contentHash('node', installation.dir)).toBe(hash);
});
