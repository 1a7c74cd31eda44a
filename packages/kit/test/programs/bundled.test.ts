import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { wrapBundleCode, encodeCodeCache, readBundle } from '../../src/programs/bundled.js';

let dir: string;
const loadBundle = (): ReturnType<typeof readBundle> => readBundle(pathToFileURL(`${dir}/`));
const writeFixture = (name: string, content: string | Buffer): void =>
  writeFileSync(join(dir, name), content);
const programResult = (): unknown => Reflect.get(globalThis, 'bundledTest');

const program = wrapBundleCode("globalThis.bundledTest = require('node:path').sep;");

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'corral-bundled-'));
  writeFixture('main.cjs', program);
});

afterEach(() => {
  Reflect.deleteProperty(globalThis, 'bundledTest');
  rmSync(dir, { recursive: true });
});

test('does not run the program until run() is called', () => {
  const bundle = loadBundle();
  expect(programResult()).toBeUndefined();
  bundle?.run();
  expect(programResult()).toBe('/');
});

function buildCodeCache(): Buffer {
  const bundle = loadBundle()!;
  bundle.run();
  return encodeCodeCache(bundle.source, bundle.script.createCachedData());
}

test('runs the program from a valid code cache', () => {
  writeFixture('main.compiled', buildCodeCache());
  const bundle = loadBundle();
  expect(bundle?.script.cachedDataRejected).toBe(false);
  bundle?.run();
  expect(programResult()).toBe('/');
});

test('runs the program if V8 rejects the code cache', () => {
  writeFixture(
    'main.compiled',
    encodeCodeCache(Buffer.from(program), Buffer.from('invalid cache data')),
  );
  const bundle = loadBundle();
  expect(bundle?.script.cachedDataRejected).toBe(true);
  bundle?.run();
  expect(programResult()).toBe('/');
});

test.each([
  ['that a crash left partly written', (bytes: Buffer) => bytes.fill(0, 64)],
  ['that is truncated', (bytes: Buffer) => bytes.subarray(0, 3)],
  [
    'that belongs to different source code',
    (bytes: Buffer) => encodeCodeCache(Buffer.from('x'), bytes.subarray(8)),
  ],
])('ignores a code cache %s', (_, damage) => {
  writeFixture('main.compiled', damage(buildCodeCache()));
  // V8 received no cached data, so it had nothing to reject.
  expect(loadBundle()?.script.cachedDataRejected).toBeUndefined();
});

test('ignores a code cache from another Node version, which could crash V8', () => {
  const { version } = process;
  Object.defineProperty(process, 'version', { value: 'v20.0.0' });
  const bytes = buildCodeCache();
  Object.defineProperty(process, 'version', { value: version });
  writeFixture('main.compiled', bytes);
  expect(loadBundle()?.script.cachedDataRejected).toBeUndefined();
});

test('runs the bundle in strict mode, like an ES module', () => {
  writeFixture(
    'main.cjs',
    wrapBundleCode('globalThis.bundledTest = (function () { return this; })();'),
  );
  loadBundle()?.run();
  expect(programResult()).toBeUndefined();
});

test('gives bundled code its original import.meta, and lets it use dynamic imports', async () => {
  writeFixture('lazy.mjs', 'export default 7;');
  const lines = [
    "const { url, dirname } = metaOfBundled('../lib/a.js');",
    `const imported = importBundled(new URL('../${basename(dir)}/lazy.mjs', url).href);`,
    'globalThis.bundledTest = { dirname, imported };',
  ];
  writeFixture('main.cjs', wrapBundleCode(lines.join('\n')));

  loadBundle()?.run();

  const { dirname, imported } = programResult() as { dirname: string; imported: Promise<object> };
  expect(dirname).toBe(join(dir, '../lib/'));
  expect(await imported).toMatchObject({ default: 7 });
});

test('ignores the code cache of a bundle that differs only in its first line', () => {
  const withHash = (hash: string): string => `// ${hash.padStart(24, '0')}\n${program}`;
  writeFixture('main.cjs', withHash('1'));
  writeFixture('main.compiled', buildCodeCache());

  writeFixture('main.cjs', withHash('2'));

  expect(loadBundle()?.script.cachedDataRejected).toBeUndefined();
});

test('finds no bundle in an empty directory', () => {
  rmSync(join(dir, 'main.cjs'));
  expect(loadBundle()).toBeUndefined();
});
