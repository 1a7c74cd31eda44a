// Tests that vitest runs the code in the editor, with this repository's configuration in a small working tree.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, renameSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { SmallTree } from '../build/small-tree.js';

const root = join(import.meta.dirname, '../..');
const wordFile = 'packages/etcd/raft/src/word.ts';
const testFile = 'e2e/tests/failover/words.test.ts';
const vitest = 'node_modules/vitest/vitest.mjs';

/** The test prints the word that it imports, and the words in the built store and in the built library. */
async function createTree(): Promise<SmallTree> {
  // The inner vitest would otherwise inherit this run's selection of tiers.
  vi.stubEnv('CORRAL_TESTS', 'all');
  const tree = SmallTree.create();
  for (const path of ['vitest.config.ts', 'tools/testing'])
    cpSync(join(root, path), tree.path(path), { recursive: true });
  for (const name of ['vite', 'vitest'])
    symlinkSync(join(root, 'node_modules', name), tree.path(`node_modules/${name}`));
  tree.write(
    testFile,
    `import { readFileSync } from 'node:fs';
    import { words } from '@corral/raft';
    import { it } from 'vitest';
    const readWord = (file) => /word: "(\\w+)"|word = "(\\w+)"/.exec(readFileSync(file, 'utf8')).slice(1).join('');
    it('prints', () => console.log('WORDS', words.word, ...['dist/programs/etcd2/main.cjs', 'dist/index.js'].map(readWord)));`,
  );
  expect(await tree.build()).toMatchObject({ code: 0 });
  return tree;
}

it('builds what the selected tests need first, with any reporter and despite type errors', async () => {
  const tree = await createTree();
  const run = (filter: string) => tree.start([vitest, 'run', '--reporter=verbose', filter]).result;
  tree.write(wordFile, `export const word: number = 'second';\n`);

  tree.write(
    'packages/etcd/raft/test/unit.test.ts',
    `import { it } from 'vitest'; it('passes', () => {});`,
  );
  expect(await run('unit.test')).toMatchObject({ code: 0 });
  expect(await tree.runStore()).toBe('first 1');

  expect((await run('words')).output).toContain('WORDS second second first');

  tree.write('e2e/tests/failover/support/cli.ts', `import 'node:child_process';`);
  tree.edit(testFile, /^/, `import {} from './support/cli.js';\n`);
  expect((await run('words')).output).toContain('WORDS second second second');

  tree.write(wordFile, 'export const = ;');
  const { code, output } = await run('words');
  expect(output).toMatch(/the build exited with 1[^]*word\.ts/);
  expect(output).not.toContain('WORDS first');
  expect(code).toBe(1);
});

it('builds the outputs that every selected test needs, if their needs differ', async () => {
  const tree = await createTree();
  tree.write(wordFile, `export const word = 'second';\n`);
  tree.write(
    'e2e/tests/failover/cli.test.ts',
    `import 'node:child_process'; import { it } from 'vitest'; it('passes', () => {});`,
  );

  const { output } = await tree.start([vitest, 'run', '--reporter=verbose', 'failover']).result;

  // Only cli.test.ts needs the library, whose word is the last one.
  expect(output).toContain('WORDS second second second');
});

it('reruns the test in watch mode after every save, also after a failed build', async () => {
  const tree = await createTree();
  const child = spawn(process.execPath, [vitest, 'run', 'words', '--watch'], { cwd: tree.dir });
  const exited = once(child, 'close');
  onTestFinished(async () => {
    child.kill();
    await exited;
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (data) => (output += String(data)));
  const waitForRun = async (text: string): Promise<void> => {
    await expect
      .poll(() => output, { timeout: 120_000 })
      .toMatch(/(Waiting|Watching) for file changes/);
    expect(output).toContain(text);
    output = '';
  };

  await waitForRun('WORDS first first');
  tree.write(wordFile, 'export const = ;');
  await waitForRun('the build exited with 1');
  tree.write(wordFile, `export const word = 'second';\n`);
  await waitForRun('WORDS second second');
  const launcher = 'tools/build/bundled/launcher.ts';
  tree.write(launcher, `${tree.read(launcher)}// Edited.\n`);
  await waitForRun('WORDS second second');

  child.kill();
  await exited;
  expect(output).toContain('1 passed, 0 failed');
});

it.for(['linked to', 'nested in', 'named with a prefix of'] as const)(
  'refuses to test, build and type-check a worktree that is %s another clone',
  async (relation) => {
    const first = await createTree();
    const second = first.copySources();
    second.remove('node_modules');
    second.write(
      'packages/kv-raft/test/unit.test.ts',
      `import '@corral/raft'; import { it } from 'vitest'; it('passes', () => {});`,
    );
    const dirs = {
      'linked to': second.dir,
      'nested in': first.path('worktree'),
      'named with a prefix of': first.dir.slice(0, -1),
    };
    const dir = dirs[relation];
    renameSync(second.dir, dir);
    onTestFinished(() => renameSync(dir, second.dir));
    if (relation !== 'nested in')
      symlinkSync(first.path('node_modules'), join(dir, 'node_modules'));

    for (const args of [
      [first.path(vitest), 'run', `--root=${dir}`, 'unit.test'],
      [join(dir, 'tools/build/build.js')],
      [join(dir, 'tools/build/typecheck.js')],
    ]) {
      const { code, output } = await first.start(args).result;
      expect(output, args[0]).toContain(`node_modules belongs to another working tree`);
      expect(output, args[0]).toContain('npm ci');
      expect(code, args[0]).toBe(1);
    }
  },
);
