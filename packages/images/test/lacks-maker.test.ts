// Tests when a build falls back to a registry although the user did not ask for one.
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildImages } from '../src/index.js';
import { lacksMaker } from '../src/lacks-maker.js';
import { rootReference } from '../src/root-system.js';
import { debianPackages, installationFolder } from '../src/sources.js';
import { clusterErrorOf } from './errors.js';
import { FakeEngine } from './fake-engine.js';

const folder = installationFolder();
const system = rootReference({ packages: debianPackages('node', folder), mirror: undefined });

function emptyFolder(): string {
  const path = mkdtempSync(join(tmpdir(), 'corral-tools-'));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

it('needs a registry for the node image only without a bootstrap tool or mirror', async () => {
  await using fake = await FakeEngine.start({});
  const PATH = emptyFolder();
  const how = { environment: { PATH }, systemFolders: [] };

  const without = await lacksMaker(fake.engine, ['node'], folder, how);
  const withMirror = await lacksMaker(fake.engine, ['node'], folder, {
    ...how,
    mirror: 'http://m',
  });
  writeFileSync(join(PATH, 'mmdebstrap'), '');
  chmodSync(join(PATH, 'mmdebstrap'), 0o755);

  expect(without).toBe(true);
  // Pulling would ignore the mirror, so the build reports the missing tool instead.
  expect(withMirror).toBe(false);
  expect(await lacksMaker(fake.engine, ['node'], folder, how)).toBe(false);
});

it('needs no registry for scratch images or when the root image exists', async () => {
  const json = { Id: 'sha256:a', Size: 1, Config: { Labels: {} } };
  await using fake = await FakeEngine.start({ [`GET /images/${system}/json`]: { json } });
  const how = { environment: { PATH: emptyFolder() }, systemFolders: [] };

  expect(await lacksMaker(fake.engine, ['etcd2'], folder, how)).toBe(false);
  expect(await lacksMaker(fake.engine, ['node'], folder, how)).toBe(false);
  // The cli image needs a different root image, which does not exist.
  expect(await lacksMaker(fake.engine, ['node', 'cli'], folder, how)).toBe(true);
});

it('pulls the default base image without a bootstrap tool, unless pull is false', async () => {
  const unreachable = 'Get "https://registry-1.docker.io/v2/": no such host';
  await using fake = await FakeEngine.start({
    'POST /images/create': { lines: [{ error: unreachable }] },
  });
  const how = {
    targets: ['node'],
    environment: { PATH: emptyFolder() },
    systemFolders: [],
  } as const;

  const asked = await clusterErrorOf(() => buildImages(fake.engine, how));
  const forbidden = await clusterErrorOf(() => buildImages(fake.engine, { ...how, pull: false }));

  expect(asked.message).toBe(`cannot pull node:24-bookworm-slim: ${unreachable}`);
  expect(forbidden.message).toContain(
    'mmdebstrap or debootstrap to bootstrap Debian, and neither is installed',
  );
  expect(fake.words.filter((words) => words.startsWith('POST'))).toHaveLength(1);
});
