// Tests building another commit of a repository in a separate directory.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildCommit } from '../src/build-commit.js';

it('builds a commit whose dependency has since been removed', () => {
  const dir = mkdtempSync(join(tmpdir(), 'corral-other-tree-'));
  onTestFinished(() => rmSync(dir, { recursive: true, force: true }));
  const [repository, tree] = [join(dir, 'repository'), join(dir, 'tree')];
  const write = (file: string, text: string): void => writeFileSync(join(repository, file), text);
  const run = (command: string): unknown =>
    execFileSync('sh', ['-c', command], { cwd: repository });
  const updateLockFile = 'npm install --package-lock-only --offline --no-audit --silent';
  const build = `node -p "require('then')" >built`;
  for (const subdir of ['packages', 'then'])
    mkdirSync(join(repository, subdir), { recursive: true });
  write('then/package.json', '{"name":"then","version":"1.0.0"}');
  write('then/index.js', 'module.exports = "old dependency"');
  write('package.json', JSON.stringify({ scripts: { build }, dependencies: { then: './then' } }));
  run(`${updateLockFile} && git init -q && git add -A`);
  run('git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false commit -qm then');
  write('package.json', '{}');
  run(updateLockFile);

  buildCommit('HEAD', tree, repository);

  expect(readFileSync(join(tree, 'built'), 'utf8')).toBe('old dependency\n');
});
