// Runs the selected planted bugs, and prints one line for each and a summary.
import { formatSeconds } from '@corral/kit';
import type { Bug } from '../catalog/mutant.js';
import { PlantError, assertPlantable } from '../trial/plant.js';
import { runSeeds, runTests, runMutant } from '../trial/run-mutant.js';
import type { RunOptions, Verdict } from '../trial/run-mutant.js';
import type { Command } from './args.js';

export type CommandContext = {
  readonly out: (text: string) => void;
  readonly err: (text: string) => void;
  readonly signal: AbortSignal;
  /** Identifies the code under test, by its commit and any modified files. */
  readonly codeVersion: string;
};

export const exitCodes = { caught: 0, survived: 1, usage: 2, notPlanted: 8, violation: 9 } as const;

export async function runCommand(command: Command, context: CommandContext): Promise<number> {
  const { selected, output } = command;
  const { out, err, signal } = context;
  if (!checkPlantable(selected, err)) return exitCodes.notPlanted;
  const options = { budgetSeconds: command.budgetSeconds, signal };
  const print = output === 'json' ? err : out;
  const verdicts = await mapConcurrently(selected, command.jobs, signal, async (mutant) => {
    const verdict = await runMutant(mutant, options);
    if (signal.aborted) return undefined;
    print(`${formatVerdict(verdict)}\n`);
    return verdict;
  });
  if (signal.aborted) return exitCodes.survived;
  const baselineFailures = await checkUnmodifiedCode(verdicts, options);
  const uncaught = verdicts.filter(({ outcome }) => outcome !== 'caught');
  print(`${formatSummary(verdicts)}\ncode: ${context.codeVersion}\n`);
  for (const line of baselineFailures) err(`the unmodified code fails too: ${line}\n`);
  if (output === 'json') out(`${JSON.stringify(verdicts.map(toJson))}\n`);
  if (baselineFailures.length > 0) return exitCodes.violation;
  return uncaught.length > 0 ? exitCodes.survived : exitCodes.caught;
}

/** Returns false and prints the reason if a bug does not match the sources. */
export function checkPlantable(bugs: readonly Bug[], err: CommandContext['err']): boolean {
  try {
    for (const bug of bugs) assertPlantable(bug);
    return true;
  } catch (error) {
    if (!(error instanceof PlantError)) throw error;
    err(`corral-mutants: ${error.message}\n`);
    return false;
  }
}

/** Runs `jobs` items at a time, until the signal is aborted. The results are in the order of `items`. */
export async function mapConcurrently<Item, Result>(
  items: readonly Item[],
  jobs: number,
  signal: AbortSignal,
  run: (item: Item) => Promise<Result | undefined>,
): Promise<readonly Result[]> {
  const queue = items.entries();
  const results: (Result | undefined)[] = [];
  const runWorker = async (): Promise<void> => {
    for (const [i, item] of queue) if (!signal.aborted) results[i] = await run(item);
  };
  await Promise.all(Array.from({ length: jobs }, runWorker));
  return results.filter((result) => result !== undefined);
}

export function median(numbers: readonly number[]): number {
  return numbers.toSorted((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? 0;
}

/**
 * Reruns the seeds and tests that caught the bugs, this time on the unmodified code. They must pass
 * there, or the catches prove nothing. Returns one line for each failure.
 */
async function checkUnmodifiedCode(
  verdicts: readonly Verdict[],
  options: RunOptions,
): Promise<readonly string[]> {
  const seeds = new Map<string, Set<number>>();
  const files = new Set<string>();
  for (const { mutant, seed } of verdicts) {
    const { judge: checker = 'cluster', aim = '', tests } = mutant;
    const key = `${checker}/${aim}`;
    if (tests !== undefined) files.add(tests);
    else if (seed !== undefined) seeds.set(key, (seeds.get(key) ?? new Set()).add(seed));
  }
  const baselineFailures: string[] = [];
  for (const [key, checkerSeeds] of seeds) {
    const [checker, aim = ''] = key.split('/');
    const seedRun = { checker: checker === 'core' ? 'core' : 'cluster', aim, edits: [] } as const;
    const { seed, failure } = await runSeeds(
      { ...seedRun, seeds: [...checkerSeeds].map(String) },
      options,
    );
    if (failure !== undefined)
      baselineFailures.push(`seed ${seed} of checker ${key}: ${failure.message}`);
  }
  for (const file of files) {
    const { failed } = await runTests({ file }, [], options);
    if (failed.length > 0) baselineFailures.push(`packages/${file}: ${failed.join(', ')}`);
  }
  return baselineFailures;
}

function formatVerdict({
  mutant,
  outcome,
  found: failureName,
  message,
  seed,
  seeds,
  cpuMs,
}: Verdict): string {
  const { rule, name, does: description } = mutant;
  const duration = formatSeconds(cpuMs).padStart(7);
  const seedText = seed === undefined ? '' : `, seed ${seed}`;
  const prefix = `${outcome.padEnd(9)} ${rule.padEnd(3)} ${name.padEnd(27)} ${duration}`;
  if (outcome === 'caught') return `${prefix}  ${failureName}${seedText}`;
  const passedText = seeds === undefined ? 'the tests pass' : `${seeds} seeds pass`;
  if (outcome === 'survived') return `${prefix}  ${passedText} with a member that ${description}`;
  return `${prefix}  expected ${String(mutant.violates)}, found${seedText}: ${message || failureName}`;
}

function formatSummary(verdicts: readonly Verdict[]): string {
  const caught = verdicts.filter(({ outcome }) => outcome === 'caught');
  const times = caught.map(({ cpuMs }) => cpuMs / 1_000);
  const [medianText, maxText] = [median(times), Math.max(0, ...times)].map((time) =>
    time.toFixed(1),
  );
  return `${caught.length} of ${verdicts.length} caught; CPU time: median ${medianText} s, maximum ${maxText} s`;
}

function toJson({ mutant, ...verdict }: Verdict): Record<string, unknown> {
  const { name, rule, does: description, judge: checker = 'cluster' } = mutant;
  return { name, rule, does: description, judge: checker, ...verdict };
}
