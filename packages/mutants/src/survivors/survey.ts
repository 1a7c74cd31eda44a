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
  readonly isAccepted: (change: ChangeInFile) => boolean;
  readonly say: (text: string) => void;
};

/** Slower tests run last. */
const quickMs = 3_000;

export async function survey(files: readonly string[], options: SurveyOptions): Promise<Survey> {
  const { steps, say } = options;
  const sources = new Map<string, string>();
  const changes: ChangeInFile[] = [];
  for (const file of files) {
    const path = join(repository, file);
    const found = changesOf(readFileSync(path, 'utf8'), changes.length + 1);
    sources.set(path, found.code);
    changes.push(...found.changes.map((change) => ({ ...change, file })));
  }
  const folder = mkdtempSync(join(tmpdir(), 'corral-survivors-'));
  const run = async <Line>(tests: readonly string[], plan: Partial<Plan>): Promise<Line[]> => {
    const [results, awake] = [join(folder, 'results'), join(folder, 'awake')];
    for (const file of [results, awake]) writeFileSync(file, '');
    process.env['CORRAL_SURVIVORS'] = join(folder, 'plan');
    writeFileSync(join(folder, 'plan'), JSON.stringify({ results, awake, steps, ...plan }));
    await runTests(tests, sources);
    return linesOf<Line>(results).concat(linesOf<Line>(awake));
  };
  try {
    const seen = bothRounds(await run<Seen>(options.tests, {}));
    const fit = seen.filter(({ isFit }) => isFit);
    const opposites = new Set(fit.flatMap((test) => test.opposites));
    const reached = new Set(fit.flatMap((test) => test.reached));
    say(`${files.join(' ')}: ${reached.size} mutants, ${fit.length} tests`);
    const noticed = new Map<number, Noticed>();
    const named = changes.map((change) => nameOf(change, opposites));
    const accepted = new Set(named.filter(options.isAccepted).map(({ id }) => id));
    for (const isQuick of [true, false]) {
      const chosen = fit.filter(
        ({ ms, steps: n }) => (ms <= quickMs && n <= longSteps) === isQuick,
      );
      const tests = Object.fromEntries(
        chosen.map((test) => [test.test, trialOf(test, isQuick ? [noticed] : [noticed, accepted])]),
      );
      const needed = chosen.filter(({ test }) => (tests[test]?.changes.length ?? 0) > 0);
      const paths = new Set(needed.map(({ file }) => relative(repository, file)));
      if (paths.size === 0) continue;
      // A mutation can crash the process before the remaining tests run. That counts as a kill, and
      // the run is repeated without it.
      for (let isWhole = false; !isWhole;) {
        const lines = await run<Noticed>([...paths], { tests: without(tests, noticed) });
        for (const line of lines) noticed.set(line.change, line);
        isWhole = lines.every(({ why }) => why !== endOfProcess);
      }
    }
    const visited = new Set(fit.flatMap((test) => [...test.reached, ...test.visited]));
    return {
      tried: reached.size,
      survivors: [
        ...named.filter(({ id }) => reached.has(id) && !noticed.has(id)),
        ...unreachedLines(named, visited),
      ],
      unfit: seen.filter(({ isFit }) => !isFit).map(({ name }) => name),
      noticed: named.flatMap((where) => {
        const by = noticed.get(where.id);
        return by === undefined ? [] : [{ ...by, where }];
      }),
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function linesOf<Line>(file: string): Line[] {
  const lines = readFileSync(file, 'utf8').split('\n');
  return lines.filter((line) => line !== '').map((line) => JSON.parse(line) as Line);
}

function without(
  tests: Readonly<Record<string, Trial>>,
  noticed: ReadonlyMap<number, Noticed>,
): Readonly<Record<string, Trial>> {
  return Object.fromEntries(
    Object.entries(tests).map(([id, trial]) => {
      const changes = trial.changes.filter((change) => !noticed.has(change));
      return [id, { ...trial, changes }];
    }),
  );
}

/** Merges the two results of each test, which is reliable only if it passed both times. */
function bothRounds(lines: readonly Seen[]): readonly Seen[] {
  const tests = new Map<string, Seen>();
  for (const line of lines) {
    const first = tests.get(line.test);
    tests.set(line.test, { ...(first ?? line), isFit: line.isFit && first?.isFit !== false });
  }
  return [...tests.values()];
}

function trialOf(test: Seen, done: readonly { has(id: number): boolean }[]): Trial {
  const { ms, steps, isOver, reached } = test;
  const changes = reached.filter((id) => !done.some((ids) => ids.has(id)));
  return { ms, steps, isOver, changes };
}

/** Returns one placeholder mutation for each line that no test reaches. */
function unreachedLines(
  changes: readonly ChangeInFile[],
  visited: ReadonlySet<number>,
): readonly ChangeInFile[] {
  const lineOf = ({ file, line }: ChangeInFile): string => `${file}:${line}`;
  const seen = new Set(changes.filter(({ id }) => visited.has(id)).map(lineOf));
  const rest = new Map(changes.map((change) => [lineOf(change), change]));
  for (const line of seen) rest.delete(line);
  return [...rest.values()].map((change) => ({
    ...change,
    from: 'this line',
    to: 'never runs',
    such: undefined,
  }));
}

function nameOf(change: ChangeInFile, opposites: ReadonlySet<number>): ChangeInFile {
  return opposites.has(change.id) ? { ...change, to: `!(${change.from})` } : change;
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
          transform: (text, id) => (isOwn(id) ? countingSteps(sources.get(id) ?? text) : null),
        },
      ],
    },
  );
  await vitest.close();
}

function isOwn(id: string): boolean {
  return id.startsWith(join(repository, 'packages/')) && id.endsWith('.ts');
}
