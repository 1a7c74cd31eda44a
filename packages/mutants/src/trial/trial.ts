// One planted bug before its judge, in a process of its own: a bug may as well hang or eat all memory.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Edit, Mutant } from '../catalogue/mutant.js';
import { bundleJudge } from './bundle.js';
import type { Found } from './hunt.js';
import { checkPlanted, editsOf, repository } from './plant.js';
import type { TestsFound } from './tests-main.js';

export type Verdict = {
  readonly mutant: Mutant;
  /** `otherwise`: something was found, but not what this bug has to violate. */
  readonly outcome: 'caught' | 'otherwise' | 'survived';
  /** The invariant, the name of the test, or why there is neither. */
  readonly found: string;
  readonly message: string;
  /** Of the judges that go by seeds. */
  readonly seed: number | undefined;
  readonly seeds: number | undefined;
  readonly cpuMs: number;
};

export type TrialOptions = {
  /** CPU time that a judge may take. */
  readonly budgetS: number;
  readonly signal: AbortSignal;
};

/** Throws PlantError when the bug cannot be planted any more. */
export async function tryMutant(mutant: Mutant, options: TrialOptions): Promise<Verdict> {
  checkPlanted(mutant);
  const judge = mutant.judge === 'tests' ? byTests : bySeeds;
  const found = await judge(mutant, options).catch(unfinished);
  const { invariant, ...rest } = found;
  // What a core throws is no rule of a judge: its message says what is wrong.
  const expected = invariant !== undefined && mutant.violates.test(`${invariant} ${found.message}`);
  const outcome = invariant === undefined ? 'survived' : expected ? 'caught' : 'otherwise';
  return { mutant, outcome, found: invariant ?? '', ...rest };
}

type Answer = Omit<Verdict, 'mutant' | 'outcome' | 'found'> & {
  readonly invariant: string | undefined;
};

/** A bug may hang its judge, or take all memory. */
function unfinished(error: unknown): Answer {
  const message = errorMessage(error);
  return {
    invariant: 'the checker finishes',
    message,
    seed: undefined,
    seeds: undefined,
    cpuMs: 0,
  };
}

async function bySeeds(mutant: Mutant, options: TrialOptions): Promise<Answer> {
  const { judge = 'cluster', aim = '' } = mutant;
  if (judge === 'tests') throw new Error('tests have no seeds');
  const found = await runSeeds({ judge, aim, edits: editsOf(mutant), seeds: ['1-'] }, options);
  const { failure, seed, seeds, cpuMs } = found;
  return { invariant: failure?.invariant, message: failure?.message ?? '', seed, seeds, cpuMs };
}

/** Seeds of a simulation with `edits` planted. */
export async function runSeeds(
  trial: {
    readonly judge: 'cluster' | 'core';
    readonly aim: string;
    readonly edits: readonly Edit[];
    readonly seeds: readonly string[];
  },
  options: TrialOptions,
): Promise<Found> {
  const folder = mkdtempSync(join(tmpdir(), 'corral-mutants-'));
  try {
    const file = join(folder, 'judge.mjs');
    await bundleJudge(trial.judge, trial.edits, file);
    return (await run(
      [file, trial.aim, String(options.budgetS), ...trial.seeds],
      options,
    )) as Found;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

async function byTests(mutant: Mutant, options: TrialOptions): Promise<Answer> {
  // Others may fail, too, and before it.
  const tests = { file: mutant.tests ?? '', names: mutant.violates.source };
  const { failed, cpuMs } = await runTests(tests, editsOf(mutant), options);
  const [invariant] = failed;
  return { invariant, message: '', seed: undefined, seeds: undefined, cpuMs };
}

/** The tests of a file below packages/, or some by their names, with `edits` planted. */
export async function runTests(
  { file, names = '' }: { readonly file: string; readonly names?: string },
  edits: readonly Edit[],
  options: TrialOptions,
): Promise<TestsFound> {
  const program = ['tools/run-sources.js', 'packages/mutants/src/trial/tests-main.ts'];
  const words = [...program, join('packages', file), JSON.stringify(edits), names];
  return (await run(words, options)) as TestsFound;
}

/** Runs a judge; gives the JSON of its last line. */
function run(command: readonly string[], { budgetS, signal }: TrialOptions): Promise<unknown> {
  return new Promise((resolve, reject) => {
    // Wall time: others may want the processor, too.
    const limits = { timeout: 10_000 * budgetS + 300_000, killSignal: 'SIGKILL', signal } as const;
    const settings = { ...limits, cwd: repository, maxBuffer: 64 * 1024 * 1024 };
    execFile(process.execPath, command, settings, (error, stdout, stderr) => {
      const line = stdout.trimEnd().split('\n').at(-1) ?? '';
      try {
        resolve(JSON.parse(line));
      } catch {
        const why = error === null ? 'it printed no result' : errorMessage(error);
        reject(
          new Error(`the checker did not finish: ${why.slice(0, 2_000)}\n${stderr.slice(-2_000)}`),
        );
      }
    });
  });
}
