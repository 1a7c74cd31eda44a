// Tests that corral-sim runs the current sources without a build step.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

const repository = join(import.meta.dirname, '../../../../..');
const repositoryCopy = mkdtempSync(join(tmpdir(), 'corral-sim-tree-'));
const quorumFile = join(repositoryCopy, 'packages/etcd/raft/src/quorum.ts');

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
  const after = run('corral-sim', '--seeds', '6..9');

  const commit = git('rev-parse', '--short=8', 'HEAD').trim();
  expect(before).toMatchObject({ status: 0, stderr: '' });
  expect(before.stdout).toContain(`\ncode: commit ${commit}\n`);
  expect(after.status).toBe(9);
  expect(after.stderr).toMatch(/^seed \d violated an invariant/);
  expect(after.stdout).toContain(
    `\ncode: commit ${commit}, with changes in packages/etcd/raft/src/quorum.ts\n`,
  );
});

function run(program: string, ...args: readonly string[]): ReturnType<typeof spawnSync> {
  const packageName = program.replace('corral-', '');
  const bin = join(repositoryCopy, 'packages/testing', packageName, 'bin', `${program}.js`);
  return spawnSync(process.execPath, [bin, ...args], { encoding: 'utf8', cwd: tmpdir() });
}
