// Runs one planted bug against its checker. The checker runs in a separate process, because the bug
// may hang it or exhaust its memory.
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Edit, Mutant } from '../catalog/mutant.js';
import { bundleChecker } from './bundle.js';
import type { SeedResult } from './run-seeds.js';
import { assertPlantable, listEdits, repoRoot } from './plant.js';
import type { TestResult } from './tests-main.js';

export type Verdict = {
  readonly mutant: Mutant;
  /**
   * `caught` means that the expected invariant or test failed, `otherwise` that a different one
   * did, and `survived` that nothing failed.
   */
  readonly outcome: 'caught' | 'otherwise' | 'survived';
  /**
   * The name of the violated invariant or the title of the failed test. It is "the checker
   * finishes" if the checker hung or crashed, and empty if nothing failed.
   */
  readonly found: string;
  readonly message: string;
  /** The failing seed. Set only by the simulation-based checkers. */
  readonly seed: number | undefined;
  /** The number of seeds that were run. Set only by the simulation-based checkers. */
  readonly seeds: number | undefined;
  readonly cpuMs: number;
};

export type RunOptions = {
  /**
   * The CPU time limit of a simulation-based checker. The `tests` checker has only a wall-time
   * timeout, which is derived from this value.
   */
  readonly budgetSeconds: number;
  readonly signal: AbortSignal;
};

/** Throws a `PlantError` if the bug no longer matches the source. */
export async function runMutant(mutant: Mutant, options: RunOptions): Promise<Verdict> {
  assertPlantable(mutant);
  const check = mutant.judge === 'tests' ? checkWithTests : checkWithSeeds;
  const result = await check(mutant, options).catch(toUnfinishedResult);
  const { invariant, ...rest } = result;
  // Match against the message too. All errors thrown by the Raft core are reported under one
  // invariant name, so only the message says what went wrong.
  const isExpected =
    invariant !== undefined && mutant.violates.test(`${invariant} ${result.message}`);
  const outcome = invariant === undefined ? 'survived' : isExpected ? 'caught' : 'otherwise';
  return { mutant, outcome, found: invariant ?? '', ...rest };
}

type CheckerResult = Omit<Verdict, 'mutant' | 'outcome' | 'found'> & {
  readonly invariant: string | undefined;
};

/** A checker may not finish because the bug made it hang or run out of memory, for example. */
function toUnfinishedResult(error: unknown): CheckerResult {
  const message = errorMessage(error);
  return {
    invariant: 'the checker finishes',
    message,
    seed: undefined,
    seeds: undefined,
    cpuMs: 0,
  };
}

async function checkWithSeeds(mutant: Mutant, options: RunOptions): Promise<CheckerResult> {
  const { judge: checker = 'cluster', aim = '' } = mutant;
  if (checker === 'tests') throw new Error('tests have no seeds');
  const result = await runSeeds({ checker, aim, edits: listEdits(mutant), seeds: ['1-'] }, options);
  const { failure, seed, seeds, cpuMs } = result;
  return { invariant: failure?.invariant, message: failure?.message ?? '', seed, seeds, cpuMs };
}

export async function runSeeds(
  seedRun: {
    readonly checker: 'cluster' | 'core';
    readonly aim: string;
    readonly edits: readonly Edit[];
    readonly seeds: readonly string[];
  },
  options: RunOptions,
): Promise<SeedResult> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-mutants-'));
  try {
    const file = join(dir, 'checker.mjs');
    await bundleChecker(seedRun.checker, seedRun.edits, file);
    return (await runChecker(
      [file, seedRun.aim, String(options.budgetSeconds), ...seedRun.seeds],
      options,
    )) as SeedResult;
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

async function checkWithTests(mutant: Mutant, options: RunOptions): Promise<CheckerResult> {
  // Run only the tests that are expected to fail. Another test might fail first and end the run.
  const tests = { file: mutant.tests ?? '', names: mutant.violates.source };
  const { failed, cpuMs } = await runTests(tests, listEdits(mutant), options);
  const [invariant] = failed;
  return { invariant, message: '', seed: undefined, seeds: undefined, cpuMs };
}

/** `file` is relative to packages/, and `names` optionally selects tests by title. */
export async function runTests(
  { file, names = '' }: { readonly file: string; readonly names?: string },
  edits: readonly Edit[],
  options: RunOptions,
): Promise<TestResult> {
  const program = [
    'tools/build/run-sources.js',
    'packages/testing/mutants/src/trial/tests-main.ts',
  ];
  const args = [...program, join('packages', file), JSON.stringify(edits), names];
  return (await runChecker(args, options)) as TestResult;
}

/** Returns the JSON on the last line of the checker's output. */
function runChecker(
  command: readonly string[],
  { budgetSeconds, signal }: RunOptions,
): Promise<unknown> {
  return new Promise((resolve, reject) => {
    // This timeout is in wall time. It is much longer than the CPU budget, because other processes
    // may compete for the CPU.
    const limits = {
      timeout: 10_000 * budgetSeconds + 300_000,
      killSignal: 'SIGKILL',
      signal,
    } as const;
    const settings = { ...limits, cwd: repoRoot, maxBuffer: 64 * 1024 * 1024 };
    execFile(process.execPath, command, settings, (error, stdout, stderr) => {
      const line = stdout.trimEnd().split('\n').at(-1) ?? '';
      try {
        resolve(JSON.parse(line));
      } catch {
        const reason = error === null ? 'it printed no result' : errorMessage(error);
        reject(
          new Error(
            `the checker did not finish: ${reason.slice(0, 2_000)}\n${stderr.slice(-2_000)}`,
          ),
        );
      }
    });
  });
}
