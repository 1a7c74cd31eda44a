// Tests that the record of a bundle covers the files that its replaced modules inline.
import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { runInNewContext } from 'node:vm';
import { rolldown } from 'rolldown';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { bundleSources } from '../../src/build/bundle-sources.js';
import { isCurrent, readRecord, startRecord } from '../../src/build/records.js';

const files = {
  'packages/fault-search/package.json': JSON.stringify({
    exports: { './plugins': { '@corral/source': './src/runners/plugins.ts' } },
  }),
  'packages/fault-search/src/runners/plugins.ts': '',
  'packages/fault-search/plugins/python/plugin.py': 'old',
  'packages/store/package.json': JSON.stringify({
    exports: { '.': { '@corral/source': './src/auth/bcrypt-source.ts' } },
  }),
  'packages/store/src/auth/bcrypt-source.ts': '',
  'node_modules/bcryptjs/index.js': 'old',
};
const entry = `import { readPlugin } from '@corral/fault-search/plugins';
  import { bcryptSource } from '@corral/store';
  [readPlugin('python/plugin.py'), readPlugin('go/plugin.go'), bcryptSource()].forEach(log);`;

let tree: string;

function write(path: string, text: string): void {
  mkdirSync(dirname(join(tree, path)), { recursive: true });
  writeFileSync(join(tree, path), text);
}

/** Bundles the entry, and returns the bundle's inputs and what it logs. */
async function bundle() {
  const { chunks, inputs } = await bundleSources(rolldown, tree, {
    entry,
    output: { format: 'cjs' },
  });
  const texts: unknown[] = [];
  runInNewContext(chunks[0].code, { log: (text: unknown) => texts.push(text) });
  return { inputs, texts };
}

beforeEach(() => {
  tree = realpathSync(mkdtempSync(join(tmpdir(), 'corral-bundle-')));
  for (const [path, text] of Object.entries(files)) write(path, text);
});

afterEach(() => rmSync(tree, { recursive: true }));

it.each([
  ['packages/fault-search/plugins/python/plugin.py', ['new', undefined, 'old']],
  ['packages/fault-search/plugins/go/plugin.go', ['old', 'new', 'old']],
  ['node_modules/bcryptjs/index.js', ['old', undefined, 'new']],
])('is stale after %s is written, and then inlines the new text', async (path, expected) => {
  const { inputs } = await bundle();
  startRecord(tree, 'a', 'key')({ inputs, outputs: [] });
  expect(isCurrent(tree, readRecord(tree, 'a'), 'key')).toBe(true);

  write(path, 'new');

  expect(isCurrent(tree, readRecord(tree, 'a'), 'key')).toBe(false);
  expect((await bundle()).texts).toEqual(expected);
});
