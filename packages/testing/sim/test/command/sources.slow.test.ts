// Tests that corral-sim runs the current sources without a build step.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

const repository = join(import.meta.dirname, '../../../../..');
const repositoryCopy = mkdtempSync(join(tmpdir(), 'corral-sim-tree-'));
const quorumFile = join(repositoryCopy, 'packages/etcd/raft/src/quorum.ts');
const leaderFile = join(repositoryCopy, 'packages/etcd/raft/src/leader.ts');
const outDir = join(repositoryCopy, 'out');

const git = (...args: readonly string[]): string =>
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...args], {
    cwd: repositoryCopy,
    encoding: 'utf8',
  });

beforeAll(() => {
  for (const entry of ['package-lock.json', 'packages', 'tools']) {
    cpSync(join(repository, entry), join(repositoryCopy, entry), {
      recursive: true,
      filter: (path) => !/\/(node_modules|dist|dist-test|test)$/.test(path),
    });
  }
  symlinkSync(join(repository, 'node_modules'), join(repositoryCopy, 'node_modules'));
  git('init', '-q');
  git('add', 'packages');
  git('commit', '-qm', 'Initial commit');
});

afterAll(() => rmSync(repositoryCopy, { recursive: true }));

it('runs edited sources without a build, and names the edited file in its output', () => {
  const text = readFileSync(quorumFile, 'utf8');
  const changed = text.replace('Math.floor(size / 2) + 1', '1');
  expect(changed).not.toBe(text);
  const before = run('corral-sim', '--seed', '6');

  writeFileSync(quorumFile, changed);
  // Unlike a single seed, a range runs in a worker process.
  const after = run('corral-sim', '--seeds', '6..9', '--out', outDir);
  writeFileSync(quorumFile, text);

  const commit = git('rev-parse', '--short=8', 'HEAD').trim();
  expect(before).toMatchObject({ status: 0, stderr: '' });
  expect(before.stdout).toContain(`\ncode: commit ${commit}\n`);
  expect(after.status).toBe(9);
  expect(after.stderr).toMatch(/^seed \d violated a majority elects the leader: n\d/);
  expect(after.stdout).toContain(
    `\ncode: commit ${commit}, with changes in packages/etcd/raft/src/quorum.ts\n`,
  );
});

it.each([
  ['leader completeness', ' || core.log.term(index) !== core.term', ''],
  ['reads are linearizable', 'if (isSoleVoter(core)) core', 'if (core.electionElapsed < 5) core'],
])('reduces a violation of "%s" to a regression test', { timeout: 300_000 }, (name, from, to) => {
  const text = readFileSync(leaderFile, 'utf8');
  const scriptFile = join(outDir, 'scenario.txt');

  writeFileSync(leaderFile, text.replace(from, to));
  const search = run('corral-sim', 'search', '--seeds', '1..2000', '--out', outDir);
  const withBug = run('corral-sim', 'run', scriptFile, '--out', outDir);
  writeFileSync(leaderFile, text);
  const withoutBug = run('corral-sim', 'run', scriptFile, '--out', outDir);

  expect([search.status, withBug.status, withoutBug.status]).toEqual([9, 9, 0]);
  expect(search.stderr).toMatch(/^searching the Raft core from seed 1\n/);
  expect(search.stdout).toMatch(new RegExp(`^violated "${name}"`));
  expect(withBug.stdout).toMatch(new RegExp(`^violated "${name}"`));
  expect(readFileSync(scriptFile, 'utf8').match(/^[a-z]/gm)?.length).toBeLessThanOrEqual(30);
});

it('rejects a wrong script with its file and line', () => {
  const scriptFile = join(repositoryCopy, 'wrong.txt');
  writeFileSync(scriptFile, '\uFEFFcluster n1=\r\ncampaign n2\r\n', 'utf16le');

  expect(run('corral-sim', 'run', outDir).stderr).toContain(`cannot read the script ${outDir}`);
  expect(run('corral-sim', 'search', '--out', scriptFile).stderr).toMatch(/^corral-sim: EEXIST/);
  expect(run('corral-sim', 'run', scriptFile)).toMatchObject({
    status: 2,
    stderr: `corral-sim: ${scriptFile}:2: unknown member n2. Use one of: n1\n`,
  });
});

function run(program: string, ...args: readonly string[]): ReturnType<typeof spawnSync> {
  const packageName = program.replace('corral-', '');
  const bin = join(repositoryCopy, 'packages/testing', packageName, 'bin', `${program}.js`);
  return spawnSync(process.execPath, [bin, ...args], { encoding: 'utf8', cwd: tmpdir() });
}
