// Tests when the record of an output counts as current.
import { mkdirSync, mkdtempSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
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
  tree = mkdtempSync(join(tmpdir(), 'corral-records-'));
  for (const path of ['src/a.ts', 'styles/nested/a.css', 'dist/a.js']) write(path, 'old');
});

afterEach(() => rmSync(tree, { recursive: true }));

const inputChanges = [
  ['an input gets other content of the same size and age', () => write('src/a.ts')],
  ['an input is removed', () => rmSync(join(tree, 'src/a.ts'))],
  ['a missing input appears', () => write('src/absent.ts')],
  ['a listed directory gets a file', () => write('styles/nested/b.css')],
] as const;

it.each<readonly [string, () => void]>([
  ...inputChanges,
  ['an output is overwritten', () => write('dist/a.js', 'damaged')],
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

it('is current after an edit is undone or an editor adds a hidden file, but not for another key', () => {
  startRecord(tree, 'a', 'key')(paths);
  write('src/a.ts');
  write('src/a.ts', 'old');
  write('styles/.a.css.swp');

  expect([isOutputCurrent(), isOutputCurrent('other')]).toEqual([true, false]);
});
