// Tests which files `npx nx verify` counts as changed, in temporary git repositories.
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, expect, it } from 'vitest';
import { findChanges } from './changes.js';

let dir: string;

beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'corral-changes-'));
  git('init', '--initial-branch=main');
  commit('first');
  commit('second');
  return () => rmSync(dir, { recursive: true });
});

it('finds nothing on a clean main', () => {
  expect(findChanges(dir).paths).toEqual([]);
});

it('finds edited and untracked files, and both names of a moved file', () => {
  writeFileSync(join(dir, 'first'), 'edited');
  writeFileSync(join(dir, 'new ä'), '');
  git('mv', 'second', 'moved');

  expect(findChanges(dir).paths.sort()).toEqual(['first', 'moved', 'new ä', 'second']);
});

it('finds the commits of main that its upstream lacks', () => {
  git('branch', 'published', 'HEAD~1');
  git('branch', '--set-upstream-to=published');

  expect(findChanges(dir).paths).toEqual(['second']);
});

it('finds the commits of a branch, but not the later ones of main', () => {
  git('switch', '--create', 'topic', 'HEAD~1');
  commit('third');

  expect(findChanges(dir).paths).toEqual(['third']);
});

it('compares a branch with origin/main if there is no main, and not with its own upstream', () => {
  git('update-ref', 'refs/remotes/origin/main', 'HEAD~1');
  git('branch', '--move', 'topic');
  git('branch', 'published');
  git('branch', '--set-upstream-to=published');

  expect(findChanges(dir).paths).toEqual(['second']);
});

it('compares with a given commit', () => {
  expect(findChanges(dir, 'HEAD~1').paths).toEqual(['second']);
});

it('rejects an unknown commit', () => {
  expect(() => findChanges(dir, 'typo')).toThrow('"typo" is not a commit');
});

function commit(file: string): void {
  writeFileSync(join(dir, file), file);
  git('add', file);
  git('commit', '--message', file);
}

function git(...args: readonly string[]): void {
  const env = { PATH: process.env['PATH'], GIT_CONFIG_NOSYSTEM: '1' };
  const identity = ['-c', 'user.name=test', '-c', 'user.email=test@example.com'];
  execFileSync('git', [...identity, ...args], { cwd: dir, env, stdio: 'pipe' });
}
