import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { asFunction, encodeCompiled, readBundle, runBundle } from '../../src/bundle/bundled.js';

let folder: string;
const read = (): ReturnType<typeof readBundle> => readBundle(pathToFileURL(`${folder}/`));
const put = (name: string, content: string | Buffer, seconds = 1_000): void => {
  writeFileSync(join(folder, name), content);
  utimesSync(join(folder, name), seconds, seconds);
};
/** Returns the global value that the bundled program set. */
const ran = (): unknown => Reflect.get(globalThis, 'bundledTest');

const program = asFunction("globalThis.bundledTest = require('node:path').sep;");

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'corral-bundled-'));
  put('main.cjs', program);
  put('inputs.json', '["./compiled"]');
  put('compiled', '', 999);
});

afterEach(() => {
  Reflect.deleteProperty(globalThis, 'bundledTest');
  rmSync(folder, { recursive: true });
});

test('does not run the program until run() is called', () => {
  const bundled = read();
  expect(ran()).toBeUndefined();
  bundled?.run();
  expect(ran()).toBe('/');
});

/** Returns the contents of a V8 code cache file for the program. */
function compiled(): Buffer {
  const made = read()!;
  made.run();
  return encodeCompiled(made.source, made.script.createCachedData());
}

test('runs the program from a valid code cache', () => {
  put('main.compiled', compiled());
  const bundled = read();
  expect(bundled?.script.cachedDataRejected).toBe(false);
  bundled?.run();
  expect(ran()).toBe('/');
});

test('runs the program if V8 rejects the code cache', () => {
  put('main.compiled', encodeCompiled(Buffer.from(program), Buffer.from('of another version')));
  const bundled = read();
  expect(bundled?.script.cachedDataRejected).toBe(true);
  bundled?.run();
  expect(ran()).toBe('/');
});

test.each([
  ['that a crash left partly written', (bytes: Buffer) => bytes.fill(0, 64)],
  ['that is truncated', (bytes: Buffer) => bytes.subarray(0, 3)],
  [
    'that belongs to different source code',
    (bytes: Buffer) => encodeCompiled(Buffer.from('x'), bytes.subarray(8)),
  ],
])('ignores a code cache %s', (_, damaged) => {
  put('main.compiled', damaged(compiled()));
  // V8 received no cached data, so it had nothing to reject.
  expect(read()?.script.cachedDataRejected).toBeUndefined();
});

test('ignores a code cache from another Node version, which could crash V8', () => {
  const { version } = process;
  Object.defineProperty(process, 'version', { value: 'v20.0.0' });
  const bytes = compiled();
  Object.defineProperty(process, 'version', { value: version });
  put('main.compiled', bytes);
  expect(read()?.script.cachedDataRejected).toBeUndefined();
});

test('runs the bundle in strict mode, like an ES module', () => {
  put('main.cjs', asFunction('globalThis.bundledTest = (function () { return this; })();'));
  read()?.run();
  expect(ran()).toBeUndefined();
});

test('gives a module its original location and supports dynamic imports', async () => {
  put('late.mjs', 'export default 7;');
  const lines = [
    "const { url, dirname } = metaOfBundled('../lib/a.js');",
    `const late = importBundled(new URL('../${basename(folder)}/late.mjs', url).href);`,
    'globalThis.bundledTest = { dirname, late };',
  ];
  put('main.cjs', asFunction(lines.join('\n')));

  read()?.run();

  const { dirname, late } = ran() as { dirname: string; late: Promise<object> };
  expect(dirname).toBe(join(folder, '../lib/'));
  expect(await late).toMatchObject({ default: 7 });
});

test('does not run the bundle when source maps are enabled', () => {
  const url = pathToFileURL(`${folder}/`);
  const before = process.sourceMapsEnabled;
  onTestFinished(() => process.setSourceMapsEnabled(before));

  process.setSourceMapsEnabled(true);
  expect(runBundle(url)).toBe(false);
  expect(ran()).toBeUndefined();
  process.setSourceMapsEnabled(false);
  expect(runBundle(url)).toBe(true);
  expect(ran()).toBe('/');
});

test('ignores a bundle that is older than one of its inputs', () => {
  put('compiled', '', 1_001);
  expect(read()).toBeUndefined();
});

test('ignores a bundle whose inputs.json is missing', () => {
  rmSync(join(folder, 'inputs.json'));
  expect(read()).toBeUndefined();
});
