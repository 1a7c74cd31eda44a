import { chmodSync, rmSync, utimesSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { imageTargets } from '../src/names.js';
import type { ImageTarget } from '../src/names.js';
import {
  contentHash,
  readContextFiles,
  readDebianPackages,
  findInstallDir,
} from '../src/sources.js';
import { catchClusterError } from './errors.js';
import { createTestInstallation } from './installation.js';

const hashAllTargets = (dir: string): readonly string[] =>
  imageTargets.map((target) => contentHash(target, dir));

let unchangedHashes: readonly string[] | undefined;

function findAffectedTargets(
  change: (writeFile: (path: string, text: string) => void, dir: string) => void,
): {
  readonly targets: readonly ImageTarget[];
} {
  using installation = createTestInstallation();
  const before = (unchangedHashes ??= hashAllTargets(installation.dir));
  change(installation.writeFile, installation.dir);
  const after = hashAllTargets(installation.dir);
  return { targets: imageTargets.filter((_target, i) => before[i] !== after[i]) };
}

describe('the content hash of an image', () => {
  it('is twelve hex digits, independent of file location and modification time', () => {
    using original = createTestInstallation();
    using copy = createTestInstallation();
    utimesSync(join(copy.dir, 'docker/setup-node'), 1, 1);

    const [originalHashes, copyHashes] = [hashAllTargets(original.dir), hashAllTargets(copy.dir)];

    expect(originalHashes).toEqual(copyHashes);
    expect(new Set(originalHashes).size).toBe(imageTargets.length);
    for (const hash of originalHashes) expect(hash).toMatch(/^[0-9a-f]{12}$/);
  });

  it.each<[string, string, readonly ImageTarget[]]>([
    ['the store', 'dist/programs/etcd2/main.cjs', ['node', 'etcd2', 'kv-raft', 'cli', 'cluster']],
    ['the proxy', 'dist/programs/etcd-proxy.mjs', ['proxy', 'cli', 'cluster']],
    ['fleet', 'dist/programs/fleetctl.mjs', ['node', 'cli', 'cluster']],
    [
      'cloudinit',
      'dist/programs/coreos-cloudinit.mjs',
      ['node', 'coreos-cloudinit', 'cloudinit', 'cli', 'cluster'],
    ],
    ['the CLI', 'dist/programs/corral/main.cjs', ['cli', 'cluster']],
    ['a file of the `node` image', 'docker/node/etc/motd', ['node']],
    ['the Debian package list', 'docker/packages.txt', ['node', 'cli']],
    [
      'the health check',
      'docker/component/usr/lib/corral/health.mjs',
      ['etcd2', 'discovery-service', 'coreos-cloudinit', 'proxy', 'kv-raft'],
    ],
  ])('changes for exactly the affected images after an edit to %s', (_label, path, targets) => {
    const affected = findAffectedTargets((writeFile) => writeFile(path, '{"packages":{}}\n'));

    expect(affected.targets).toEqual(targets);
  });

  it.each([
    ['type declarations', 'dist/types/index.d.ts'],
    ['a code cache', 'dist/programs/etcd2/main.compiled'],
    ['a file that a build is still writing', 'dist/programs/etcd2/.main.cjs.123'],
    ['documentation', 'docker/README.md'],
  ])('does not change after an edit to %s', (_label, path) => {
    const affected = findAffectedTargets((writeFile) => writeFile(path, 'other\n'));

    expect(affected.targets).toEqual([]);
  });

  it('depends on the executable bit but on no other mode bit', () => {
    const path = 'docker/node/usr/lib/systemd/system/sshd.socket';
    const groupWritable = findAffectedTargets((_writeFile, dir) =>
      chmodSync(join(dir, path), 0o664),
    );
    const executable = findAffectedTargets((_writeFile, dir) => chmodSync(join(dir, path), 0o755));

    expect([groupWritable.targets, executable.targets]).toEqual([[], ['node']]);
  });

  it('throws when the programs are not built', async () => {
    using installation = createTestInstallation();
    rmSync(join(installation.dir, 'dist/programs'), { recursive: true });

    const error = await catchClusterError(() => contentHash('etcd2', installation.dir));

    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.message).toMatch(/not built: .*dist\/programs does not exist/);
    expect(error.remedies).toEqual(['npm run package']);
  });
});

describe('the inputs of an image', () => {
  it('finds the installation in a parent directory, and throws if there is none', async () => {
    using installation = createTestInstallation();

    const installDir = findInstallDir(join(installation.dir, 'packages/harness/cluster/dist'));
    const error = await catchClusterError(() => findInstallDir('/'));

    expect(installDir).toBe(installation.dir);
    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.remedies).toContain('corral image load FILE.tar');
  });

  it('includes the unit files and os-release in the `node` image', () => {
    const files = readContextFiles('node', findInstallDir());

    const readText = (path: string): string =>
      files.find((file) => file.path === path)!.bytes.toString();
    expect(readText('units/usr/lib/systemd/system/etcd2.service')).toMatch(
      /^Type=notify\nNotifyAccess=all\nStateDirectory=etcd2\n/m,
    );
    expect(readText('units/etc/os-release')).toMatch(/^VERSION_ID=[0-9.]+$/m);
    const init = files.find((file) => file.path === 'node/usr/lib/corral/node-init')!;
    expect(init.mode).toBe(0o755);
  });

  it('starts a component image with a Node script, which needs no shell', () => {
    const files = readContextFiles('etcd2', findInstallDir());

    const entry = files.find(({ path }) => path === 'entries/etcd')!;
    expect(entry.bytes.toString()).toBe("#!/usr/bin/node\nimport('/usr/lib/corral/etcd2.mjs');\n");
    expect(entry.mode).toBe(0o755);
  });

  it('reads the Debian package list with one name per line', () => {
    const packages = readDebianPackages('node', findInstallDir());

    expect(packages).toContain('systemd-sysv');
    expect(packages.every((name) => /^[a-z0-9][a-z0-9+.-]+$/.test(name))).toBe(true);
  });
});
