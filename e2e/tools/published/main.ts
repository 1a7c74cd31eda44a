// The `npx nx trial-published` command. It runs `corral try` on real, published applications and
// recipes.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage, errorMessage } from '@corral/kit';
import { tryProgram } from '../programs/trial.js';
import { parseChoice } from '../../support/parse-options.js';
import { checkInstallation, publishedPrograms, findDeviations } from './published.js';
import type { PublishedProgram } from './published.js';

const names = publishedPrograms.map(({ name }) => name);
const usage = `npx nx trial-published -- [--store etcd] [PROGRAM...]

Runs \`corral try\` on published applications and recipes for locks and elections.
PROGRAM is one of ${names.join(', ')}; the default is all of them.
--store etcd uses the installed etcd instead of Corral's store.

Exit codes: 0 every known finding was reproduced, and the other programs survived; 9 a result differed, or a search
aborted; 2 usage error.
`;
const repoRoot = join(import.meta.dirname, '../../../..');

type Options = {
  readonly programs: readonly PublishedProgram[];
  readonly flags: readonly string[];
};

function parseOptions(): Options | 'help' {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      help: { type: 'boolean', short: 'h', default: false },
      store: { type: 'string' },
    },
  });
  if (values.help) return 'help';
  const storeFlags =
    values.store === undefined
      ? []
      : ['--store', parseChoice('--store', values.store, ['etcd', 'corral'])];
  const selectedNames = positionals.map((arg) => parseChoice('PROGRAM', arg, names));
  return {
    programs: publishedPrograms.filter(
      ({ name }) => selectedNames.length === 0 || selectedNames.includes(name),
    ),
    flags: ['--strict', '--time', '30m', ...storeFlags],
  };
}

function printRow(...cells: readonly string[]): void {
  process.stdout.write(`| ${cells.join(' | ')} |\n`);
}

/** Returns false if `findDeviations` finds a deviation, or if there is no report. */
async function runProgram(
  program: PublishedProgram,
  flags: readonly string[],
  scratchDir: string,
): Promise<boolean> {
  const { name } = program;
  const installation = checkInstallation(program);
  if ('missing' in installation) {
    printRow(name, '', `not tried: apt-get install ${installation.missing}`, '', '');
    return true;
  }
  const options = { isFixed: false, repoRoot, scratchDir, flags };
  const trial = await tryProgram(join(repoRoot, 'e2e/corpus/published', name), options).catch(
    errorMessage,
  );
  if (typeof trial === 'string') {
    process.stderr.write(`${name}: ${trial}\n`);
    printRow(name, installation.version, 'no result', '', '');
    return false;
  }
  const deviations = findDeviations(program, trial);
  const entries = [...trial.findingIds, ...deviations.map((deviation) => `**${deviation}**`)];
  printRow(
    name,
    installation.version,
    entries.join('<br>') || 'none',
    String(trial.survived),
    trial.time,
  );
  return deviations.length === 0;
}

async function main({ programs, flags }: Options): Promise<number> {
  const scratchDir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
  const results: boolean[] = [];
  try {
    printRow('program', 'version', 'faults that break it', 'survived', 'time');
    printRow('---', '---', '---', '---', '---');
    for (const program of programs) results.push(await runProgram(program, flags, scratchDir));
  } finally {
    rmSync(scratchDir, { recursive: true, force: true });
  }
  return results.every(Boolean) ? 0 : 9;
}

try {
  const options = parseOptions();
  if (options === 'help') process.stdout.write(usage);
  else process.exitCode = await main(options);
} catch (error) {
  process.stderr.write(`${parseArgsErrorMessage(error)}\nSee npx nx trial-published -- --help\n`);
  process.exitCode = 2;
}
