// Tests the staleness check for bundles. A stale bundle that passes the check stays until someone
// deletes it.
import { mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { wrapBundleCode, encodeCodeCache, readBundle } from '@corral/kit/bundled';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { isCurrent, listStampFiles } from './current-bundle.js';

let dir: string;
const writeWithMtime = (name: string, content: string | Buffer, mtimeSeconds: number): void => {
  writeFileSync(join(dir, name), content);
  utimesSync(join(dir, name), mtimeSeconds, mtimeSeconds);
};
const isBundleCurrent = (): boolean =>
  isCurrent(pathToFileURL(`${dir}/`), join(dir, 'launch.cjs'), [join(dir, 'tool.js')]);

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'corral-current-'));
  writeWithMtime('input', '', 999);
  writeWithMtime('tool.js', '', 999);
  writeWithMtime('inputs.json', '["./input"]', 1_000);
  writeWithMtime('main.cjs', wrapBundleCode(''), 1_000);
  const { source, script } = readBundle(pathToFileURL(`${dir}/`))!;
  writeWithMtime('main.compiled', encodeCodeCache(source, script.createCachedData()), 1_000);
  writeWithMtime('launch.cjs', '', 1_000);
});

afterEach(() => rmSync(dir, { recursive: true }));

it('treats a complete bundle that is newer than its inputs as current', () => {
  expect(isBundleCurrent()).toBe(true);
});

it.each(['launch.cjs', 'main.cjs', 'main.compiled', 'inputs.json', 'input'])(
  'treats a bundle as stale if the file `%s` is missing',
  (name) => {
    rmSync(join(dir, name));
    expect(isBundleCurrent()).toBe(false);
  },
);

it.each(['tool.js', 'input'])('treats a bundle as stale if the file `%s` is newer', (name) => {
  writeWithMtime(name, '', 1_001);
  expect(isBundleCurrent()).toBe(false);
});

it("lists each package's .tsbuildinfo and the validator page as stamp files", () => {
  const modules = ['kit/dist/a.js', 'kit/dist/b/c.js', 'web/validator/dist/built-page.js'];
  expect(listStampFiles(modules.map((name) => `/corral/packages/${name}`))).toEqual([
    '/corral/packages/kit/dist/.tsbuildinfo',
    '/corral/packages/web/validator/dist/.tsbuildinfo',
    '/corral/packages/web/validator/dist/built-page.js',
  ]);
  expect(listStampFiles(['/corral/node_modules/yaml/dist/index.js'])).toEqual([]);
});
