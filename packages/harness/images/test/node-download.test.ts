// Tests the download that replaces a distribution's Node. Shell scripts play npm, ldd and Node.
import { createHash } from 'node:crypto';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { expect, it, onTestFinished } from 'vitest';
import { buildImages } from '../src/index.js';
import { downloadNode, findNodePackage } from '../src/node-download.js';
import { findInstallDir } from '../src/sources.js';
import { pack } from '../src/tar.js';
import { catchClusterError } from './errors.js';
import { FakeEngine } from './fake-engine.js';

const workingNode = '#!/bin/sh\necho v1.0.0\n';

/** Returns options under which the host has only the given tools. */
function createHost(scripts: Readonly<Record<string, string>>) {
  const dir = mkdtempSync(join(tmpdir(), 'corral-tools-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  for (const [name, script] of Object.entries(scripts)) {
    const text = `#!/bin/sh\nPATH='${process.env['PATH'] ?? ''}' dir='${dir}'\n${script}\n`;
    writeFileSync(join(dir, name), text, { mode: 0o755 });
  }
  return { dir, options: { environment: { PATH: dir }, systemFolders: [] } };
}

/** Creates a host whose npm offers a package that contains `node`. */
async function createHostWithPackage(node: string) {
  const host = createHost({
    npm: 'test "$1 $2" = "pack n@1.0.0" && pwd >"$dir/cwd" && cp "$dir/package" n-1.0.0.tgz',
    ldd: 'echo "libc.so.6 => $dir/package (0x00007f)"',
  });
  const archive = pack();
  archive.entry({ name: 'package/LICENSE' }, 'text');
  archive.entry({ name: 'package/bin/node' }, node);
  archive.finalize();
  const bytes = gzipSync(await buffer(archive));
  writeFileSync(join(host.dir, 'package'), bytes);
  const integrity = `sha512-${createHash('sha512').update(bytes).digest('base64')}`;
  return { ...host, nodePackage: { name: 'n', version: '1.0.0', integrity } };
}

it('unpacks the binary, lists its libraries, and removes it when disposed', async () => {
  const { dir, nodePackage, options } = await createHostWithPackage(workingNode);

  const node = await downloadNode(nodePackage, options);
  const text = readFileSync(node.path, 'utf8');
  node[Symbol.dispose]();

  expect(text).toBe(workingNode);
  expect(node.libraries).toMatchObject([{ path: join(dir, 'package') }]);
  expect(existsSync(node.path)).toBe(false);
});

it('lists no libraries if the host cannot run the binary', async () => {
  const { nodePackage, options } = await createHostWithPackage('#!/no/such/loader\n');

  using node = await downloadNode(nodePackage, options);

  expect(node.libraries).toBeUndefined();
});

it('rejects a package with the wrong checksum, and leaves nothing behind', async () => {
  const { dir, nodePackage, options } = await createHostWithPackage(workingNode);

  const error = await catchClusterError(() =>
    downloadNode({ ...nodePackage, integrity: 'sha512-other' }, options),
  );

  expect(error.message).toContain(
    'n@1.0.0 in its place failed: the package has the wrong checksum',
  );
  expect(existsSync(readFileSync(join(dir, 'cwd'), 'utf8').trim())).toBe(false);
});

it.each([
  ['fails', { npm: 'echo "no network" >&2; exit 1' }, 'npm exited with 1', 'no network'],
  ['is missing', {}, 'cannot run npm', 'spawn npm ENOENT'],
])(
  "explains why a build with a distribution's Node needs a download if npm %s",
  async (_, tools, reason, line) => {
    await using fake = await FakeEngine.start({});
    const ldd = 'echo "libnode.so.115 => /lib/libnode.so.115 (0x00007f)"';
    const { options } = createHost({ ...tools, ldd, mmdebstrap: '' });

    const error = await catchClusterError(() =>
      buildImages(fake.engine, { ...options, targets: ['etcd2'] }),
    );

    const { name, version } = findNodePackage();
    expect(error.message).toBe(
      `${process.execPath} needs libraries that an image lacks, and downloading ${name}@${version} in its place failed: ${reason}`,
    );
    expect(error.details['log']).toEqual([line]);
    expect(error.remedies.join('\n')).toContain('corral image build --pull');
    expect(fake.routes.filter((route) => route.startsWith('POST'))).toEqual([]);
  },
);

it("hides a proxy's credentials in npm's output", async () => {
  const { options } = createHost({ npm: 'echo "cannot reach $https_proxy"; exit 1' });
  const environment = { ...options.environment, https_proxy: 'http://ann:secret@proxy' };

  const error = await catchClusterError(() =>
    downloadNode(findNodePackage('x64'), { environment }),
  );

  expect(error.details['log']).toEqual(['cannot reach http://***@proxy']);
});

it('suggests a base image on an architecture without a package', async () => {
  const error = await catchClusterError(() => findNodePackage('riscv64'));

  expect(error.message).toContain('cannot download another Node for riscv64');
  expect(error.remedies[0]).toContain('corral image build --pull');
});

it('downloads the Node version that the archives contain', () => {
  const script = readFileSync(join(findInstallDir(), 'tools/release/release.js'), 'utf8');

  expect(script).toContain(`nodeVersion = '${findNodePackage('x64').version}'`);
});
