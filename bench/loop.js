// Measures the loop from an edit to a failover test's verdict, in this clone and in another built clone, in
// alternating rounds. It edits sources in both, and restores them. Nothing else should use the clones meanwhile.
//
//   node bench/loop.js DIRECTORY [--rounds 3] [--rows test,watch,store,cli,unchanged,clean]
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseArgs, stripVTControlCharacters } from 'node:util';

/** @typedef {readonly [file: string, from: string, to: () => string]} Edit */

/** Each edit is new, as a developer's is, so that no cached image matches it. @type {Edit} */
const raftBug = [
  'packages/etcd/raft/src/election.ts',
  'message.lastTerm',
  () => String(1e9 + randomInt(1e9)),
];
/** @type {Edit} */
const cliEdit = [
  'packages/cli/src/commands/up/up.ts',
  '`corral up ',
  () => `\`corral up ${randomInt(1e9)} `,
];
const testCommand = 'npx nx e2e -- elections --testNamePattern=missed';
const verdict = 'must not vote for it';
// NODE_EXTRA_CA_CERTS would add 40 ms to the start of every Node process.
const { NODE_EXTRA_CA_CERTS: _, ...env } = process.env;

/** Each row returns seconds by label. @type {Record<string, (tree: string) => Promise<Record<string, number>>>} */
const rows = {
  test: (tree) =>
    withEdit(tree, raftBug, () => {
      const { seconds, output } = run(tree, testCommand, 1);
      assert(output.includes(verdict), output);
      return { 'edit to failed test': seconds, 'the test itself': readTestSeconds(output) };
    }),
  watch: measureWatch,
  store: (tree) =>
    withEdit(tree, raftBug, () => ({ 'package after an edit in the store': runPackage(tree) })),
  cli: (tree) =>
    withEdit(tree, cliEdit, () => ({ 'package after an edit in the CLI': runPackage(tree) })),
  unchanged: (tree) => Promise.resolve({ 'package with nothing changed': runPackage(tree) }),
  clean(tree) {
    run(tree, 'node tools/build/clean.js && rm -rf dist .cache/build');
    // The shell's `times` prints the user and system time of its children last.
    const { output } = run(tree, 'npm run postprepare && times');
    const times = [...output.matchAll(/(\d+)m([\d.]+)s/g)].slice(-2);
    const seconds = times.reduce((sum, [, m, s]) => sum + 60 * Number(m) + Number(s), 0);
    return Promise.resolve({ 'processor time of the build in npm ci': seconds });
  },
};

const { values, positionals } = parseArgs({
  options: {
    rounds: { type: 'string', default: '3' },
    rows: { type: 'string', default: Object.keys(rows).join() },
  },
  allowPositionals: true,
});
const ownTree = join(import.meta.dirname, '..');
const trees = [
  ownTree,
  resolve(positionals[0] ?? assert.fail('name the directory of another built clone')),
];
const selectedRows = values.rows
  .split(',')
  .map((name) => rows[name] ?? assert.fail(`no row is named ${name}`));
/** @type {Map<string, number[][]>} */
const samples = new Map();
// Ctrl-C also ends the current command, whose failure then restores the sources.
process.on('SIGINT', () => undefined);
const latestImage = spawnSync('docker', ['images', '-q', 'corral/node:latest'], {
  encoding: 'utf8',
}).stdout?.trim();
try {
  for (const tree of trees) runPackage(tree);
  for (const row of selectedRows) {
    for (let round = 0; round < Number(values.rounds); round += 1) {
      for (const tree of round % 2 === 0 ? trees : trees.toReversed()) {
        for (const [label, seconds] of Object.entries(await row(tree))) {
          const lists = samples.get(label) ?? [[], []];
          lists[trees.indexOf(tree)]?.push(seconds);
          samples.set(label, lists);
        }
      }
    }
  }
} finally {
  // Earlier releases move this tag to the image with the bug.
  if (latestImage) execFileSync('docker', ['tag', latestImage, 'corral/node:latest']);
}
console.log(`medians of ${values.rounds} rounds: this clone, ${trees[1]}, and their ratio`);
for (const [label, lists] of samples) {
  const [own = NaN, other = NaN] = lists.map(
    (list) => list.sort((a, b) => a - b)[list.length >> 1],
  );
  const comparison = Number.isNaN(other)
    ? ''
    : `, ${other.toFixed(1)} s, ${(own / other).toFixed(2)}x`;
  console.log(`${label}: ${own.toFixed(1)} s${comparison}`);
}

/** Only this clone is measured, because earlier releases do not rerun the test. @param {string} tree */
async function measureWatch(tree) {
  if (tree !== ownTree) return {};
  const child = spawn('sh', ['-c', `${testCommand} --watch 2>&1`], {
    cwd: tree,
    env,
    detached: true,
  });
  const stop = () => process.kill(-Number(child.pid), 'SIGTERM');
  process.once('SIGINT', stop);
  const chunks = child.stdout.setEncoding('utf8')[Symbol.asyncIterator]();
  const readRun = async () => {
    let output = '';
    while (!/for file changes/.test(output))
      output += (await chunks.next()).value ?? assert.fail(output);
    return stripVTControlCharacters(output);
  };
  await readRun();
  return withEdit(tree, raftBug, async () => {
    const startedAt = performance.now();
    const output = await readRun();
    const seconds = (performance.now() - startedAt) / 1000;
    process.off('SIGINT', stop);
    stop();
    await once(child, 'exit');
    assert(output.includes(verdict), output);
    return {
      'save to failed test in watch mode': seconds,
      'of which is not the test itself': seconds - readTestSeconds(output),
    };
  });
}

/** @template T @param {string} tree @param {Edit} edit @param {() => T | Promise<T>} measure */
async function withEdit(tree, [path, from, to], measure) {
  const file = join(tree, path);
  const original = readFileSync(file, 'utf8');
  assert(original.includes(from), `${file} does not contain ${from}`);
  writeFileSync(file, original.replace(from, to));
  try {
    return await measure();
  } finally {
    writeFileSync(file, original);
    runPackage(tree);
  }
}

/** Includes the boot and the removal of the test's cluster. @param {string} output */
function readTestSeconds(output) {
  return Number(/cannot become leader +(\d+)ms/.exec(output)?.[1]) / 1000;
}

/** @param {string} tree */
function runPackage(tree) {
  return run(tree, 'npm run package').seconds;
}

/** @param {string} tree @param {string} command */
function run(tree, command, expectedStatus = 0) {
  const startedAt = performance.now();
  const { status, stdout } = spawnSync('sh', ['-c', `exec 2>&1; ${command}`], {
    cwd: tree,
    env,
    encoding: 'utf8',
  });
  assert.equal(status, expectedStatus, `${command} in ${tree}:\n${stdout}`);
  return {
    seconds: (performance.now() - startedAt) / 1000,
    output: stripVTControlCharacters(stdout),
  };
}
