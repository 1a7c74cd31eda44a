// The `npm run trial:published` command. It runs `corral try` on real, published applications and
// recipes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage, errorMessage } from '@corral/kit';
import { tryProgram } from '../programs/trial.js';
import { oneOf } from '../../support/options.js';
import { installed, published, surprisesIn } from './published.js';
import type { Published } from './published.js';

const names = published.map(({ name }) => name);
const usage = `npm run trial:published -- [--store etcd] [PROGRAM...]

Runs \`corral try\` on published applications and recipes for locks and elections.
PROGRAM is one of ${names.join(', ')}; the default is all of them.
--store etcd uses the installed etcd instead of Corral's store.

Exit codes: 0 every known finding was reproduced, and the other programs survived; 9 a result differed, or a search
aborted; 2 usage error.
`;
const root = join(import.meta.dirname, '../../../..');

type Choice = { readonly programs: readonly Published[]; readonly flags: readonly string[] };

function readChoice(): Choice | 'help' {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      help: { type: 'boolean', short: 'h', default: false },
      store: { type: 'string' },
    },
  });
  if (values.help) return 'help';
  const store =
    values.store === undefined
      ? []
      : ['--store', oneOf('--store', values.store, ['etcd', 'corral'])];
  const wanted = positionals.map((word) => oneOf('PROGRAM', word, names));
  return {
    programs: published.filter(({ name }) => wanted.length === 0 || wanted.includes(name)),
    flags: ['--strict', '--time', '30m', ...store],
  };
}

function say(...cells: readonly string[]): void {
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}

/**
 * Tests a program and prints its table row. Returns false if the result differs from the known one,
 * or if the search produced no report.
 */
async function play(
  program: Published,
  flags: readonly string[],
  scratch: string,
): Promise<boolean> {
  const { name } = program;
  const found = installed(program);
  if ('missing' in found) {
    say(name, '', `not tried: apt-get install ${found.missing}`, '', '');
    return true;
  }
  const given = { isMended: false, root, scratch, flags };
  const trial = await tryProgram(join(root, 'e2e/corpus/published', name), given).catch(
    errorMessage,
  );
  if (typeof trial === 'string') {
    process.stderr.write(`${name}: ${trial}\n`);
    say(name, found.version, 'no result', '', '');
    return false;
  }
  const surprises = surprisesIn(program, trial);
  const all = [...trial.found, ...surprises.map((one) => `**${one}**`)];
  say(name, found.version, all.join('<br>') || 'none', String(trial.survived), trial.time);
  return surprises.length === 0;
}

/** Returns the exit code. */
async function main({ programs, flags }: Choice): Promise<number> {
  const scratch = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
  const results: boolean[] = [];
  try {
    say('program', 'version', 'faults that break it', 'survived', 'time');
    say('---', '---', '---', '---', '---');
    for (const program of programs) results.push(await play(program, flags, scratch));
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
  return results.every(Boolean) ? 0 : 9;
}

try {
  const choice = readChoice();
  if (choice === 'help') process.stdout.write(usage);
  else process.exitCode = await main(choice);
} catch (error) {
  process.stderr.write(`${parseArgsErrorMessage(error)}\nSee npm run trial:published -- --help\n`);
  process.exitCode = 2;
}
