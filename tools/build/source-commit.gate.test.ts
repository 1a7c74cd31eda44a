// Tests which commit a build records, for each way of getting the sources.
import { execFileSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { findSourceCommit } from './source-commit.js';

const env = { PATH: process.env['PATH'] };

function createRepository(sourceDir = '.') {
  const dir = mkdtempSync(join(tmpdir(), 'corral-commit-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  const sh = (script: string): string =>
    execFileSync('sh', ['-ec', script], { cwd: dir, env, encoding: 'utf8', stdio: 'pipe' });
  for (const path of ['.gitattributes', 'package.json', 'tools/build/archived-commit.txt'])
    cpSync(join(import.meta.dirname, '../..', path), join(dir, sourceDir, path));
  sh('git init; git add .; git -c user.name=test -c user.email=test@example.com commit -m test');
  return { dir, sh, commit: sh('git rev-parse --short=12 HEAD').trim() };
}

it.each([
  ['package.json', ''],
  ['tsconfig.base.json', '-dirty'],
  ['tools/build/new.js', '-dirty'],
])('finds the commit of a clone in which %s has changed, with the suffix "%s"', (path, suffix) => {
  const { dir, sh, commit } = createRepository();
  writeFileSync(join(dir, path), '');

  expect(findSourceCommit(dir, env)).toBe(`${commit}${suffix}`);
  sh('git add .');
  expect(findSourceCommit(dir, env)).toBe(`${commit}${suffix}`);
});

it("finds the commit of a source tarball that is unpacked in a user's repository", () => {
  const corral = createRepository();
  const project = createRepository('vendor');
  corral.sh(`git archive --prefix=corral/ HEAD | tar -xf - -C '${project.dir}'`);

  expect(findSourceCommit(join(project.dir, 'corral'), env)).toBe(corral.commit);
});

it("finds no commit for a copy in a user's repository, even in a git hook", () => {
  const { dir } = createRepository('vendor');
  const root = join(dir, 'vendor');

  expect(findSourceCommit(root, env)).toBeUndefined();
  expect(findSourceCommit(root, { ...env, GIT_DIR: join(dir, '.git') })).toBeUndefined();
});

it('finds no commit if git is not installed', () => {
  const { dir } = createRepository();

  expect(findSourceCommit(dir, { PATH: dir })).toBeUndefined();
});
