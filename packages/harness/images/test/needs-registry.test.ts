// Tests when a build falls back to a registry although the user did not ask for one.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildImages } from '../src/index.js';
import { needsRegistry } from '../src/needs-registry.js';
import { rootImageReference } from '../src/root-image.js';
import { readDebianPackages, findInstallDir } from '../src/sources.js';
import { catchClusterError } from './errors.js';
import { FakeEngine } from './fake-engine.js';

const installDir = findInstallDir();
const nodeRootImage = rootImageReference({
  packages: readDebianPackages('node', installDir),
  mirror: undefined,
});

function createEmptyDir(): string {
  const path = mkdtempSync(join(tmpdir(), 'corral-tools-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

it('needs a registry for the `node` image only if there is no bootstrap tool and no mirror', async () => {
  await using fake = await FakeEngine.start({});
  const PATH = createEmptyDir();
  const options = { environment: { PATH }, systemFolders: [], hasPortableNode: true };

  const withoutTool = await needsRegistry(fake.engine, ['node'], installDir, options);
  const withMirror = await needsRegistry(fake.engine, ['node'], installDir, {
    ...options,
    mirror: 'http://m',
  });
  writeFileSync(join(PATH, 'mmdebstrap'), '');
  chmodSync(join(PATH, 'mmdebstrap'), 0o755);

  expect(withoutTool).toBe(true);
  // Pulling a base image would ignore the mirror, so the build fails with the missing tool instead.
  expect(withMirror).toBe(false);
  expect(await needsRegistry(fake.engine, ['node'], installDir, options)).toBe(false);
});

it('needs no registry for images built `FROM scratch`, or when the root image exists', async () => {
  const json = { Id: 'sha256:a', Size: 1, Config: { Labels: {} } };
  await using fake = await FakeEngine.start({ [`GET /images/${nodeRootImage}/json`]: { json } });
  const options = {
    environment: { PATH: createEmptyDir() },
    systemFolders: [],
    hasPortableNode: true,
  };

  expect(await needsRegistry(fake.engine, ['etcd2'], installDir, options)).toBe(false);
  expect(await needsRegistry(fake.engine, ['node'], installDir, options)).toBe(false);
  // The `cli` image needs a different root image, which does not exist.
  expect(await needsRegistry(fake.engine, ['node', 'cli'], installDir, options)).toBe(true);
});

it("needs a registry for every image if the host has a distribution's Node and no bootstrap tool", async () => {
  await using fake = await FakeEngine.start({});
  const PATH = createEmptyDir();
  const options = { environment: { PATH }, systemFolders: [], hasPortableNode: false };

  const withoutTool = await needsRegistry(fake.engine, ['etcd2'], installDir, options);
  writeFileSync(join(PATH, 'mmdebstrap'), '', { mode: 0o755 });

  expect(withoutTool).toBe(true);
  expect(await needsRegistry(fake.engine, ['etcd2', 'node'], installDir, options)).toBe(false);
});

it('pulls the default base image if no bootstrap tool is installed, unless `pull` is false', async () => {
  const registryError = 'Get "https://registry-1.docker.io/v2/": no such host';
  await using fake = await FakeEngine.start({
    'POST /images/create': { lines: [{ error: registryError }] },
  });
  const options = {
    targets: ['node'],
    environment: { PATH: createEmptyDir() },
    systemFolders: [],
  } as const;

  const pullError = await catchClusterError(() => buildImages(fake.engine, options));
  const noPullError = await catchClusterError(() =>
    buildImages(fake.engine, { ...options, pull: false }),
  );

  expect(pullError.message).toBe(`cannot pull node:26-trixie-slim: ${registryError}`);
  expect(noPullError.message).toContain(
    'mmdebstrap or debootstrap to bootstrap Debian, and neither is installed',
  );
  expect(fake.routes.filter((route) => route.startsWith('POST'))).toHaveLength(1);
});
