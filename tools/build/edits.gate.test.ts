// Applies a seeded sequence of edits and rollbacks before and during builds. The model is the text of the sources:
// after a build that nothing disturbs, every output has their current words. CORRAL_SEED chooses another sequence.
import { utimesSync } from 'node:fs';
import { choose, seededPrng } from '@corral/kit';
import { expect, it } from 'vitest';
import { SmallTree } from './small-tree.js';

const seed = Number(process.env['CORRAL_SEED'] ?? 1);
const wordFile = 'packages/etcd/raft/src/word.ts';
const styleFile = (page: string): string => `packages/web/${page}/src/page/page.css`;
/** There are so few that most edits return to an earlier text, and none changes a file's size. */
const words = ['word_a', 'word_b', 'word_c'];

/** Each output is listed with one of its sources, and with a file that gets the word of that source. */
const outputs = [
  { name: 'compiled', source: wordFile, file: 'packages/etcd/raft/dist/word.js' },
  { name: 'etcd2', source: wordFile, file: 'dist/programs/etcd2/main.cjs' },
  { name: 'library', source: wordFile, file: 'dist/index.js' },
  ...['dashboard', 'validator'].map((page) => ({
    name: `${page}-page`,
    source: styleFile(page),
    file: `packages/web/${page}/dist/built-page.js`,
  })),
];
type Output = (typeof outputs)[number];

const render = (source: string, word: string): string =>
  source === wordFile ? `export const word = '${word}';\n` : `.${word} { color: red }\n`;
const readWord = (tree: SmallTree, path: string): string | undefined =>
  /word_[a-z]/.exec(tree.read(path))?.[0];

/** Makes the build save the files in saves.json, just before or after an output reads its sources. */
const saveHook = `
import { readFileSync, writeFileSync } from 'node:fs';
const saves = JSON.parse(readFileSync('saves.json', 'utf8'));
for (const [name, output] of Object.entries(outputs)) {
  const { build } = output;
  const save = (moment) => saves.name === name && saves[moment] && writeFileSync(saves.source, saves[moment]);
  output.build = async (context) => {
    save('before');
    return Promise.resolve(build.call(output, context)).finally(() => save('after'));
  };
}`;

type Step = {
  readonly tree: SmallTree;
  readonly output: Output;
  /** Two texts for the output's source, which differ from the current one and from each other. */
  readonly texts: readonly [string, string];
};

async function buildWithSaves(
  { tree, output }: Step,
  saves: { readonly before?: string; readonly after: string },
): Promise<void> {
  tree.write('saves.json', JSON.stringify({ ...output, ...saves }));
  expect(await tree.build(output.name)).toMatchObject({ code: 0 });
  expect(tree.read(output.source)).toBe(saves.after);
  tree.write('saves.json', '{}');
}

const changes: Readonly<Record<string, (step: Step) => unknown>> = {
  'an edit with an old time'({ tree, output, texts }) {
    tree.write(output.source, texts[0]);
    utimesSync(tree.path(output.source), 1, 1);
  },
  async 'a rollback after a build of one output'({ tree, output, texts }) {
    const original = tree.read(output.source);
    tree.write(output.source, texts[0]);
    expect(await tree.build(output.name)).toMatchObject({ code: 0 });
    tree.write(output.source, original);
  },
  'an edit during a build'(step) {
    step.tree.write(step.output.source, step.texts[0]);
    return buildWithSaves(step, { after: step.texts[1] });
  },
  'an edit that is made and undone during a build'(step) {
    step.tree.write(step.output.source, step.texts[0]);
    return buildWithSaves(step, { before: step.texts[1], after: step.texts[0] });
  },
};

it(`never keeps an outdated output (CORRAL_SEED=${seed})`, { timeout: 600_000 }, async () => {
  const prng = seededPrng(seed);
  const tree = SmallTree.create();
  tree.edit('tools/build/outputs.js', /$/, saveHook);
  tree.write('saves.json', '{}');
  for (const { source } of outputs) tree.write(source, render(source, choose(prng, words)));
  expect(await tree.build()).toMatchObject({ code: 0 });
  // The compiler has its own rules for staleness, so it gets every change. So does one of the bundles.
  const steps = Object.entries(changes).flatMap((entry) =>
    [outputs[0]!, choose(prng, outputs.slice(1))].map((output) => [...entry, output] as const),
  );

  while (steps.length > 0) {
    const [kind, change, output] = steps.splice(prng.below(steps.length), 1)[0]!;
    const [first = '', second = ''] = words
      .filter((word) => word !== readWord(tree, output.source))
      .map((word) => render(output.source, word));
    await change({ tree, output, texts: prng.below(2) === 0 ? [first, second] : [second, first] });

    const message = `after ${kind}, for ${output.name}`;
    expect(await tree.build(), message).toMatchObject({ code: 0 });
    expect(
      outputs.map(({ file }) => readWord(tree, file)),
      message,
    ).toEqual(outputs.map(({ source }) => readWord(tree, source)));
  }
  expect(await tree.build()).toEqual({ code: 0, output: '' });
});
