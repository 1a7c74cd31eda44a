import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { isPackageCurrent } from './current-package.js';

const inputs = [
  'packages/a/src/a.ts',
  'packages/a/dist/.tsbuildinfo',
  'tools/build/package.js',
  'node_modules/.package-lock.json',
  'tsconfig.base.json',
];
const otherFiles = ['packages/a/test/a.test.ts', 'packages/a/dist/bundle/main.cjs'];
let root: string;

function write(path: string): void {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), 'text');
}

const remove = (path: string): void => rmSync(join(root, path), { recursive: true, force: true });

beforeEach(async () => {
  root = mkdtempSync(join(tmpdir(), 'corral-package-'));
  [...inputs, ...otherFiles].forEach(write);
  // File times are coarse, so dist/ may at first be as old as its inputs.
  await vi.waitFor(
    () => {
      remove('dist');
      write('dist/types/index.d.ts');
      expect(isPackageCurrent(root)).toBe(true);
    },
    { interval: 5, timeout: 30_000 },
  );
});

afterEach(() => remove('.'));

it.each(inputs)('rebuilds after a change to %s', (path) => {
  write(path);

  expect(isPackageCurrent(root)).toBe(false);
});

it.each([...inputs, 'dist/types'])('rebuilds without %s', (path) => {
  remove(path);

  expect(isPackageCurrent(root)).toBe(false);
});

it('ignores tests and bundles', () => {
  otherFiles.forEach(write);

  expect(isPackageCurrent(root)).toBe(true);
});
