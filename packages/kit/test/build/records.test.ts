// Tests when the record of an output counts as current.
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { bundleSources } from '../../src/build/bundle-sources.js';
import { isCurrent, readRecord, startRecord, toRecordPath } from '../../src/build/records.js';

let tree: string;
const paths = { inputs: ['src/a.ts', 'src/absent.ts', 'styles/'], outputs: ['dist/a.js'] };
const isOutputCurrent = (key = 'key'): boolean => isCurrent(tree, readRecord(tree, 'a'), key);

function write(path: string, text = 'new'): void {
  mkdirSync(dirname(join(tree, path)), { recursive: true });
  writeFileSync(join(tree, path), text);
  utimesSync(join(tree, path), 1, 1);
}

beforeEach(() => {
  tree = realpathSync(mkdtempSync(join(tmpdir(), 'corral-records-')));
  for (const path of ['src/a.ts', 'styles/nested/a.css', 'dist/a.js']) write(path, 'old');
});

afterEach(() => rmSync(tree, { recursive: true }));

const inputChanges = [
  ['an input gets other content of the same size and age', () => write('src/a.ts')],
  ['an input is removed', () => rmSync(join(tree, 'src/a.ts'))],
  ['a missing input appears', () => write('src/absent.ts')],
  ['a listed directory loses its last file', () => rmSync(join(tree, 'styles/nested/a.css'))],
  ['a listed directory gets a file', () => write('styles/nested/b.css')],
] as const;

it.each<readonly [string, () => void]>([
  ...inputChanges,
  ['an output is overwritten', () => write('dist/a.js', 'damaged')],
  ['an output gets another mode', () => chmodSync(join(tree, 'dist/a.js'), 0o755)],
  ['the record is damaged', () => write(toRecordPath('a'), '{')],
])('is stale once %s', (_, change) => {
  startRecord(tree, 'a', 'key')(paths);
  expect(isOutputCurrent()).toBe(true);

  change();

  expect(isOutputCurrent()).toBe(false);
});

it.each(inputChanges)('is stale if, during the build, %s', (_, change) => {
  const save = startRecord(tree, 'a', 'key');
  change();
  save(paths);

  expect(isOutputCurrent()).toBe(false);
});

it.each(
  ['styles', 'styles/nested', 'styles/nested/deep', 'styles/other'].flatMap((dir) => [
    ['added to', dir, () => write(`${dir}/new.css`)] as const,
    ['removed from', dir, () => rmSync(join(tree, dir, 'old.css'))] as const,
  ]),
)('is stale if, during the build, a file is %s %s', (_, dir, change) => {
  for (const parent of [dir, 'styles/nested/deep', 'styles/other']) write(`${parent}/old.css`);
  const save = startRecord(tree, 'a', 'key');
  change();
  save(paths);

  expect(isOutputCurrent()).toBe(false);
});

it('is current after an edit is undone or an editor adds a hidden file, but not for another key', () => {
  startRecord(tree, 'a', 'key')(paths);
  write('src/a.ts');
  write('src/a.ts', 'old');
  write('styles/.a.css.swp');

  expect([isOutputCurrent(), isOutputCurrent('other')]).toEqual([true, false]);
});

it('trusts no hash of the previous record for a file that has changed since', () => {
  startRecord(tree, 'a', 'key')(paths);
  for (const path of ['src/a.ts', 'styles/nested/b.css']) write(path);
  startRecord(tree, 'a', 'key')(paths);
  expect(isOutputCurrent()).toBe(true);

  const save = startRecord(tree, 'a', 'key');
  write('src/a.ts', 'old');
  save(paths);
  expect(isOutputCurrent()).toBe(false);
  // The build may have read either version.
  write('src/a.ts');
  expect(isOutputCurrent()).toBe(false);
});

it.each([
  ['a source that would be imported in place of another', 'packages/app/src/view.ts'],
  ['the manifest of a library', 'node_modules/@scope/library/package.json'],
  ['the manifest of a nested library', 'node_modules/@scope/library/node_modules/b/package.json'],
])('is stale for a bundle after a write to %s', async (_, path) => {
  write('packages/app/src/main.ts', `import './view.js'; import '@scope/library';`);
  write('packages/app/src/view.tsx', 'console.log(1);');
  write('node_modules/@scope/library/index.js', `require('b');`);
  write('node_modules/@scope/library/node_modules/b/index.js', 'console.log(2);');
  const save = startRecord(tree, 'a', 'key');
  const request = { entry: { main: 'packages/app/src/main.ts' }, output: {} };
  save({ inputs: (await bundleSources(rolldown, tree, request)).inputs, outputs: [] });
  expect(isOutputCurrent()).toBe(true);

  write(path, '{}');

  expect(isOutputCurrent()).toBe(false);
});
