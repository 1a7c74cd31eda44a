// Tests the archive that `npm run release` builds, by running Corral from it as a non-root user in
// a Debian container without Node or a network.
import { execFile } from 'node:child_process';
import { mkdir, readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createTempDir } from './support/distributions.js';

const run = promisify(execFile);
const releaseScript = join(import.meta.dirname, '../../../tools/release/release.js');
const skipPrefix = 'the archive for machines without Node is not tested';

let tempDir: Awaited<ReturnType<typeof createTempDir>>;
let build: { readonly archive: string; readonly output: string } | undefined;

// Compressing the archive takes minutes while other tests share the cores.
beforeAll(async () => {
  tempDir = await createTempDir();
  build = await buildArchive(tempDir.path);
}, 900_000);
afterAll(() => tempDir[Symbol.asyncDispose]());

it('the release script prints each build step and produces an archive smaller than 45 MB', async ({
  skip,
}) => {
  if (build === undefined) return skip();

  expect(build.output.split('\n')).toEqual([
    'Packing Corral',
    expect.stringMatching(/^Fetching Node [\d.]+ for \w+ from npm$/),
    expect.stringMatching(/^Compressing corral-\S+\.tar\.xz$/),
    expect.stringMatching(/^\/\S+\.tar\.xz {2}[\d.]+ MB$/),
    '',
  ]);
  expect((await stat(build.archive)).size).toBeLessThan(45e6);
});

it('the release archive runs a cluster and `corral try` on a machine without Node', async ({
  skip,
}) => {
  const image = await findDebianImage();
  if (image === undefined || build === undefined) return skip();
  const unpackDir = join(tempDir.path, 'unpacked');
  await mkdir(unpackDir);
  await run('tar', ['-xf', build.archive, '-C', unpackDir, '--strip-components=1']);
  const containerFlags = ['--rm', '--network=none', '--user=1000', '--env=HOME=/tmp/home'];
  const args = [
    'run',
    ...containerFlags,
    `--volume=${unpackDir}:/corral:ro`,
    image,
    'sh',
    '-c',
    script,
  ];

  const { stdout, stderr } = await run('docker', args);

  expect(await readdir(join(unpackDir, 'bin'))).toEqual(['corral']);
  expect(stdout.split('\n'), stderr).toEqual([
    'no node',
    expect.stringMatching(/^corral .*commit [0-9a-f]{12}(-dirty)?\)$/),
    expect.stringMatching(/^killed n\d \(leader$/),
    'OK',
    'world',
    '1 finding, caused by 1 of 1 fault',
    '[]',
    '',
  ]);
}, 300_000);

const script = `set -e
  command -v node || echo no node
  export LC_ALL=C.UTF-8 PATH=/corral/bin:$PATH
  corral version
  corral up --quiet >&2
  corral fault kill leader | grep -o 'killed .* (leader'
  corral etcdctl put hello world
  corral etcdctl get hello --print-value-only
  corral try --quiet --only 'Put a#1=refused' -- \
    sh -c '/corral/dist/bin/etcdctl --endpoints "$ETCD_ENDPOINTS" put a b' |
    grep '^1 finding'
  corral down >&2
  corral ls -o json`;

/** Returns undefined if npm cannot download a Node binary. */
async function buildArchive(outDir: string): Promise<typeof build> {
  // Disable retries. Without a network, npm would retry for minutes before it falls back to its cache.
  // A real release compresses more strongly, so its archive is smaller than this one.
  const env = { ...process.env, npm_config_fetch_retries: '0', XZ_OPT: '-4 -T0' };
  try {
    const { stdout } = await run(process.execPath, [releaseScript, outDir, process.arch], { env });
    const [name = ''] = await readdir(outDir);
    return { archive: join(outDir, name), output: stdout };
  } catch (error) {
    const { code, stderr } = error as { readonly code: number; readonly stderr: string };
    if (code !== 5) throw error;
    reportNotTested(`${skipPrefix}: ${stderr.trim()}`);
    return undefined;
  }
}

/** Finds the Debian base image that `corral image build` leaves in Docker after building the node image. */
async function findDebianImage(): Promise<string | undefined> {
  const args = ['images', '--quiet', '--filter', 'label=io.corral.image=root'];
  const { stdout } = await run('docker', args).catch(() => ({ stdout: '' }));
  // An image that was built with `--pull` has the same label, but contains Node.
  for (const image of stdout.split('\n').filter((id) => id !== '')) {
    const probe = ['run', '--rm', '--network=none', image, 'sh', '-c', 'command -v node || true'];
    if ((await run('docker', probe)).stdout === '') return image;
  }
  reportNotTested(`${skipPrefix}: Docker does not have the Debian base image for nodes`);
  return undefined;
}
