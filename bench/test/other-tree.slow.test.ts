// Tests building another commit of a repository in a separate directory.
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { buildCommit } from '../src/other-tree.js';

it('builds a commit whose dependency has since been removed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'corral-other-tree-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [repository, tree] = [join(folder, 'repository'), join(folder, 'tree')];
  const write = (file: string, text: string): void => writeFileSync(join(repository, file), text);
  const run = (line: string): unknown => execFileSync('sh', ['-c', line], { cwd: repository });
  const lock = 'npm install --package-lock-only --offline --no-audit --silent';
  const build = `node -p "require('then')" >built`;
  for (const place of ['packages', 'then']) mkdirSync(join(repository, place), { recursive: true });
  write('then/package.json', '{"name":"then","version":"1.0.0"}');
  write('then/index.js', 'module.exports = "of that time"');
  write('package.json', JSON.stringify({ scripts: { build }, dependencies: { then: './then' } }));
  run(`${lock} && git init -q && git add -A`);
  run('git -c user.name=a -c user.email=a@example.org -c commit.gpgsign=false commit -qm then');
  write('package.json', '{}');
  run(lock);

  buildCommit('HEAD', tree, repository);

  expect(readFileSync(join(tree, 'built'), 'utf8')).toBe('of that time\n');
});
