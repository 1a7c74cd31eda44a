// Tests that an incremental build equals a clean one, after every change in a random sequence.
// CORRAL_SEED repeats a sequence, and CORRAL_BUILD_ROUNDS says how often it has each kind of change.
import { randomInt } from 'node:crypto';
import { chmodSync, copyFileSync, renameSync, utimesSync, watch } from 'node:fs';
import { seededPrng } from '@corral/kit/prng';
import { expect, it } from 'vitest';
import { SmallTree } from './small-tree.js';

type Step = {
  readonly tree: SmallTree;
  /** A name that no earlier step has used. All have the same length, as a one-word edit often keeps it. */
  readonly name: string;
  readonly pick: (count: number) => number;
};

const seed = Number(process.env['CORRAL_SEED'] ?? randomInt(1e9));
const rounds = Number(process.env['CORRAL_BUILD_ROUNDS'] ?? 1);
const raft = 'packages/etcd/raft/src';
const buildScript = 'tools/build/build.js';

const findWordFile = (tree: SmallTree): string =>
  `${raft}/${/'\.\/(.*)\.js'/.exec(tree.read(`${raft}/index.ts`))?.[1]}.ts`;
const editWord = ({ tree, name }: Step): void =>
  tree.edit(findWordFile(tree), /'\w+'/, `'${name}'`);

const changes: Readonly<Record<string, (step: Step) => unknown>> = {
  'an edit': editWord,
  'an edit that has an old modification time'(step) {
    editWord(step);
    utimesSync(step.tree.path(findWordFile(step.tree)), 1, 1);
  },
  async 'a deletion'({ tree, name }) {
    const module = `packages/harness/cluster/src/${name}/lazy.ts`;
    tree.write(module, `export const lazy = '${name}';\n`);
    tree.write(
      'packages/harness/cluster/src/vitest.ts',
      `export const load = () => import('./${name}/lazy.js');\n`,
    );
    expect(await tree.build()).toMatchObject({ code: 0 });
    tree.remove(module);
    tree.write('packages/harness/cluster/src/vitest.ts', 'export {};\n');
  },
  'a rename'({ tree, name }) {
    renameSync(tree.path(findWordFile(tree)), tree.path(`${raft}/${name}.ts`));
    tree.edit(`${raft}/index.ts`, /'\.\/.*\.js'/, `'./${name}.js'`);
  },
  'a new package'({ tree, name }) {
    tree.addPackage(`etcd/${name}`);
    tree.write(`packages/etcd/${name}/src/index.ts`, `export const name = '${name}';\n`);
    tree.edit(
      'packages/cli/tsconfig.build.json',
      '}]',
      `},{"path":"../etcd/${name}/tsconfig.build.json"}]`,
    );
    tree.write(
      'packages/cli/src/main.ts',
      `import { name } from '@corral/${name}';\nconsole.log(name);\n`,
    );
  },
  'a changed dependency': ({ tree, name }) => tree.installLibrary(name),
  'a new stylesheet': ({ tree, name }) =>
    tree.write(`packages/web/dashboard/src/page/${name}.css`, `.${name} {}`),
  'a changed compiler option': ({ tree }) =>
    tree.edit(
      'tsconfig.base.json',
      /"newLine": "\w+"/,
      tree.read('tsconfig.base.json').includes('"lf"') ? '"newLine": "crlf"' : '"newLine": "lf"',
    ),
  'a changed build script': ({ tree, name }) =>
    tree.edit('tools/build/package.js', /LICENCES-OF-\w+/, `LICENCES-OF-${name}`),
  'a lost executable bit': ({ tree }) => chmodSync(tree.path('dist/bin/corral'), 0o644),
  'damaged output'({ tree, name }) {
    tree.write('dist/programs/etcd2/main.cjs', name);
    tree.write(`dist/${name}/stray.js`, '');
    tree.remove('dist/bin/etcdctl');
    tree.write('packages/etcd/raft/dist/index.d.ts', '');
  },
  async 'a build of only some outputs'(step) {
    editWord(step);
    expect(await step.tree.build('etcd2')).toMatchObject({ code: 0 });
  },
  async 'a build that failed'(step) {
    const file = findWordFile(step.tree);
    const original = step.tree.read(file);
    step.tree.write(file, 'export const = ;');
    expect(await step.tree.build()).toMatchObject({ code: 1 });
    step.tree.write(file, original);
  },
  async 'a build with another Node'(step) {
    const others =
      process.env['CORRAL_TEST_NODES']?.split(':').filter((path) => path.includes('/oldest/')) ??
      [];
    const node = others[step.pick(others.length || 1)] ?? new SmallTree().path('node');
    // A copy counts as another Node too, because V8's cache is tied to the binary.
    if (others.length === 0) copyFileSync(process.execPath, node);
    editWord(step);
    expect(await step.tree.start([buildScript], node).result).toMatchObject({ code: 0 });
    expect(await hasValidCache(step.tree, node)).toBe(true);
  },
  async 'an interrupted build, whose edit is undone'(step) {
    const { tree } = step;
    const original = tree.read(findWordFile(tree));
    editWord(step);
    const build = tree.start([buildScript]);
    const dirs = ['packages/etcd/raft/dist', 'dist/programs/etcd2', 'dist/types/raft'];
    const watcher = watch(tree.path(dirs[step.pick(dirs.length)] ?? ''), () =>
      build.kill('SIGKILL'),
    );
    await build.result.finally(() => watcher.close());
    tree.write(findWordFile(tree), original);
  },
  async 'an edit during a build'(step) {
    const { tree } = step;
    editWord(step);
    const build = tree.build();
    const watcher = watch(tree.path('packages/etcd/raft/dist'), () => {
      watcher.close();
      editWord({ ...step, name: step.name.toUpperCase() });
    });
    await build.finally(() => watcher.close());
  },
  async 'two builds at once'(step) {
    editWord(step);
    const results = await Promise.all([step.tree.build(), step.tree.build()]);
    expect(results).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(results.filter(({ output }) => /^built .*etcd2/m.test(output))).toHaveLength(1);
  },
};

async function hasValidCache(tree: SmallTree, node = process.execPath): Promise<boolean> {
  const script = `import { readBundle } from './packages/kit/dist/programs/bundled.js';
    console.log(readBundle(new URL('dist/programs/etcd2/', import.meta.url)).script.cachedDataRejected);`;
  return (
    (await tree.start(['--input-type=module', '-e', script], node).result).output === 'false\n'
  );
}

it('equals a clean build after every change', { timeout: rounds * 900_000 }, async () => {
  const prng = seededPrng(seed);
  const pick = (count: number): number => prng.below(count);
  const remaining = Array.from({ length: rounds }, () => Object.entries(changes)).flat();
  const tree = SmallTree.create();
  expect(await tree.build()).toMatchObject({ code: 0 });

  while (remaining.length > 0) {
    const [[kind, change] = ['', () => undefined]] = remaining.splice(pick(remaining.length), 1);
    const message = `after ${kind}, with CORRAL_SEED=${seed}`;
    await change({ tree, name: `s${String(remaining.length).padStart(4, '0')}`, pick });
    const clean = tree.copySources();

    const results = await Promise.all([tree.build(), clean.build()]);

    expect(results, message).toMatchObject([{ code: 0 }, { code: 0 }]);
    expect(tree.readOutputs(), message).toEqual(clean.readOutputs());
    const [, word] = /'(\w+)'/.exec(tree.read(findWordFile(tree))) ?? [];
    expect(await tree.runStore(), message).toMatch(`${word} `);
    expect(await hasValidCache(tree), message).toBe(true);
    clean.remove('.');
  }
});
