// The runner behind `npx nx trial-programs` and `npx nx trial-operators`. It runs `corral try` on
// the buggy and the fixed version of each sample program, and prints a table.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage, errorMessage } from '@corral/kit';
import { parseChoice } from '../../support/parse-options.js';
import { isSuccess, evaluateTrials, formatTrial } from './evaluate.js';
import type { TrialResult } from './evaluate.js';
import type { SampleProgram } from './programs.js';
import { findMissingPackages, tryProgram } from './trial.js';
import type { Trial } from './trial.js';

export type Series = {
  /** The name of the series' directory in e2e/corpus. Its npm script is `trial:<name>`. */
  readonly name: string;
  readonly usage: string;
  /** The placeholder for a program name in `usage`. */
  readonly placeholder: string;
  readonly programs: readonly SampleProgram[];
  readonly flags: readonly string[];
  /** The reason why the series cannot run on this host, if any. */
  readonly skipReason?: string | undefined;
  /** How many bugs may be missed when all programs run, and when the command line names some. */
  readonly missedMax: { readonly whenAll: number; readonly whenNamed: number };
  /**
   * The exit code if too many bugs are missed, a fixed program does not pass, a search aborts, or
   * no program could run.
   */
  readonly failureCode: number;
};

const repoRoot = join(import.meta.dirname, '../../../..');

/** Returns the exit code. */
export async function runSeries(series: Series): Promise<number> {
  try {
    const names = parseProgramNames(series);
    if (names !== 'help') return await runPrograms(series, names);
    process.stdout.write(series.usage);
    return 0;
  } catch (error) {
    const hint = `See npx nx trial-${series.name} -- --help`;
    process.stderr.write(`${parseArgsErrorMessage(error)}\n${hint}\n`);
    return 2;
  }
}

function parseProgramNames({ placeholder, programs }: Series): readonly string[] | 'help' {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: { help: { type: 'boolean', short: 'h', default: false } },
  });
  if (values.help) return 'help';
  const names = programs.map(({ name }) => name);
  return positionals.map((arg) => parseChoice(placeholder, arg, names));
}

/** Empty `names` selects all programs. */
async function runPrograms(series: Series, names: readonly string[]): Promise<number> {
  if (series.skipReason !== undefined) {
    process.stderr.write(`${series.skipReason}\n`);
    return series.failureCode;
  }
  const isAll = names.length === 0;
  const selected = series.programs.filter(({ name }) => isAll || names.includes(name));
  const scratchDir = mkdtempSync(join(tmpdir(), `corral-e2e-${process.pid}-`));
  const results: TrialResult[] = [];
  try {
    process.stdout.write('| program | bug | faults that expose it | time |\n');
    process.stdout.write('| --- | --- | --- | --- |\n');
    for (const program of selected) results.push(await runProgram(program, series, scratchDir));
  } finally {
    rmSync(scratchDir, { recursive: true, force: true });
  }
  const count = (expected: TrialResult): number =>
    results.filter((result) => result === expected).length;
  const triedCount = results.length - count('not tried');
  process.stdout.write(
    `\n${count('found')} of ${triedCount} bugs found, ${count('alarm')} false alarms, ` +
      `${count('unproven')} fixed programs not shown to survive\n`,
  );
  const missedMax = isAll ? series.missedMax.whenAll : series.missedMax.whenNamed;
  return isSuccess(results, missedMax) ? 0 : series.failureCode;
}

async function runProgram(
  { name, bug, exposedBy, killPattern }: SampleProgram,
  series: Series,
  scratchDir: string,
): Promise<TrialResult> {
  const programDir = join(repoRoot, 'e2e/corpus', series.name, name);
  const printRow = (...cells: readonly string[]): void => {
    process.stdout.write(`| ${[name, ...cells].join(' | ')} |\n`);
  };
  const missingPackages = findMissingPackages(programDir);
  if (missingPackages !== undefined) {
    printRow(bug, `not tried: apt-get install ${missingPackages}`, '');
    return 'not tried';
  }
  const runVersion = (isFixed: boolean): Promise<Trial | string> =>
    tryProgram(programDir, {
      isFixed,
      repoRoot,
      scratchDir,
      killPattern,
      flags: series.flags,
    }).catch(errorMessage);
  // Run both concurrently, because they spend most of their time waiting.
  const [buggy, fixed] = await Promise.all([runVersion(false), runVersion(true)]);
  if (typeof buggy === 'string' || typeof fixed === 'string') {
    const problems = [buggy, fixed].filter((outcome) => typeof outcome === 'string');
    process.stderr.write(`${name}: ${problems.join('\n')}\n`);
    printRow(bug, 'no result', '');
    return 'aborted';
  }
  const result = evaluateTrials({ exposedBy }, buggy, fixed);
  const missedNote =
    result === 'missed' ? `**missed**: no finding with ${exposedBy.join(', ')}; ` : '';
  const fixedNote = result === 'alarm' || result === 'unproven' ? `**${result}**: ` : '';
  printRow(bug, `${missedNote}${formatTrial(buggy)}`, buggy.time);
  printRow('none', `${fixedNote}${formatTrial(fixed)}`, fixed.time);
  return result;
}
