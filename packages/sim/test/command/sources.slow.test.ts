// Tests that corral-sim runs the current sources without a build step.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';

const repository = join(import.meta.dirname, '../../../..');
const repositoryCopy = mkdtempSync(join(tmpdir(), 'corral-sim-tree-'));
const electionFile = join(repositoryCopy, 'packages/raft/src/election.ts');

const git = (...args: readonly string[]): string =>
  execFileSync('git', ['-c', 'user.name=a', '-c', 'user.email=a@b', ...args], {
    cwd: repositoryCopy,
    encoding: 'utf8',
  });

beforeAll(() => {
  for (const dir of ['packages', 'tools']) {
    cpSync(join(repository, dir), join(repositoryCopy, dir), {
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
  const text = readFileSync(electionFile, 'utf8');
  const changed = text.replace(/ = canVote && core\.log\.isUpToDate\(.*;/, ' = canVote;');
  expect(changed).not.toBe(text);
  const before = run('corral-sim', '--seed', '6');

  writeFileSync(electionFile, changed);
  // Run many seeds, because any single one may miss the bug.
  const after = run('corral-sim', '--seeds', '1..40');

  const commit = git('rev-parse', '--short=8', 'HEAD').trim();
  expect(before).toMatchObject({ status: 0, stderr: '' });
  expect(before.stdout).toContain(`\ncode: commit ${commit}\n`);
  expect(after.status).toBe(9);
  expect(after.stderr).toMatch(/leader completeness: a\d/);
  expect(after.stdout).toContain(
    `\ncode: commit ${commit}, with changes in packages/raft/src/election.ts\n`,
  );
});

function run(program: string, ...args: readonly string[]): ReturnType<typeof spawnSync> {
  const packageName = program.replace('corral-', '');
  const bin = join(repositoryCopy, 'packages', packageName, 'bin', `${program}.js`);
  return spawnSync(process.execPath, [bin, ...args], { encoding: 'utf8', cwd: tmpdir() });
}
