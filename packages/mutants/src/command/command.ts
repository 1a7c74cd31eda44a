// Runs the selected planted bugs, and prints one line for each and a summary.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { mutants } from '../catalogue/index.js';
import type { Mutant } from '../catalogue/mutant.js';
import { PlantError, checkPlanted, repository } from '../trial/plant.js';
import { runSeeds, runTests, tryMutant } from '../trial/trial.js';
import type { TrialOptions, Verdict } from '../trial/trial.js';
import type { Command } from './args.js';
import { median, withTable } from './table.js';

export type Surroundings = {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  readonly signal: AbortSignal;
  /** Identifies the code under test, by its commit and any modified files. */
  readonly code: string;
};

export const exitCode = { caught: 0, survived: 1, notPlanted: 8, violation: 9 } as const;

/** Runs the command and returns the exit code. */
export async function runCommand(command: Command, around: Surroundings): Promise<number> {
  const { chosen, output, update } = command;
  const { out, err, signal } = around;
  try {
    for (const mutant of chosen) checkPlanted(mutant);
  } catch (error) {
    if (!(error instanceof PlantError)) throw error;
    err(`corral-mutants: ${error.message}\n`);
    return exitCode.notPlanted;
  }
  const options = { budgetS: command.budgetS, signal };
  const say = output === 'json' ? err : out;
  const verdicts = await tryAll(command, options, (verdict) => say(`${lineOf(verdict)}\n`));
  if (signal.aborted) return exitCode.survived;
  const broken = await control(verdicts, options);
  const escaped = verdicts.filter(({ outcome }) => outcome !== 'caught');
  say(`${sumOf(verdicts)}\ncode: ${around.code}\n`);
  for (const line of broken) err(`the unmodified code fails too: ${line}\n`);
  if (output === 'json') out(`${JSON.stringify(verdicts.map(asData))}\n`);
  if (broken.length > 0) return exitCode.violation;
  if (update) await updateReadme(verdicts);
  return escaped.length > 0 ? exitCode.survived : exitCode.caught;
}

/** Runs the mutants, `jobs` at a time, and returns their verdicts in catalog order. */
async function tryAll(
  { chosen, jobs }: Command,
  options: TrialOptions,
  onVerdict: (verdict: Verdict) => void,
): Promise<readonly Verdict[]> {
  const waiting = [...chosen];
  const verdicts = new Map<Mutant, Verdict>();
  const work = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) {
      const verdict = await tryMutant(next, options);
      if (options.signal.aborted) return;
      verdicts.set(next, verdict);
      onVerdict(verdict);
    }
  };
  await Promise.all(Array.from({ length: jobs }, work));
  return chosen.flatMap((mutant) => verdicts.get(mutant) ?? []);
}

/**
 * The control experiment. Reruns the seeds and tests that caught the bugs on the unmodified code,
 * where they must pass. Returns one line for each failure.
 */
async function control(
  verdicts: readonly Verdict[],
  options: TrialOptions,
): Promise<readonly string[]> {
  const seeds = new Map<string, Set<number>>();
  const files = new Set<string>();
  for (const { mutant, seed } of verdicts) {
    const { judge = 'cluster', aim = '', tests } = mutant;
    const key = `${judge}/${aim}`;
    if (tests !== undefined) files.add(tests);
    else if (seed !== undefined) seeds.set(key, (seeds.get(key) ?? new Set()).add(seed));
  }
  const broken: string[] = [];
  for (const [key, chosen] of seeds) {
    const [judge, aim = ''] = key.split('/');
    const trial = { judge: judge === 'core' ? 'core' : 'cluster', aim, edits: [] } as const;
    const { seed, failure } = await runSeeds({ ...trial, seeds: [...chosen].map(String) }, options);
    if (failure !== undefined) broken.push(`seed ${seed} of checker ${key}: ${failure.message}`);
  }
  for (const file of files) {
    const { failed } = await runTests({ file }, [], options);
    if (failed.length > 0) broken.push(`packages/${file}: ${failed.join(', ')}`);
  }
  return broken;
}

function lineOf({ mutant, outcome, found, message, seed, seeds, cpuMs }: Verdict): string {
  const { rule, name, does } = mutant;
  const took = `${(cpuMs / 1_000).toFixed(1)} s`.padStart(7);
  const where = seed === undefined ? '' : `, seed ${seed}`;
  const head = `${outcome.padEnd(9)} ${rule.padEnd(3)} ${name.padEnd(27)} ${took}`;
  if (outcome === 'caught') return `${head}  ${found}${where}`;
  const tried = seeds === undefined ? 'the tests pass' : `${seeds} seeds pass`;
  if (outcome === 'survived') return `${head}  ${tried} with a member that ${does}`;
  return `${head}  expected ${String(mutant.violates)}, found${where}: ${message || found}`;
}

function sumOf(verdicts: readonly Verdict[]): string {
  const caught = verdicts.filter(({ outcome }) => outcome === 'caught');
  const times = caught.map(({ cpuMs }) => cpuMs / 1_000);
  const [middle, most] = [median(times), Math.max(0, ...times)].map((time) => time.toFixed(1));
  return `${caught.length} of ${verdicts.length} caught; CPU time: median ${middle} s, maximum ${most} s`;
}

function asData({ mutant, ...verdict }: Verdict): Record<string, unknown> {
  const { name, rule, does, judge = 'cluster' } = mutant;
  return { name, rule, does, judge, ...verdict };
}

async function updateReadme(verdicts: readonly Verdict[]): Promise<void> {
  const path = join(repository, 'packages/mutants/README.md');
  writeFileSync(path, await withTable(readFileSync(path, 'utf8'), verdicts, mutants));
}
