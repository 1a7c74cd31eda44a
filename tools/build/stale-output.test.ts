import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { hasCurrentOutput, removeStaleOutput } from './stale-output.js';

const sources = ['src/a.ts', 'src/page/b.tsx', 'tsconfig.page.json', 'old.ts', 'old/b.tsx'];
const modules = ['dist/a.js', 'dist/a.d.ts.map', 'dist/page/b.d.ts.map', 'dist/bundle.js'];
const buildInfos = ['dist/.tsbuildinfo', 'dist/page/.tsbuildinfo'];
let dir: string;

function write(path: string): void {
  fs.mkdirSync(dirname(join(dir, path)), { recursive: true });
  fs.writeFileSync(join(dir, path), 'text');
}

const remove = (path: string): void => fs.rmSync(join(dir, path), { recursive: true });

function listRemovedOutput(): readonly string[] {
  removeStaleOutput(dir);
  return [...modules, ...buildInfos].filter((path) => !fs.existsSync(join(dir, path)));
}

beforeEach(async () => {
  dir = fs.mkdtempSync(join(tmpdir(), 'corral-output-'));
  [...sources, ...modules].forEach(write);
  // File times are coarse, so the build may at first be as old as its sources.
  await vi.waitFor(
    () => {
      buildInfos.forEach(write);
      expect(hasCurrentOutput(dir)).toBe(true);
    },
    { interval: 5, timeout: 30_000 },
  );
});

afterEach(() => remove('.'));

it('leaves an ordinary edit to the incremental build', () => {
  const later = new Date(fs.statSync(join(dir, 'dist/.tsbuildinfo')).mtimeMs + 1_000);
  fs.utimesSync(join(dir, 'src/a.ts'), later, later);

  expect(hasCurrentOutput(dir)).toBe(false);
  expect(listRemovedOutput()).toEqual([]);
});

it.each([
  ['src/a.ts', 'old.ts', 'dist/.tsbuildinfo'],
  ['src/page', 'old', 'dist/page/.tsbuildinfo'],
])('rebuilds after an older copy has replaced %s', (path, copy, buildInfo) => {
  remove(path);
  fs.renameSync(join(dir, copy), join(dir, path));

  expect(hasCurrentOutput(dir)).toBe(false);
  expect(listRemovedOutput()).toContain(buildInfo);
});

it('removes the output of a deleted source', () => {
  remove('src/a.ts');

  expect(hasCurrentOutput(dir)).toBe(false);
  expect(listRemovedOutput()).toEqual(['dist/a.js', 'dist/a.d.ts.map', ...buildInfos]);
});
