// Finds the mutations of some source files that no test detects. It runs vitest first to record
// what each test covers, and then again with the mutations active, fast tests first.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { defaultServerConditions } from 'vite';
import { startVitest } from 'vitest/node';
import { repository } from '../trial/plant.js';
import { changesOf, countingSteps } from './changes.js';
import type { Change } from './changes.js';
import { endOfProcess, longSteps } from './plan.js';
import type { Noticed, Plan, Seen, Trial } from './plan.js';

export type ChangeInFile = Change & { readonly file: string };

export type Survey = {
  readonly tried: number;
  /** The mutations with which no test fails. This includes one entry for each line that no test reaches. */
  readonly survivors: readonly ChangeInFile[];
  /** Tests that were ignored because they fail on the unmodified sources, or when they are repeated. */
  readonly unfit: readonly string[];
  readonly noticed: readonly (Noticed & { readonly where: ChangeInFile })[];
};

export type SurveyOptions = {
  /** Test files or directories, relative to the repository root like the source paths. */
  readonly tests: readonly string[];
  readonly steps: number;
  /** Whether a mutation is an accepted survivor. Those are run only against fast tests. */
  readonly isAccepted: (mutation: ChangeInFile) => boolean;
  readonly say: (text: string) => void;
};

/** Slower tests run last. */
const fastTestMaxMs = 3_000;

export async function survey(files: readonly string[], options: SurveyOptions): Promise<Survey> {
  const { steps, say: print } = options;
  const sources = new Map<string, string>();
  const mutations: ChangeInFile[] = [];
  for (const file of files) {
    const path = join(repository, file);
    const instrumented = changesOf(readFileSync(path, 'utf8'), mutations.length + 1);
    sources.set(path, instrumented.code);
    mutations.push(...instrumented.changes.map((mutation) => ({ ...mutation, file })));
  }
  const dir = mkdtempSync(join(tmpdir(), 'corral-survivors-'));
  const run = async <Line>(tests: readonly string[], plan: Partial<Plan>): Promise<Line[]> => {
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
    const coverage = mergeRepetitions(await run<Seen>(options.tests, {}));
    const reliable = coverage.filter(({ isFit: isReliable }) => isReliable);
    const negations = new Set(reliable.flatMap((test) => test.opposites));
    const reached = new Set(reliable.flatMap((test) => test.reached));
    print(`${files.join(' ')}: ${reached.size} mutants, ${reliable.length} tests`);
    const killed = new Map<number, Noticed>();
    const labeled = mutations.map((mutation) => labelNegation(mutation, negations));
    const accepted = new Set(labeled.filter(options.isAccepted).map(({ id }) => id));
    for (const isFast of [true, false]) {
      const selected = reliable.filter(
        ({ ms, steps: n }) => (ms <= fastTestMaxMs && n <= longSteps) === isFast,
      );
      const tests = Object.fromEntries(
        selected.map((test) => [test.test, planTest(test, isFast ? [killed] : [killed, accepted])]),
      );
      const needed = selected.filter(({ test }) => (tests[test]?.changes.length ?? 0) > 0);
      const paths = new Set(needed.map(({ file }) => relative(repository, file)));
      if (paths.size === 0) continue;
      // A mutation can crash the process before the remaining tests run. That counts as a kill, and
      // the run is repeated without it.
      for (let isComplete = false; !isComplete;) {
        const lines = await run<Noticed>([...paths], { tests: omitKilled(tests, killed) });
        for (const line of lines) killed.set(line.change, line);
        isComplete = lines.every(({ why: reason }) => reason !== endOfProcess);
      }
    }
    const visited = new Set(reliable.flatMap((test) => [...test.reached, ...test.visited]));
    return {
      tried: reached.size,
      survivors: [
        ...labeled.filter(({ id }) => reached.has(id) && !killed.has(id)),
        ...findUnreachedLines(labeled, visited),
      ],
      unfit: coverage.filter(({ isFit: isReliable }) => !isReliable).map(({ name }) => name),
      noticed: labeled.flatMap((mutation) => {
        const kill = killed.get(mutation.id);
        return kill === undefined ? [] : [{ ...kill, where: mutation }];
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
  tests: Readonly<Record<string, Trial>>,
  killed: ReadonlyMap<number, Noticed>,
): Readonly<Record<string, Trial>> {
  return Object.fromEntries(
    Object.entries(tests).map(([id, testPlan]) => {
      const mutationIds = testPlan.changes.filter((mutation) => !killed.has(mutation));
      return [id, { ...testPlan, changes: mutationIds }];
    }),
  );
}

/** Merges the two results of each test, which is reliable only if it passed both times. */
function mergeRepetitions(lines: readonly Seen[]): readonly Seen[] {
  const tests = new Map<string, Seen>();
  for (const line of lines) {
    const first = tests.get(line.test);
    tests.set(line.test, { ...(first ?? line), isFit: line.isFit && first?.isFit !== false });
  }
  return [...tests.values()];
}

function planTest(test: Seen, excluded: readonly { has(id: number): boolean }[]): Trial {
  const { ms, steps, isOver: hitStepLimit, reached } = test;
  const mutationIds = reached.filter((id) => !excluded.some((ids) => ids.has(id)));
  return { ms, steps, isOver: hitStepLimit, changes: mutationIds };
}

/** Returns one placeholder mutation for each line that no test reaches. */
function findUnreachedLines(
  mutations: readonly ChangeInFile[],
  visited: ReadonlySet<number>,
): readonly ChangeInFile[] {
  const lineKey = ({ file, line }: ChangeInFile): string => `${file}:${line}`;
  const visitedLines = new Set(mutations.filter(({ id }) => visited.has(id)).map(lineKey));
  const unreached = new Map(mutations.map((mutation) => [lineKey(mutation), mutation]));
  for (const line of visitedLines) unreached.delete(line);
  return [...unreached.values()].map((mutation) => ({
    ...mutation,
    from: 'this line',
    to: 'never runs',
    such: undefined,
  }));
}

function labelNegation(mutation: ChangeInFile, negations: ReadonlySet<number>): ChangeInFile {
  return negations.has(mutation.id) ? { ...mutation, to: `!(${mutation.from})` } : mutation;
}

/** Runs vitest, substituting the instrumented code in `sources` for the files at those paths. */
async function runTests(
  tests: readonly string[],
  sources: ReadonlyMap<string, string>,
): Promise<void> {
  const vitest = await startVitest(
    'test',
    [...tests],
    {
      config: false,
      root: repository,
      watch: false,
      include: tests.map((path) => (path.endsWith('.ts') ? path : `${path}/**/*.test.ts`)),
      exclude: ['**/*.isolated.test.ts', '**/node_modules/**'],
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
            isPackageSource(id) ? countingSteps(sources.get(id) ?? text) : null,
        },
      ],
    },
  );
  await vitest.close();
}

function isPackageSource(id: string): boolean {
  return id.startsWith(join(repository, 'packages/')) && id.endsWith('.ts');
}
