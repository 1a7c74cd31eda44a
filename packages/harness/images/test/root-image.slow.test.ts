import { chmodSync, existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import type { ClusterError } from '@corral/kit';
import { buildImages } from '../src/index.js';
import {
  findBootstrapper,
  installPackagesOnBase,
  buildRootImage,
  baseRootImageReference,
  rootImageReference,
} from '../src/root-image.js';
import type { Bootstrapper } from '../src/root-image.js';
import { catchClusterError } from './errors.js';
import { FakeEngine } from './fake-engine.js';

const system = { packages: ['systemd', 'curl'], mirror: undefined };
const environment = { PATH: process.env['PATH'] };

/** Writes `script` as a fake mmdebstrap or debootstrap into a temporary directory. */
function createFakeTool(
  name: Bootstrapper['name'],
  script: string,
): { readonly bootstrapper: Bootstrapper; readonly dir: string } & Disposable {
  const dir = mkdtempSync(join(tmpdir(), 'corral-tool-'));
  const path = join(dir, name);
  writeFileSync(path, `#!/bin/sh\n${script}\n`);
  chmodSync(path, 0o755);
  return {
    bootstrapper: { name, path },
    dir,
    [Symbol.dispose]: () => rmSync(dir, { recursive: true, force: true }),
  };
}

describe('choosing the bootstrap tool', () => {
  it('prefers mmdebstrap, which works without root', () => {
    using tool = createFakeTool('mmdebstrap', '');
    writeFileSync(join(tool.dir, 'debootstrap'), '', { mode: 0o755 });

    const bootstrapper = findBootstrapper({ PATH: tool.dir }, 1000);

    expect(bootstrapper).toEqual({ name: 'mmdebstrap', path: join(tool.dir, 'mmdebstrap') });
  });

  it('falls back to debootstrap only when running as root', async () => {
    using tool = createFakeTool('debootstrap', '');
    const toolEnvironment = { PATH: tool.dir };

    const bootstrapper = findBootstrapper(toolEnvironment, 0, []);
    const error = await catchClusterError(() => findBootstrapper(toolEnvironment, 1000, []));

    expect(bootstrapper.name).toBe('debootstrap');
    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.message).toMatch(/^debootstrap needs root/);
    expect(error.remedies).toContain('sudo corral image build');
  });

  it('suggests installing mmdebstrap, pulling or loading an image when neither tool exists', async () => {
    using tool = createFakeTool('debootstrap', '');
    rmSync(join(tool.dir, 'debootstrap'));

    const error = await catchClusterError(() => findBootstrapper({ PATH: tool.dir }, 0, []));

    expect(error.message).toContain(
      'mmdebstrap or debootstrap to bootstrap Debian, and neither is installed',
    );
    expect(error.remedies).toEqual([
      'sudo apt-get install mmdebstrap debian-archive-keyring',
      'corral image build --pull  # needs a registry',
      expect.stringContaining('corral image load FILE.tar'),
    ]);
  });
});

it("names Debian's keyring before the first step of a build, if it is missing", async ({
  skip,
}) => {
  skip(process.platform !== 'linux', 'only Linux bootstraps Debian');
  using tool = createFakeTool('mmdebstrap', '');
  await using fake = await FakeEngine.start({});
  const keyring = join(tool.dir, 'missing.gpg');
  const steps: unknown[] = [];

  const error = await catchClusterError(() =>
    buildImages(fake.engine, {
      targets: ['node'],
      environment: { PATH: `${tool.dir}:${environment.PATH}` },
      keyring,
      onStep: (step) => steps.push(step),
    }),
  );

  expect(error.message).toContain(`to verify the packages, and ${keyring} is missing`);
  expect(error.remedies[0]).toBe('sudo apt-get install debian-archive-keyring');
  expect(steps).toEqual([]);
});

describe('the root image reference', () => {
  it('depends on the packages, the mirror and the base image', () => {
    const base = { name: 'node:20', id: 'sha256:a', nodePath: '/usr/local/bin/node' };

    const tags = [
      rootImageReference(system),
      rootImageReference({ ...system, packages: ['systemd'] }),
      rootImageReference({ ...system, mirror: 'http://mirror/debian' }),
      baseRootImageReference(system.packages, base),
      baseRootImageReference(system.packages, { ...base, id: 'sha256:b' }),
    ];

    expect(new Set(tags).size).toBe(5);
    for (const tag of tags) expect(tag).toMatch(/^corral\/root:[0-9a-f]{12}$/);
    expect(rootImageReference({ ...system })).toBe(tags[0]);
  });
});

describe('building a root image', () => {
  const importRoutes = { 'POST /images/create': { lines: [{ status: 'sha256:1' }] } };
  const catchBuildError = (
    fake: FakeEngine,
    tool: { readonly bootstrapper: Bootstrapper },
  ): Promise<ClusterError> =>
    catchClusterError(() =>
      buildRootImage(fake.engine, system, tool.bootstrapper, { environment }),
    );

  it("imports the bootstrap tool's output as a tagged and labeled image", async () => {
    using tool = createFakeTool('mmdebstrap', 'echo "$*" >&2; printf system');
    await using fake = await FakeEngine.start(importRoutes);
    const lines: string[] = [];

    await buildRootImage(fake.engine, { ...system, mirror: 'http://m/debian' }, tool.bootstrapper, {
      environment,
      onLine: (line) => lines.push(line),
    });

    const [repo, tag] = rootImageReference({ ...system, mirror: 'http://m/debian' }).split(':');
    expect(fake.requests).toMatchObject([
      { query: { fromSrc: '-', repo, tag, changes: 'LABEL io.corral.image=root' } },
    ]);
    expect(fake.requests[0]!.body.toString()).toBe('system');
    expect(fake.requests[0]!.isBodyComplete).toBe(true);
    expect(lines[0]).toMatch(/--include=libatomic1,systemd,curl .*trixie - http:\/\/m\/debian$/);
  });

  it('does not connect to Docker until the bootstrap tool produces output', async () => {
    using tool = createFakeTool(
      'mmdebstrap',
      'echo making >&2; until [ -e "${0%/*}/made" ]; do sleep 0.01; done; printf system',
    );
    await using fake = await FakeEngine.start(importRoutes);
    let onLine = (): void => undefined;
    const toolStarted = new Promise<void>((resolve) => (onLine = resolve));

    const building = buildRootImage(fake.engine, system, tool.bootstrapper, {
      environment,
      onLine,
    });
    await toolStarted;
    // The server accepts connections in order, so once this ping returns, any earlier connection
    // has been counted. The ping itself counts as one.
    await fake.engine.docker.ping().catch(() => undefined);
    const connectionsBeforeOutput = fake.connectionCount;
    writeFileSync(join(tool.dir, 'made'), '');
    await building;

    expect(connectionsBeforeOutput).toBe(1);
    expect(fake.requests.at(-1)?.body.toString()).toBe('system');
  });

  it('fails when Docker disconnects while the bootstrap tool is still writing', async () => {
    using tool = createFakeTool('mmdebstrap', 'head -c 8000000 /dev/zero');
    await using fake = await FakeEngine.start({ 'POST /images/create': 'disconnect' });

    const error = await catchBuildError(fake, tool);

    expect(error.message).toContain('Docker failed to import the Debian system');
  });

  it("runs the bootstrap tool with the system PATH instead of the user's", async () => {
    using tool = createFakeTool('mmdebstrap', 'echo "$PATH" >&2; printf system');
    await using fake = await FakeEngine.start(importRoutes);
    const lines: string[] = [];

    await buildRootImage(fake.engine, system, tool.bootstrapper, {
      environment: { PATH: `/home/me/bin:${environment.PATH}` },
      onLine: (line) => lines.push(line),
    });

    expect(lines).toEqual(['/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin']);
  });

  it('archives the directory that debootstrap creates', async () => {
    using tool = createFakeTool('debootstrap', 'mkdir -p "$5/etc"; echo bookworm >"$5/etc/name"');
    await using fake = await FakeEngine.start(importRoutes);

    await buildRootImage(fake.engine, system, tool.bootstrapper, { environment });

    expect(fake.requests[0]!.body.toString('latin1')).toContain('./etc/name');
  });

  it('reports the output of a failed bootstrap tool and aborts the import', async () => {
    using tool = createFakeTool(
      'mmdebstrap',
      'printf half; echo "E: no such package: curl" >&2; exit 25',
    );
    await using fake = await FakeEngine.start(importRoutes);

    const error = await catchBuildError(fake, tool);

    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.message).toBe(
      'cannot build the node image: bootstrapping Debian failed (exit code 25)',
    );
    expect(error.details['log']).toEqual(['E: no such package: curl']);
    expect(fake.requests.filter(({ isBodyComplete }) => isBodyComplete)).toEqual([]);
  });

  it.each([
    'E: Failed to fetch http://deb.debian.org/x',
    "W: Temporary failure resolving 'deb.debian.org'",
    'E: Failed getting release file http://deb.debian.org/debian/dists/bookworm/Release',
  ])(
    'reports an unreachable mirror and suggests `--mirror` when the bootstrap tool prints "%s"',
    async (line) => {
      using tool = createFakeTool('mmdebstrap', `echo "${line}" >&2; exit 25`);
      await using fake = await FakeEngine.start(importRoutes);

      const error = await catchBuildError(fake, tool);

      expect(error.message).toContain('mirror http://deb.debian.org/debian cannot be reached');
      expect(error.remedies[0]).toContain('--mirror URL');
    },
  );

  it.each(['mmdebstrap', 'debootstrap'] as const)("passes Debian's keyring to %s", async (name) => {
    using tool = createFakeTool(name, 'printf "%s\\n" "$@" >&2; exit 1');
    await using fake = await FakeEngine.start(importRoutes);

    const error = await catchBuildError(fake, tool);

    expect(error.details['log']).toContain(
      '--keyring=/usr/share/keyrings/debian-archive-keyring.gpg',
    );
  });

  it.each([
    'W: Failed to fetch http://m/InRelease  The public key is not available: NO_PUBKEY 6ED0E7B82643E131',
    'Sub-process /usr/bin/sqv returned an error code (1), error message is: Missing key 4CB50190',
    'E: Release signed by unknown key (key id F8D2585B8783D481)',
  ])('blames the keyring when the bootstrap tool prints "%s"', async (line) => {
    using tool = createFakeTool('mmdebstrap', `echo "${line}" >&2; exit 25`);
    await using fake = await FakeEngine.start(importRoutes);

    const error = await catchBuildError(fake, tool);

    expect(error.message).toContain('debian-archive-keyring.gpg has no valid key for the mirror');
    expect(error.remedies[0]).toContain('sudo apt-get install debian-archive-keyring');
    expect(error.remedies.join()).not.toContain('namespaces');
  });

  it.each([
    ['E: unable to pick chroot mode automatically', true],
    ['W: unshare syscall failed: Operation not permitted', true],
    ['E: no such package: curl', false],
  ])('mentions user namespaces for the output "%s": %s', async (line, isMentioned) => {
    using tool = createFakeTool('mmdebstrap', `echo "${line}" >&2; exit 25`);
    await using fake = await FakeEngine.start(importRoutes);

    const error = await catchBuildError(fake, tool);

    expect(error.remedies.join().includes('user namespaces')).toBe(isMentioned);
  });

  it('kills the bootstrap tool and removes its temporary directory when aborted', async () => {
    using tool = createFakeTool('mmdebstrap', 'echo "$TMPDIR" >"${0%/*}/where"; exec sleep 600');
    await using fake = await FakeEngine.start(importRoutes);
    const abortController = new AbortController();
    const tmpdirFile = join(tool.dir, 'where');
    const options = { environment, signal: abortController.signal };

    const building = buildRootImage(fake.engine, system, tool.bootstrapper, options);
    const outcome = building.catch((error: unknown) => error);
    const tempDir = await poll(
      () => (existsSync(tmpdirFile) && readFileSync(tmpdirFile, 'utf8').trim()) || undefined,
      { clock: systemClock, what: 'the tool to start', timeoutMs: 20_000 },
    );
    abortController.abort(new Error('interrupted'));

    expect(await outcome).toMatchObject({ message: 'interrupted' });
    expect(existsSync(tempDir)).toBe(false);
  });

  it('reports the message from Docker when the import fails', async () => {
    using tool = createFakeTool('mmdebstrap', 'printf system');
    await using fake = await FakeEngine.start({
      'POST /images/create': { lines: [{ error: 'no space left on device' }] },
    });

    const error = await catchBuildError(fake, tool);

    expect(error.code).toBe('E_DISK_LOW');
    expect(error.message).toContain('failed to import the Debian system: no space left');
  });

  it('reports E_DISK_LOW with cleanup remedies when the disk is full', async () => {
    using tool = createFakeTool(
      'mmdebstrap',
      'echo "tar: x: No space left on device" >&2; exit 25',
    );
    await using fake = await FakeEngine.start(importRoutes);

    const error = await catchBuildError(fake, tool);

    expect(error.code).toBe('E_DISK_LOW');
    expect(error.remedies).toEqual(['corral image rm --all', 'corral gc', 'df -h']);
  });
});

describe('installing packages on a base image', () => {
  it('runs apt-get in a build that starts from the base image', async () => {
    const base = { name: 'node:20', id: 'sha256:b', nodePath: '/usr/local/bin/node' };
    await using fake = await FakeEngine.start({ 'POST /build': { lines: [] } });

    const image = {
      packages: [...system.packages, 'docker-cli'],
      base,
      reference: 'corral/root:x',
    };
    await installPackagesOnBase(fake.engine, image, { environment: undefined });

    const [, buildRequest] = fake.requests;
    expect(buildRequest!.query).toMatchObject({
      t: 'corral/root:x',
      buildargs: '{"BASE":"node:20"}',
    });
    expect(buildRequest!.body.toString()).toMatch(
      /apt-get install -y --no-install-recommends systemd curl '\?exact-name\(docker-cli\)'/,
    );
  });
});
