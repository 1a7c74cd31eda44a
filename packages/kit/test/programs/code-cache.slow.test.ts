// Tests the code cache that a bundled program writes for itself. Each run is a process of its own,
// because the cache is saved at exit.
import { execFile } from 'node:child_process';
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { wrapBundleCode } from '../../src/programs/bundled.js';
import { afterEach, beforeEach, expect, it } from 'vitest';

const loaderUrl = new URL('../../dist/programs/bundled.js', import.meta.url);
const program = wrapBundleCode(`
  function rarelyUsed() { return '${'x'.repeat(5_000)}'; }
  if (process.env.RARE) rarelyUsed();
  process.umask(0);`);
const launcher = `import { readBundle } from ${JSON.stringify(loaderUrl)};
  if (process.env.OTHER_USER) process.getuid = () => -1;
  const options = { usesLocalCache: true, nodeOptions: process.env.NODE_OPTIONS };
  const bundle = readBundle(new URL('./', import.meta.url), options);
  bundle.run();
  process.stdout.write(bundle.script.cachedDataRejected === false ? 'hit' : 'miss');`;

let dir: string;
const run = async (env = {}): Promise<string> =>
  (await promisify(execFile)(process.execPath, [join(dir, 'start.mjs')], { env })).stdout;
const listCaches = () => readdirSync(dir).filter((name) => name.startsWith('local-cache.'));
const cachePath = () => join(dir, listCaches()[0]!);

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'corral-code-cache-'));
  writeFileSync(join(dir, 'main.cjs'), program);
  writeFileSync(join(dir, 'start.mjs'), launcher);
});
afterEach(() => rmSync(dir, { recursive: true }));

it('leaves one valid cache after concurrent runs, which other users cannot write', async () => {
  await Promise.all([run(), run(), run(), run()]);

  expect(listCaches()).toHaveLength(1);
  expect(statSync(cachePath()).mode & 0o022).toBe(0);
  expect(await run()).toBe('hit');
});

it('collects the functions of the first ten runs, and then stops writing', async () => {
  await run();
  const firstSize = statSync(cachePath()).size;
  await run({ RARE: '1' });
  for (let i = 0; i < 8; i += 1) await run();
  const { ino, size } = statSync(cachePath());
  await run();

  expect(size).toBeGreaterThan(firstSize + 5_000);
  expect(statSync(cachePath()).ino).toBe(ino);
});

it.each([
  ['the cache is truncated', () => truncateSync(cachePath(), 100)],
  ['the bundle is edited', () => writeFileSync(join(dir, 'main.cjs'), program.replace('xx', 'xy'))],
])('writes a new cache after %s', async (_, change) => {
  await run();
  change();

  expect([await run(), await run()]).toEqual(['miss', 'hit']);
});

it('succeeds and leaves no temporary file if the cache cannot be saved', async () => {
  await run();
  const path = cachePath();
  rmSync(path);
  mkdirSync(path);

  expect(await run()).toBe('miss');
  expect(listCaches()).toHaveLength(1);
});

it.each([{ OTHER_USER: '1' }, { NODE_OPTIONS: '--max-old-space-size=100' }])(
  'writes no cache with %j',
  async (env) => {
    await run(env);

    expect(listCaches()).toEqual([]);
  },
);
