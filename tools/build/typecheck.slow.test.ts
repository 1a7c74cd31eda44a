// Checks that tools/build/typecheck.js finds type errors without touching the build output.
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';

const repository = join(import.meta.dirname, '../..');
let fixtureRoot: string;

const write = (path: string, content: string | object): void => {
  const file = join(fixtureRoot, path);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content));
};

function writePackage(name: string, references: readonly string[], source: string): void {
  const packageDir = `packages/${name}`;
  write(`${packageDir}/package.json`, {
    name: `@corral/${name}`,
    type: 'module',
    exports: { '@corral/source': './src/index.ts', types: './dist/index.d.ts' },
  });
  write(`${packageDir}/tsconfig.build.json`, {
    extends: '../../tsconfig.base.json',
    compilerOptions: { rootDir: 'src', outDir: 'dist', types: [] },
    include: ['src'],
    references: references.map((reference) => ({ path: `../${reference}/tsconfig.build.json` })),
  });
  write(`${packageDir}/src/index.ts`, source);
  mkdirSync(join(fixtureRoot, 'node_modules/@corral'), { recursive: true });
  symlinkSync(join(fixtureRoot, packageDir), join(fixtureRoot, 'node_modules/@corral', name));
}

function runTypecheck(): { readonly status: number | null; readonly stdout: string } {
  const args = [join(fixtureRoot, 'tools/build/typecheck.js')];
  return spawnSync(process.execPath, args, { encoding: 'utf8', cwd: tmpdir() });
}

beforeEach(() => {
  fixtureRoot = mkdtempSync(join(tmpdir(), 'corral-types-'));
  for (const file of ['tools/build/typecheck.js', 'tsconfig.base.json']) {
    cpSync(join(repository, file), join(fixtureRoot, file));
  }
  write('package.json', { type: 'module' });
  write('tsconfig.json', { files: [], references: [{ path: 'packages/b/tsconfig.build.json' }] });
  write('tsconfig.test.json', { files: [], references: [] });
  writePackage('a', [], 'export const count = 1;\n');
  writePackage(
    'b',
    ['a'],
    `import { count } from '@corral/a';\nexport const next: number = count;\n`,
  );
  symlinkSync(
    join(repository, 'node_modules/typescript'),
    join(fixtureRoot, 'node_modules/typescript'),
  );
});

afterEach(() => rmSync(fixtureRoot, { recursive: true }));

it('reports a type error that a changed dependency causes, and does not write dist/', () => {
  const before = runTypecheck();
  write('packages/a/src/index.ts', `export const count = 'one';\n`);
  const after = runTypecheck();

  expect(before).toMatchObject({ status: 0, stdout: '' });
  expect(after.status).not.toBe(0);
  expect(after.stdout).toMatch(/^packages\/b\/src\/index\.ts\(2,14\): error TS2322: /);
  expect(
    ['a', 'b'].filter((name) => existsSync(join(fixtureRoot, 'packages', name, 'dist'))),
  ).toEqual([]);
});
