// Checks that tools/build/typecheck.js finds type errors without touching the build output.
import { realpathSync, renameSync, utimesSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SmallTree } from './small-tree.js';
import type { BuildResult } from './small-tree.js';

const wordFile = 'packages/etcd/raft/src/word.ts';
const brokenWord = `export const word: number = 'typo';\n`;
const passed = { code: 0, output: '' };

const check = (tree: SmallTree, dir = '.'): Promise<BuildResult> =>
  tree.start(['tools/build/typecheck.js', dir]).result;
const failedIn = (file: string) => ({
  code: expect.toSatisfy((code) => code !== 0) as number,
  output: expect.stringMatching(`^${file}\\(\\d+,\\d+\\): error TS2322`) as string,
});

/** The store has a type error unless both `word` and the library's version are strings. */
async function createCheckedTree(): Promise<SmallTree> {
  const tree = SmallTree.create();
  tree.write('tsconfig.test.json', '{ "files": [], "references": [] }');
  tree.edit(
    'packages/kv-raft/src/main.ts',
    /$/,
    'export const all: Record<string, string> = words;',
  );
  expect(await check(tree)).toEqual(passed);
  return tree;
}

function moveOldFile(tree: SmallTree, path: string, text: string): void {
  tree.write('old.txt', text);
  utimesSync(tree.path('old.txt'), 0, 0);
  renameSync(tree.path('old.txt'), tree.path(path));
}

it('reports a type error that a changed dependency causes, and does not write dist/', async () => {
  const tree = await createCheckedTree();

  tree.write(wordFile, 'export const word = 1;\n');

  expect(await check(tree)).toEqual(failedIn('packages/kv-raft/src/main.ts'));
  expect(tree.has('packages/etcd/raft/dist')).toBe(false);
});

it.for([wordFile, 'packages/etcd/raft/src/added.ts'])(
  'reports a type error in %s after it was moved into place with an old time',
  async (file) => {
    const tree = await createCheckedTree();

    moveOldFile(tree, file, brokenWord);

    expect(await check(tree)).toEqual(failedIn(file));
  },
);

it('reports an old file of every kind that a project includes, by any kind of pattern', async () => {
  const tree = SmallTree.create();
  // Each file has its own project, because one changed file makes tsc look at the others in its project.
  const projects = [
    ...['js', 'mjs', 'cjs', 'mts', 'cts', 'tsx'].map((end) => [`a/main.${end}`, `*/*.${end}`]),
    ['a/b/main.js', 'a'],
    ['a/b/main.ts', '**/*'],
    ['main.js', 'main.js'],
    ['main.ts', 'main.ts'],
  ].map(([file, pattern], i) => ({
    config: `p${i}/tsconfig.json`,
    file: `p${i}/${file}`,
    pattern,
  }));
  const compilerOptions = {
    composite: true,
    rootDir: '.',
    checkJs: true,
    skipLibCheck: true,
    lib: ['es5'],
    types: [],
  };
  const render = (value: string): string => `let count = 0;\ncount = ${value};\n`;
  for (const { config, file, pattern } of projects) {
    tree.write(config, JSON.stringify({ compilerOptions, include: [pattern] }));
    tree.write(file, render('1'));
  }
  const references = projects.map(({ config }) => ({ path: `../${config}` }));
  tree.write('all/tsconfig.json', JSON.stringify({ files: [], references }));
  expect(await check(tree, 'all')).toEqual(passed);

  for (const { file } of projects) moveOldFile(tree, file, render(`'typo'`));

  const { output } = await check(tree, 'all');
  expect(output.match(/^.*(?=\(\d+,\d+\): error TS2322)/gm)?.sort()).toEqual(
    projects.map(({ file }) => file),
  );
});

it('reports an old file although another project was checked in between', async () => {
  const tree = await createCheckedTree();
  const file = 'packages/cli/src/main.ts';
  tree.write(
    'packages/kv-raft/tsconfig.json',
    '{ "files": [], "references": [{ "path": "tsconfig.build.json" }] }',
  );
  moveOldFile(tree, file, brokenWord);
  expect(await check(tree, 'packages/kv-raft')).toEqual(passed);

  expect(await check(tree)).toEqual(failedIn(file));
});

it('reports a type error that a newly installed library causes', async () => {
  const tree = await createCheckedTree();

  tree.write('node_modules/.package-lock.json', '{}');
  tree.write('node_modules/library/index.d.ts', 'export declare const version: number;\n');

  expect(await check(tree)).toEqual(failedIn('packages/kv-raft/src/main.ts'));
});

it('reports a type error that was saved during the previous check', async () => {
  const tree = await createCheckedTree();
  const compiler = realpathSync(tree.path('node_modules/typescript/bin/tsc'));
  tree.remove('node_modules/typescript');
  // This compiler saves the file after the real one has read it, with a time before the real one's output.
  tree.write(
    'node_modules/typescript/bin/tsc',
    `const fs = require('node:fs');
    const startedAt = new Date();
    const args = [${JSON.stringify(compiler)}, ...process.argv.slice(2)];
    process.exitCode = require('node:child_process').spawnSync(process.execPath, args, { stdio: 'inherit' }).status;
    fs.writeFileSync('${wordFile}', ${JSON.stringify(brokenWord)});
    fs.utimesSync('${wordFile}', startedAt, startedAt);`,
  );
  tree.edit(wordFile, 'first', 'other');
  expect(await check(tree)).toEqual(passed);

  expect(await check(tree)).toEqual(failedIn(wordFile));
});
