// Checks that all files look as Prettier writes them. oxfmt is much quicker, and lays out almost all of them alike;
// only what it would change is shown to Prettier itself.
//
//   node tools/check-format.js [DIRECTORY]
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');

function run(program, words, stdout) {
  const command = [join(root, 'node_modules', program), ...words];
  const stdio = ['ignore', stdout, 'inherit'];
  return spawnSync(process.execPath, command, { cwd: root, encoding: 'utf8', stdio });
}

const [directory = '.'] = process.argv.slice(2);
const quick = ['-c', '.prettierrc.json', '--list-different', directory];
const { status, stdout } = run('oxfmt/bin/oxfmt', quick, 'pipe');
const doubtful = stdout.split('\n').filter((path) => path !== '');
// 1: some differ; more: some cannot be read.
const isRead = status === 0 || status === 1;
const words = ['--check', ...doubtful];
const isRight =
  doubtful.length === 0 || run('prettier/bin/prettier.cjs', words, 'inherit').status === 0;
process.exitCode = isRead && isRight ? 0 : 1;
