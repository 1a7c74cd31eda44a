// Tests the cache of bundles from which run-sources.js starts a program.
import { readdirSync, utimesSync } from 'node:fs';
import { expect, it } from 'vitest';
import { SmallTree } from './small-tree.js';

const cacheDir = '.cache/programs';

async function expectToRun(tree: SmallTree, word: string): Promise<void> {
  tree.write('packages/etcd/raft/src/word.ts', `export const word = '${word}';\n`);
  const { result } = tree.start(['tools/build/run-sources.js', 'packages/kv-raft/src/main.ts']);
  expect(await result).toEqual({ code: 0, output: `${word} 1\n` });
}

function listBundles(tree: SmallTree): readonly string[] {
  return readdirSync(tree.path(cacheDir));
}

function setIdleHours(tree: SmallTree, hours: number): void {
  const time = new Date(Date.now() - hours * 3_600_000);
  for (const name of listBundles(tree)) utimesSync(tree.path(`${cacheDir}/${name}`), time, time);
}

it('runs the current sources after an edit, a rollback and an interrupted write of the bundle', async () => {
  const tree = SmallTree.create();

  for (const word of ['first', 'other', 'first']) await expectToRun(tree, word);
  expect(listBundles(tree)).toHaveLength(2);

  for (const name of listBundles(tree)) tree.remove(`${cacheDir}/${name}/main.js`);
  await expectToRun(tree, 'first');
});

it('evicts the bundles that were unused for a day, except the one that it is about to run', async () => {
  const tree = SmallTree.create();
  await expectToRun(tree, 'first');
  const firstBundles = listBundles(tree);

  setIdleHours(tree, 23);
  await expectToRun(tree, 'other');
  expect(listBundles(tree)).toHaveLength(2);

  setIdleHours(tree, 25);
  await expectToRun(tree, 'first');
  expect(listBundles(tree)).toEqual(firstBundles);
});
