// Tests components with a new dependency that needs its own files, which nodes do not have.
import { spawnSync } from 'node:child_process';
import { chmodSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { buildComponent } from '../../../src/client/dev/build.js';
import { findComponent } from '../../../src/model/installation/components.js';
import { writeCode } from '../../../src/model/installation/code-files.js';
import { createTestTree } from '../../daemon/dev/test-tree.js';
import { createTempDir } from '../../support/temp-dir.js';

const store = findComponent('kv-raft');
const commonJs = `#!/usr/bin/env node\nconst fs = require('fs'), path = require('path');\nexports.value = `;
const esm = `import fs from 'node:fs'; import path from 'node:path';
  import { createRequire } from 'node:module'; import { fileURLToPath } from 'node:url';\n`;

function createTree(code: string, files: Readonly<Record<string, string>> = {}) {
  const tree = createTestTree();
  const main = code.startsWith(esm) ? 'lib/index.mjs' : 'lib/index.js';
  const manifest = JSON.stringify({ name: '@my/library', main });
  const all = {
    'package.json': manifest,
    [main]: code,
    'data/word.txt': 'found',
    'data/word.md': 'found',
    'data/word.ts': 'found',
    'data/word.tsv': 'found',
    'data/word.map.json': 'found',
    '../other/index.js': `module.exports = 'found';`,
    'data/found.json': '"found"',
    ...files,
  };
  for (const [path, text] of Object.entries(all))
    tree.write(`node_modules/@my/library/${path}`, text);
  tree.write(
    'packages/kv-raft/src/main.ts',
    `import { value } from '@my/library';\nconsole.log(String(await value));\n`,
  );
  return tree;
}

/** Returns the program's output, and the files that it leaves in its temporary directory. */
function run(text: string): readonly string[] {
  const dir = createTempDir();
  writeCode(dir, 'etcd2', text);
  const env = { TMPDIR: join(dir, 'tmp') };
  const { stdout, stderr } = spawnSync(process.execPath, [join(dir, 'etcd2.mjs')], {
    env,
    encoding: 'utf8',
  });
  return [stdout + stderr, ...readdirSync(env.TMPDIR)];
}

it.each([
  `${commonJs}fs.readFileSync(path.join(__dirname, '../data/word.txt'))`,
  `${commonJs}fs.promises.readFile(path.dirname(__filename) + '/../data/word.txt')`,
  `${commonJs}fs.readdirSync(__dirname + '/../data')[0].slice(0, 5)`,
  `${commonJs}fs.readFileSync(require.resolve('../data/word.txt'))`,
  `${commonJs}require(path.join(__dirname, '..', 'data', 'found.json'))`,
  `${commonJs}['found'].map((name) => require('../data/' + name))`,
  `${esm}export const value = fs.readFileSync(new URL('../data/word.txt', import.meta.url));`,
  `${esm}const __dirname = path.dirname(fileURLToPath(import.meta.url));
    export const value = fs.readFileSync(__dirname + '/../data/word.txt');`,
  `${esm}export const value = createRequire(import.meta.url)('../data/found.json');`,
  `${esm}const require = createRequire(import.meta.url); export const value = require('@my/other');`,
  `${esm}export const value = createRequire(import.meta.url)('@my/other');`,
  ...['md', 'ts', 'tsv', 'map.json'].map(
    (end) => `${commonJs}fs.readFileSync(__dirname + '/../data/word.${end}')`,
  ),
])('gives dependency %# its own files', async (code) => {
  const { dir } = createTree(code);

  const { text } = await buildComponent(store, dir);

  rmSync(join(dir, 'node_modules'), { recursive: true });
  expect(run(text)).toEqual(['found\n']);
});

it("keeps the bytes and the execute bit of a dependency's files, also after the bit changes", async () => {
  const { dir } = createTree(`${commonJs}['a', 'b'].map((name) => {
    const file = path.join(__dirname, name);
    return fs.readFileSync(file, 'hex') + (fs.statSync(file).mode & 0o100 ? ' executable' : '');
  })`);
  const locate = (name: string): string => join(dir, 'node_modules/@my/library/lib', name);
  writeFileSync(locate('a'), Buffer.from('00ff', 'hex'), { mode: 0o755 });
  writeFileSync(locate('b'), Buffer.from('c328', 'hex'), { mode: 0o644 });
  expect(run((await buildComponent(store, dir)).text)).toEqual(['00ff executable,c328\n']);

  chmodSync(locate('a'), 0o644);
  chmodSync(locate('b'), 0o755);

  expect(run((await buildComponent(store, dir)).text)).toEqual(['00ff,c328 executable\n']);
});

it('gives all modules of a dependency the same copy of its files', async () => {
  const { dir } = createTree(`${commonJs}require('./second.js') === __dirname`, {
    'lib/second.js': 'module.exports = __dirname;',
  });

  expect(run((await buildComponent(store, dir)).text)).toEqual(['true\n']);
});

it('keeps apart the files of two versions of a dependency', async () => {
  const readWord = `fs.readFileSync(__dirname + '/../data/word.txt')`;
  const nested = '../other/node_modules/@my/library';
  const { dir } = createTree(`${commonJs}${readWord} + ' ' + require('@my/other').value`, {
    '../other/index.js': `module.exports = require('@my/library');`,
    [`${nested}/package.json`]: '{ "main": "lib/index.js" }',
    [`${nested}/lib/index.js`]: commonJs + readWord,
    [`${nested}/data/word.txt`]: 'nested',
  });

  expect(run((await buildComponent(store, dir)).text)).toEqual(['found nested\n']);
});

it('gives an ES module each of the packages that it requires', async () => {
  const { dir } = createTree(
    `${esm}const require = createRequire(import.meta.url);
    export const value = [require('@my/other'), require('@my/second'), require('os').EOL.length];`,
    { '../second/index.js': `module.exports = 'second';` },
  );

  expect(run((await buildComponent(store, dir)).text)).toEqual(['found,second,1\n']);
});

it('builds again after a dependency gains a file, and after it loses the file', async () => {
  const { dir, write } = createTree(`${commonJs}fs.existsSync(__dirname + '/../data/added.txt')`);
  const added = 'node_modules/@my/library/data/added.txt';
  const outputs = [...run((await buildComponent(store, dir)).text)];

  for (const change of [() => write(added, ''), () => rmSync(join(dir, added))]) {
    change();
    outputs.push(...run((await buildComponent(store, dir)).text));
  }

  expect(outputs).toEqual(['false\n', 'true\n', 'false\n']);
});

it('builds again only if a file has changed, including one of the dependency', async () => {
  const { dir, write } = createTree(`${commonJs}fs.readFileSync(__dirname + '/../data/word.txt')`);
  const record = join(dir, '.cache/build/dev/etcd2.json');
  const first = await buildComponent(store, dir);
  const { ino } = statSync(record);

  expect((await buildComponent(store, dir)).text).toBe(first.text);
  expect(statSync(record).ino).toBe(ino);

  write('node_modules/@my/library/data/word.txt', 'other');
  expect(run((await buildComponent(store, dir)).text)).toEqual(['other\n']);
});

it.each([
  ['it loads the native addon ./a.node', `require('./a.node')`, { 'lib/a.node': '' }],
  [
    'it has a native addon (binding.gyp)',
    `require('bindings')`,
    { 'binding.gyp': '', 'node_modules/bindings/index.js': '' },
  ],
  ['@my/library/lib/index.js:3 looks up a module at run time', `require(process.env.PLUGIN)`, {}],
  ['@my/library/lib/index.js:3 looks up a module at run time', `require.resolve('other')`, {}],
  [
    '@my/library/lib/index.js:3 looks up a module at run time',
    `import('plugin-' + process.arch)`,
    {},
  ],
  [
    'it reads its own files, which exceed 8 MiB',
    '__dirname',
    { 'large.bin': ' '.repeat(9 * 2 ** 20) },
  ],
  [
    '@my/library/lib/index.js:3 looks up a module at run time',
    `require(__dirname + '/plugin.js')`,
    { 'package.json': '{ "main": "lib/index.js", "dependencies": { "@my/other": "1" } }' },
  ],
])('names the dependency if %s (%s)', async (reason, code, files) => {
  const { dir } = createTree(commonJs + code, files);

  await expect(buildComponent(store, dir)).rejects.toMatchObject({
    code: 'E_DEV_BUILD',
    message: expect.stringContaining(
      `cannot bundle the dependency @my/library: ${reason}`,
    ) as string,
  });
});
