import { existsSync, mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { extract, pack as newPack } from 'tar-stream';
import { describe, expect, it } from 'vitest';
import type { BaseImage } from '../src/base-image.js';
import { writeBuildContext } from '../src/build-context.js';
import type { ImageTarget } from '../src/names.js';
import type { NodeBinary } from '../src/node-binary.js';
import { openBundles, updateOutputs } from '../src/programs.js';
import { catchClusterError } from './errors.js';
import { createTestInstallation } from './installation.js';

type TarEntry = { readonly mode: number; readonly text: string };

async function readBuildContext(options: {
  readonly target: ImageTarget;
  readonly installDir: string;
  readonly base?: BaseImage;
}): Promise<ReadonlyMap<string, TarEntry>> {
  const { target, installDir, base } = options;
  const bundlesDir = join(installDir, 'bundles');
  mkdirSync(join(bundlesDir, 'programs/etcd2'), { recursive: true });
  for (const name of ['coreos-cloudinit.mjs', 'etcd2.mjs', 'etcd2/main.cjs']) {
    writeFileSync(join(bundlesDir, 'programs', name), `// ${name}\n`);
  }
  writeFileSync(join(installDir, 'node'), 'binary');
  writeFileSync(join(installDir, 'libm'), 'library');
  const binary: NodeBinary = {
    path: join(installDir, 'node'),
    libraries: [{ path: '/lib/libm.so.6', file: join(installDir, 'libm') }],
  };
  const pack = newPack();
  const contextWritten = writeBuildContext(pack, {
    target,
    installDir,
    bundlesDir,
    base,
    binary: base === undefined ? binary : undefined,
  });
  const entries = new Map<string, TarEntry>();
  for await (const entry of pack.pipe(extract())) {
    let text = entry.header.type === 'symlink' ? entry.header.linkname : '';
    for await (const chunk of entry) text += String(chunk);
    entries.set(entry.header.name, { mode: entry.header.mode, text });
  }
  await contextWritten;
  return entries;
}

describe('the build context', () => {
  it('contains the files, units, programs and host Node binary for the `node` image', async () => {
    using installation = createTestInstallation();

    const entries = await readBuildContext({ target: 'node', installDir: installation.dir });

    expect(entries.get('node/usr/lib/corral/launch')?.mode).toBe(0o755);
    expect(entries.get('units/usr/lib/systemd/system/fleet.service')?.text).toContain(
      'ExecStart=/usr/bin/fleetd',
    );
    expect(entries.get('programs/coreos-cloudinit.mjs')?.text).toBe('// coreos-cloudinit.mjs\n');
    expect(entries.get('programs/etcd2/main.cjs')?.text).toBe('// etcd2/main.cjs\n');
    expect(entries.get('node-binary/usr/bin/node')).toEqual({ mode: 0o755, text: 'binary' });
    expect(entries.get('Dockerfile')?.text).toMatch(/^FROM \S+ AS node$/m);
    expect(entries.get('Dockerfile')?.text).not.toContain('AS etcd2');
    expect([...entries.keys()].some((name) => name.startsWith('libs/lib'))).toBe(false);
  });

  it("contains Node's shared libraries and minimal system files for a component image", async () => {
    using installation = createTestInstallation();

    const entries = await readBuildContext({ target: 'etcd2', installDir: installation.dir });

    expect(entries.get('libs/lib/libm.so.6')).toEqual({ mode: 0o755, text: 'library' });
    expect(entries.get('libs/etc/passwd')?.text).toMatch(/^root:x:0:0:/);
    expect(entries.get('libs/etc/nsswitch.conf')?.text).toBe('hosts: files dns\n');
  });

  it("symlinks the base image's Node instead of copying the host's libraries", async () => {
    using installation = createTestInstallation();
    const base = { name: 'node:20', id: 'sha256:b', nodePath: '/usr/local/bin/node' };

    const entries = await readBuildContext({ target: 'etcd2', installDir: installation.dir, base });

    expect(entries.get('node-binary/usr/bin/node')?.text).toBe('/usr/local/bin/node');
    expect([...entries.keys()].filter((name) => name.startsWith('libs/'))).toEqual([]);
  });

  it('contains the installation, minus development files, for the `cli` image', async () => {
    using installation = createTestInstallation();

    const entries = await readBuildContext({ target: 'cli', installDir: installation.dir });

    const names = [...entries.keys()].filter((name) => name.startsWith('installation/'));
    expect(names).toContain('installation/dist/index.js');
    expect(names).toContain('installation/docker/Dockerfile');
    expect(names.filter((name) => /vitest|README|\.d\.ts$|\/src\//.test(name))).toEqual([]);
    expect(entries.get('installation/node_modules/.bin/corral')?.text).toBe(
      '../../dist/bin/corral',
    );
  });
});

describe('the programs of an image', () => {
  it('are not built in an installed package', async () => {
    using installation = createTestInstallation();

    await expect(
      updateOutputs(['etcd2'], { installDir: installation.dir }),
    ).resolves.toBeUndefined();
  });

  it("report the build's output if they fail to build", async () => {
    using installation = createTestInstallation();
    installation.writeFile(
      'tools/build/build.js',
      'console.error(...process.argv.slice(2)); process.exitCode = 1;',
    );

    const error = await catchClusterError(() =>
      updateOutputs(['etcd2'], { installDir: installation.dir }),
    );

    expect(error.code).toBe('E_IMAGE_BUILD');
    expect(error.details['log']).toEqual(['--ignore-type-errors etcd2']);
  });

  it('get code caches for another Node in a copy, which leaves the installed ones alone', async () => {
    using installation = createTestInstallation();
    const cache = 'programs/etcd2/main.compiled';
    installation.writeFile(`dist/${cache}`, 'host');
    installation.writeFile('tools/build/build.js', '');
    installation.writeFile(
      'tools/build/warm-up.js',
      `require('fs').writeFileSync(process.argv[2] + '/../${cache}', 'image');`,
    );

    const bundles = await openBundles('kv-raft', {
      installDir: installation.dir,
      node: process.execPath,
    });

    expect(readdirSync(join(bundles.dir, 'programs'))).toEqual(['etcd2', 'etcd2.mjs']);
    expect(readFileSync(join(bundles.dir, cache), 'utf8')).toBe('image');
    expect(readFileSync(join(installation.dir, 'dist', cache), 'utf8')).toBe('host');
    bundles[Symbol.dispose]();
    expect(existsSync(bundles.dir)).toBe(false);
  });
});
