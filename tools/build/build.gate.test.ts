// Tests what the build rebuilds, and when it fails.
import { chmodSync, closeSync, openSync, readFileSync, statSync, utimesSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SmallTree } from './small-tree.js';

const wordFile = 'packages/etcd/raft/src/word.ts';
const storeBundle = 'dist/programs/etcd2/main.cjs';

async function createBuiltTree(): Promise<SmallTree> {
  const tree = SmallTree.create();
  expect(await tree.build()).toMatchObject({ code: 0 });
  return tree;
}

it('rebuilds only the requested outputs whose inputs have other content', async () => {
  const tree = await createBuiltTree();
  tree.edit(wordFile, 'first', 'other');
  tree.edit(wordFile, 'other', 'first');
  expect(await tree.build()).toEqual({ code: 0, output: '' });

  tree.edit(wordFile, 'first', 'other');
  expect((await tree.build('cluster')).output).toMatch(/^built compiled, etcd2 in /);
  expect(await tree.runStore()).toBe('other 1');
  expect((await tree.build()).output).toMatch(/^built library, licenses in /);

  const { ino } = statSync(tree.path(storeBundle));
  tree.edit(wordFile, /^/, '/** A comment. */\n');
  await tree.build();
  expect(statSync(tree.path(storeBundle)).ino).toBe(ino);
});

it('replaces a program without changing the file that a starting node has opened', async () => {
  const tree = await createBuiltTree();
  const [before, descriptor] = [tree.read(storeBundle), openSync(tree.path(storeBundle), 'r')];
  const oldCache = readFileSync(tree.path('dist/programs/etcd2/main.compiled'));
  tree.edit(wordFile, 'first', 'other');

  await tree.build();

  expect(readFileSync(descriptor, 'utf8')).toBe(before);
  closeSync(descriptor);
  // A node may start between the replacement of the code and that of its cache.
  tree.write('dist/programs/etcd2/main.compiled', oldCache);
  expect(await tree.runStore()).toBe('other 1');
});

it('fails every time if a program crashes in its warm-up run, and keeps the previous program', async () => {
  const tree = await createBuiltTree();
  tree.edit(wordFile, /$/, `throw new Error('my crash');\n`);

  for (const { code, output } of [await tree.build(), await tree.build()]) {
    expect(output).toContain('Error: my crash');
    expect(output).toContain('etcd2 exited with 1 in the warm-up run');
    expect(code).toBe(1);
  }
  expect(await tree.runStore()).toBe('first 1');
});

it('reports a type error until it is fixed, unless told to ignore it', async () => {
  const tree = await createBuiltTree();
  tree.write(wordFile, `export const word: number = 'typo';\n`);

  expect(await tree.build('--ignore-type-errors')).toMatchObject({ code: 0 });
  expect(await tree.runStore()).toBe('typo 1');
  expect(await tree.build()).toEqual({
    code: 1,
    output: expect.stringContaining(`${wordFile}(1,14): error TS2322`) as string,
  });

  tree.edit(wordFile, 'number', 'string');
  expect(await tree.build()).toMatchObject({ code: 0 });
});

it('rejects an unknown output', async () => {
  const tree = SmallTree.create();

  expect(await tree.build('etcd3')).toMatchObject({
    code: 1,
    output: expect.stringMatching(/^unknown output "etcd3"\. Choose from: .*etcd2/) as string,
  });
});

it('notices a missing source file that is added without any other change', async () => {
  const tree = SmallTree.create();
  tree.write('packages/etcd/raft/src/unused.ts', `export { added } from './added.js';\n`);
  expect(await tree.build('compiled')).toMatchObject({ code: 1 });

  tree.write('packages/etcd/raft/src/added.ts', 'export const added = 1;\n');

  expect(await tree.build('compiled')).toMatchObject({ code: 0 });
});

it('compiles again after an edit to any of the settings of the compiler, and after its rollback', async () => {
  const tree = SmallTree.create();
  const page = 'packages/web/validator';
  const compilerOptions = {
    rootDir: 'src/page',
    outDir: 'dist/page',
    tsBuildInfoFile: 'dist/page/.tsbuildinfo',
  };
  tree.write(
    `${page}/tsconfig.page.json`,
    JSON.stringify({
      extends: '../../../tsconfig.base.json',
      compilerOptions,
      include: ['src/page'],
    }),
  );
  tree.edit(`${page}/tsconfig.build.json`, '"include"', '"exclude":["src/page"],$&');
  tree.edit('tsconfig.json', '}]', `}, { "path": "${page}/tsconfig.page.json" }]`);
  for (const file of [wordFile, `${page}/src/page/main.ts`])
    tree.write(file, `// A comment.\nexport const word = 'first';\n`);
  const buildAndFindComments = async (): Promise<readonly boolean[]> => {
    expect(await tree.build('compiled')).toMatchObject({ code: 0 });
    return ['packages/etcd/raft/dist/word.js', `${page}/dist/page/main.js`].map((file) =>
      tree.read(file).includes('A comment.'),
    );
  };
  expect(await buildAndFindComments()).toEqual([true, true]);

  for (const [config, expected] of [
    ['packages/etcd/raft/tsconfig.build.json', [false, true]],
    [`${page}/tsconfig.page.json`, [true, false]],
    ['tsconfig.base.json', [false, false]],
  ] as const) {
    const original = tree.read(config);
    tree.edit(config, /"compilerOptions": ?\{/, '$& "removeComments": true,');
    expect(await buildAndFindComments(), config).toEqual(expected);

    tree.write(config, original);
    utimesSync(tree.path(config), 1, 1);
    expect(await buildAndFindComments(), `${config} after the rollback`).toEqual([true, true]);
  }
});

it('builds the CLI for the first cluster too, because the launchers start it', async () => {
  const tree = SmallTree.create();

  expect(await tree.build('cluster')).toMatchObject({ code: 0 });

  expect(await tree.start(['dist/programs/corral/start.cjs']).result).toEqual({
    code: 0,
    output: '',
  });
});

it('rebuilds the CLI along with an edited launcher', async () => {
  const tree = await createBuiltTree();
  tree.edit('tools/build/bundled/launcher.ts', /$/, `console.log('edited');\n`);

  expect((await tree.build('launchers')).output).toMatch(/^built \d+ outputs in /);

  expect(await tree.runStore()).toBe('first 1\nedited');
});

it('runs the compiled module instead of the bundle only with source maps, and only if it exists', async () => {
  const tree = await createBuiltTree();

  for (const [launcher, module] of [
    ['etcd2.mjs', 'kv-raft/dist/main.js'],
    ['etcd2/start.cjs', 'kv-raft/dist/main.js'],
    ['etcdctl.mjs', 'etcd/etcd-client/dist/etcdctl/main.js'],
    ['corral/start.cjs', 'cli/dist/main.js'],
    ['corral/page.cjs', 'web/dashboard/dist/main.js'],
    ['daemon/start.cjs', 'harness/cluster/dist/daemon/main.js'],
  ] as const) {
    const run = (...options: readonly string[]) =>
      tree.start([...options, `dist/programs/${launcher}`]).result;
    const fromBundle = { code: 0, output: launcher.startsWith('etcd2') ? 'first 1\n' : '' };
    tree.write(`packages/${module}`, `console.log('compiled');\n`);
    expect(await run('--enable-source-maps'), launcher).toEqual({ code: 0, output: 'compiled\n' });
    expect(await run(), launcher).toEqual(fromBundle);

    tree.remove(`packages/${module}`);
    expect(await run('--enable-source-maps'), launcher).toEqual(fromBundle);
  }
});

it('accepts another commit in a read-only clone, but no edit', async () => {
  const tree = await createBuiltTree();
  tree.write('tools/build/archived-commit.txt', '0'.repeat(40));
  // Root may write anywhere, so the permission check is replaced.
  const readOnly = `import fs from 'node:fs'; import { syncBuiltinESMExports } from 'node:module';
    fs.accessSync = () => { throw new Error('EACCES'); }; syncBuiltinESMExports();`;
  const build = () =>
    tree.start([
      `--import=data:text/javascript,${encodeURIComponent(readOnly)}`,
      'tools/build/build.js',
    ]).result;
  expect(await build()).toEqual({ code: 0, output: '' });

  tree.edit(wordFile, 'first', 'other');

  expect(await build()).toEqual({
    code: 1,
    output: expect.stringContaining('is stale, but you cannot write to') as string,
  });
});

it('equals a clean build after files are removed, added, edited and damaged', async () => {
  const tree = SmallTree.create();
  const [cluster, page] = ['packages/harness/cluster/src', 'packages/web/dashboard/src/page'];
  tree.write(`${cluster}/old/lazy.ts`, `export const lazy = 'old';\n`);
  tree.write(`${cluster}/vitest.ts`, `export const load = () => import('./old/lazy.js');\n`);
  expect(await tree.build()).toMatchObject({ code: 0 });
  // No output gets two changes, because either would hide that the other is missed.
  tree.remove(`${cluster}/old`);
  tree.write(`${cluster}/vitest.ts`, 'export {};\n');
  tree.write(`${page}/added.css`, '.added {}');
  tree.edit('packages/web/validator/src/page/page.html', /^/, '<p>');
  tree.edit('packages/cli/bin/corral', /$/, '# edited\n');
  tree.write('tools/build/archived-commit.txt', '1'.repeat(40));
  tree.write('dist/programs/etcd2/main.cjs', 'damaged');
  tree.write('packages/etcd/raft/dist/word.js', 'damaged');
  chmodSync(tree.path('dist/bin/etcdctl'), 0o644);
  const clean = tree.copySources();

  const results = await Promise.all([tree.build(), tree.build(), clean.build()]);

  expect(results).toMatchObject([{ code: 0 }, { code: 0 }, { code: 0 }]);
  expect(tree.readOutputs()).toEqual(clean.readOutputs());
  // Of two builds at once, the second waits and then has nothing to do.
  expect(results.slice(0, 2).filter(({ output }) => /^built /m.test(output))).toHaveLength(1);
});

it('follows a newly installed library, and an edit to a script of the build', async () => {
  const tree = await createBuiltTree();

  tree.installLibrary('2');
  expect(await tree.build()).toMatchObject({ code: 0 });
  expect(await tree.runStore()).toBe('first 2');
  expect(tree.read('dist/types/raft/index.d.ts')).toContain('"2"');
  expect(tree.read('dist/LICENCES-OF-LIBRARIES.txt')).toContain('library 2');

  tree.edit('tools/build/bundle-page.js', 'export const page', 'export const edited');
  expect(await tree.build('validator-page')).toMatchObject({ code: 0 });
  expect(tree.read('packages/web/validator/dist/built-page.js')).toContain('const edited');
});
