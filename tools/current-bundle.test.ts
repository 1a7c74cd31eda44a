// Tests the staleness check for bundles. A stale bundle that passes the check stays until someone
// deletes it.
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { wrapBundleCode, encodeCodeCache, readBundle } from '@corral/kit/bundled';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCurrent, touchedFor } from './current-bundle.js';

let path: string;
const put = (name: string, content: string | Buffer, seconds: number): void => {
  writeFileSync(join(path, name), content);
  utimesSync(join(path, name), seconds, seconds);
};
const judged = (): boolean =>
  isCurrent(pathToFileURL(`${path}/`), join(path, 'launch.cjs'), [join(path, 'tool.js')]);

beforeEach(() => {
  path = mkdtempSync(join(tmpdir(), 'corral-current-'));
  put('input', '', 999);
  put('tool.js', '', 999);
  put('inputs.json', '["./input"]', 1_000);
  put('main.cjs', wrapBundleCode(''), 1_000);
  const { source, script } = readBundle(pathToFileURL(`${path}/`))!;
  put('main.compiled', encodeCodeCache(source, script.createCachedData()), 1_000);
  put('launch.cjs', '', 1_000);
});

afterEach(() => rmSync(path, { recursive: true }));

it('treats a complete bundle that is newer than its inputs as current', () => {
  expect(judged()).toBe(true);
});

it.each(['launch.cjs', 'main.cjs', 'main.compiled', 'inputs.json', 'input'])(
  'treats a bundle without %s as stale',
  (name) => {
    rmSync(join(path, name));
    expect(judged()).toBe(false);
  },
);

it.each(['tool.js', 'input'])('treats a bundle that is older than %s as stale', (name) => {
  put(name, '', 1_001);
  expect(judged()).toBe(false);
});

it("lists each package's .tsbuildinfo and the validator page as stamp files", () => {
  const modules = ['kit/dist/a.js', 'kit/dist/b/c.js', 'validator/dist/built-page.js'];
  expect(touchedFor(modules.map((name) => `/corral/packages/${name}`))).toEqual([
    '/corral/packages/kit/dist/.tsbuildinfo',
    '/corral/packages/validator/dist/.tsbuildinfo',
    '/corral/packages/validator/dist/built-page.js',
  ]);
  expect(touchedFor(['/corral/node_modules/yaml/dist/index.js'])).toEqual([]);
});
