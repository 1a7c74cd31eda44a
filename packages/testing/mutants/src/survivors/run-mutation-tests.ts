// Finds the mutations of some source files that no test detects. It runs vitest first to record
// what each test covers, and then again with the mutations active, fast tests first.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { defaultServerConditions } from 'vite';
import { startVitest } from 'vitest/node';
import { repoRoot } from '../trial/plant.js';
import { instrument, addStepCounters } from './instrument.js';
import type { Mutation } from './instrument.js';
import { processExitReason, longTestSteps } from './plan.js';
import type { Kill, RunPlan, TestCoverage, TestPlan } from './plan.js';

export type FileMutation = Mutation & { readonly file: string };

export type MutationReport = {
  readonly testedCount: number;
  /** The mutations that no test detects. Each line that no test reaches also has one placeholder entry here. */
  readonly survivors: readonly FileMutation[];
  /**
   * Tests that were ignored because they fail on the unmodified sources, fail when they are
   * repeated, or are marked `fails` or `concurrent`.
   */
  readonly unreliableTests: readonly string[];
  readonly killed: readonly (Kill & { readonly mutation: FileMutation })[];
  /** Whether a test was stopped at the step limit, so that it could not detect later effects. */
  readonly hitStepLimit: boolean;
};

export type MutationOptions = {
  /** Test files or directories, relative to the repository root like the source paths. */
  readonly tests: readonly string[];
  readonly steps: number;
  /** Whether a mutation is an accepted survivor. Those are run only against fast tests. */
  readonly isAccepted: (mutation: FileMutation) => boolean;
  readonly print: (text: string) => void;
};

/** Tests that take longer than this run in a second pass, after the fast ones. */
const fastTestMaxMs = 3_000;

export async function runMutationTests(
  files: readonly string[],
  options: MutationOptions,
): Promise<MutationReport> {
  const { steps, print } = options;
  const sources = new Map<string, string>();
  const mutations: FileMutation[] = [];
  for (const file of files) {
    const path = join(repoRoot, file);
    const instrumented = instrument(readFileSync(path, 'utf8'), mutations.length + 1);
    sources.set(path, instrumented.code);
    mutations.push(...instrumented.mutations.map((mutation) => ({ ...mutation, file })));
  }
  const dir = mkdtempSync(join(tmpdir(), 'corral-survivors-'));
  const run = async <Line>(tests: readonly string[], plan: Partial<RunPlan>): Promise<Line[]> => {
    const [results, activeFile] = [join(dir, 'results'), join(dir, 'awake')];
    for (const file of [results, activeFile]) writeFileSync(file, '');
    process.env['CORRAL_SURVIVORS'] = join(dir, 'plan');
    writeFileSync(
      join(dir, 'plan'),
      JSON.stringify({ results, awake: activeFile, steps, ...plan }),
    );
    await runTests(tests, sources);
    return readJsonLines<Line>(results).concat(readJsonLines<Line>(activeFile));
  };
  try {
    const coverage = mergeRepetitions(await run<TestCoverage>(options.tests, {}));
    const reliable = coverage.filter(({ isFit: isReliable }) => isReliable);
    const negations = new Set(reliable.flatMap((test) => test.opposites));
    const reached = new Set(reliable.flatMap((test) => test.reached));
    print(`${files.join(' ')}: ${reached.size} mutants, ${reliable.length} tests`);
    const killed = new Map<number, Kill>();
    const labeled = mutations.map((mutation) => labelNegation(mutation, negations));
    const accepted = new Set(labeled.filter(options.isAccepted).map(({ id }) => id));
    for (const isFast of [true, false]) {
      const selected = reliable.filter(
        ({ ms, steps: testSteps }) =>
          (ms <= fastTestMaxMs && testSteps <= longTestSteps) === isFast,
      );
      const tests = Object.fromEntries(
        selected.map((test) => [test.test, planTest(test, isFast ? [killed] : [killed, accepted])]),
      );
      const needed = selected.filter(({ test }) => (tests[test]?.changes.length ?? 0) > 0);
      const paths = new Set(needed.map(({ file }) => relative(repoRoot, file)));
      if (paths.size === 0) continue;
      // A mutation can crash the test process before the remaining tests have run. That counts as a
      // kill, so repeat the run without the killed mutations until it completes.
      for (let isComplete = false; !isComplete;) {
        const lines = await run<Kill>([...paths], { tests: omitKilled(tests, killed) });
        for (const line of lines) killed.set(line.change, line);
        isComplete = lines.every(({ why: reason }) => reason !== processExitReason);
      }
    }
    const visited = new Set(reliable.flatMap((test) => [...test.reached, ...test.visited]));
    return {
      testedCount: reached.size,
      hitStepLimit: reliable.some(({ isOver }) => isOver),
      survivors: [
        ...labeled.filter(({ id }) => reached.has(id) && !killed.has(id)),
        ...findUnreachedLines(labeled, visited),
      ],
      unreliableTests: coverage
        .filter(({ isFit: isReliable }) => !isReliable)
        .map(({ name }) => name),
      killed: labeled.flatMap((mutation) => {
        const kill = killed.get(mutation.id);
        return kill === undefined ? [] : [{ ...kill, mutation }];
      }),
    };
  } finally {
    rmSync(dir, { recursive: true, force: true });
  }
}

function readJsonLines<Line>(file: string): Line[] {
  const lines = readFileSync(file, 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Line);
}

function omitKilled(
  tests: Readonly<Record<string, TestPlan>>,
  killed: ReadonlyMap<number, Kill>,
): Readonly<Record<string, TestPlan>> {
  return Object.fromEntries(
    Object.entries(tests).map(([id, testPlan]) => {
      const mutationIds = testPlan.changes.filter((mutation) => !killed.has(mutation));
      return [id, { ...testPlan, changes: mutationIds }];
    }),
  );
}

/** A test is reliable only if it passed in both of its coverage runs. */
function mergeRepetitions(lines: readonly TestCoverage[]): readonly TestCoverage[] {
  const tests = new Map<string, TestCoverage>();
  for (const line of lines) {
    const first = tests.get(line.test);
    tests.set(line.test, { ...(first ?? line), isFit: line.isFit && first?.isFit !== false });
  }
  return [...tests.values()];
}

function planTest(test: TestCoverage, excluded: readonly { has(id: number): boolean }[]): TestPlan {
  const { ms, steps, isOver: hitStepLimit, reached } = test;
  const mutationIds = reached.filter((id) => !excluded.some((ids) => ids.has(id)));
  return { ms, steps, isOver: hitStepLimit, changes: mutationIds };
}

function findUnreachedLines(
  mutations: readonly FileMutation[],
  visited: ReadonlySet<number>,
): readonly FileMutation[] {
  const lineKey = ({ file, line }: FileMutation): string => `${file}:${line}`;
  const visitedLines = new Set(mutations.filter(({ id }) => visited.has(id)).map(lineKey));
  const unreached = new Map(mutations.map((mutation) => [lineKey(mutation), mutation]));
  for (const line of visitedLines) unreached.delete(line);
  return [...unreached.values()].map((mutation) => ({
    ...mutation,
    from: 'this line',
    to: 'never runs',
    example: undefined,
  }));
}

function labelNegation(mutation: FileMutation, negations: ReadonlySet<number>): FileMutation {
  return negations.has(mutation.id) ? { ...mutation, to: `!(${mutation.from})` } : mutation;
}

/** Runs vitest, substituting the instrumented code in `sources` for the files at those paths. */
async function runTests(
  tests: readonly string[],
  sources: ReadonlyMap<string, string>,
): Promise<void> {
  const vitest = await startVitest(
    [...tests],
    {
      config: false,
      root: repoRoot,
      watch: false,
      // All files share one process, so an isolated file runs only if `tests` names it.
      include: tests.map((path) =>
        path.endsWith('.ts') ? path : `${path}/**/!(*.isolated*).test.ts`,
      ),
      exclude: ['**/node_modules/**'],
      runner: join(import.meta.dirname, 'runner-main.js'),
      reporters: [{}],
      silent: true,
      // Use one process, so that the sources are loaded only once.
      isolate: false,
      pool: 'forks',
      maxWorkers: 1,
      testTimeout: 0,
      expect: { poll: { timeout: 5_000 } },
    },
    {
      ssr: { resolve: { conditions: ['@corral/source', ...defaultServerConditions] } },
      plugins: [
        {
          name: 'changed',
          enforce: 'pre',
          transform: (text, id) =>
            isPackageSource(id) ? addStepCounters(sources.get(id) ?? text) : null,
        },
      ],
    },
  );
  await vitest.close();
}

function isPackageSource(id: string): boolean {
  return id.startsWith(join(repoRoot, 'packages/')) && id.endsWith('.ts');
}
