// Lists the Ginkgo 2 suite of a test binary. Each spec becomes a test. If the spec is inside Ordered containers,
// the outermost one becomes the test's parent.
import { TestListingError } from '../runner.js';
import type { Exit, Test, RunnerContext } from '../runner.js';
import { formatFailedStep } from '../toolchain.js';
import { createBatches } from './batches.js';
import { findEntryCandidates, hasRaceDetector } from './entry.js';
import { ProgressInspector } from './inspector.js';
import { Launcher } from './launcher.js';
import type { LauncherOptions } from './launcher.js';
import { findUnits } from './ordered.js';
import type { Unit } from './ordered.js';
import { takeReport } from './report.js';
import type { Report } from './report.js';
import { toSuiteResult } from './result.js';
import { focusOnNothing, joinTexts, listSpecs, matchNothing, toSelectionFlags } from './specs.js';
import type { Spec } from './specs.js';

type SuiteOptions = LauncherOptions & {
  /** The prefix of every test ID and group. */
  readonly prefix: string;
};

type Suite = {
  /** The Go test that calls RunSpecs. */
  readonly entry: string;
  readonly tests: readonly Test[];
};

/** Thrown if the specs of a suite cannot be listed. The Go test that runs the suite can still be run as a whole. */
export class SuiteListingError extends TestListingError {}

/** Finds the binary's Ginkgo suite and lists its specs. Returns undefined if no selected Go test runs a suite. */
export async function findSuite(
  options: SuiteOptions,
  context: RunnerContext,
): Promise<Suite | undefined> {
  const { names, isFromSource } = await findEntryCandidates(options.binary);
  for (const entry of names.filter((name) => options.filter.selects(name))) {
    const launcher = new Launcher(entry, options, context);
    const { report, exit } = await launcher.dryRun(launcher.flags.focus);
    if (report !== undefined)
      return { entry, tests: await listTests(report, launcher, options, context) };
    const hasStarted = exit.lines.some((line) => /Running Suite: |Ginkgo detected /.test(line));
    if (hasStarted || (isFromSource && exit.code !== 0)) throw toListingError(entry, exit);
  }
  return undefined;
}

async function listTests(
  report: Report,
  launcher: Launcher,
  options: SuiteOptions,
  context: RunnerContext,
): Promise<Test[]> {
  const { entry, roots } = launcher;
  const all = listSpecs(report);
  // Return no tests if no spec would run. In a dry run, the state `passed` marks the specs that would run.
  if (!all.some(({ state }) => state === 'passed')) return [];
  const units = await findUnits(all, async (seed) => {
    const shuffle = [`-ginkgo.seed=${seed}`, '-ginkgo.randomize-all', focusOnNothing];
    const { report: shuffled, exit } = await launcher.dryRun(shuffle);
    if (shuffled?.SuiteConfig.FocusStrings?.join('|') !== matchNothing)
      throw toListingError(entry, exit);
    return listSpecs(shuffled);
  });

  // Do not request progress reports if the race detector is on. They cause a data race inside Ginkgo, which would
  // fail the test.
  const isInspectable = !(await hasRaceDetector(options.binary.path));
  const select = (specs: readonly Spec[]): string[] =>
    toSelectionFlags(specs, all, report.SuiteDescription);
  const ids = new Set<string>();
  const singleSpecs = new Map<string, Spec>();
  const createTest = ({ path, specs: listed }: Unit): Test | undefined => {
    // Number the duplicate IDs before filtering the specs, so that the user's filters do not change any ID.
    const id = claimUniqueId(toSingleLine(joinTexts(path)) || entry, ids);
    const specs = listed.filter(({ state }) => state === 'passed');
    const [spec] = specs;
    if (spec === undefined) return undefined;
    if (listed.length === 1) singleSpecs.set(`${options.prefix}${id}`, spec);
    return {
      id: `${options.prefix}${id}`,
      // Group by the full container path, because many suites have only one top-level container.
      group: `${options.prefix}${toSingleLine(joinTexts(path.slice(0, -1))) || id}`,
      start() {
        const { invocation, file } = launcher.prepare(select(specs));
        return {
          invocation,
          ...(isInspectable ? { inspector: new ProgressInspector(specs) } : {}),
          read: (exit) => toSuiteResult(takeReport(file), exit, { entry, specs, roots }),
        };
      },
    };
  };
  const tests = units.sort(compareBySource).flatMap((unit) => {
    const parent = createTest(unit);
    const parts = splitBySpec(unit);
    if (parts.length === 1) return parent ?? [];
    // Try each spec of an Ordered container as its own test, with the container as a fallback. Many containers are
    // Ordered only to use BeforeAll, and their specs pass alone.
    return parts.flatMap((part) => createTest(part) ?? []).map((test) => ({ ...test, parent }));
  });
  if (context.wantsBatches !== true) return tests;
  // A batch runs the suite's setup without faults. Keep one test out of the batches, so that faults can be
  // injected into the setup when that test runs.
  singleSpecs.delete(tests.at(-1)?.id ?? '');
  const batches = await createBatches(singleSpecs, { launcher, select, isInspectable }, context);
  return tests.map((test) => ({ ...test, ...batches.get(test.id) }));
}

function splitBySpec({ specs }: Unit): Unit[] {
  const byKey = new Map(specs.map(({ key, path }) => [key, path]));
  return [...byKey].map(([key, path]) => ({
    path,
    specs: specs.filter((spec) => spec.key === key),
  }));
}

function toListingError(entry: string, exit: Exit): TestListingError {
  if (exit.code !== 0) {
    const message = formatFailedStep(`Ginkgo's dry run of ${entry}`, exit);
    // An invalid label filter would fail every suite, so do not fall back to running the suite as a whole.
    const isUsage = exit.lines.some((line) => line.includes('Syntax Error Parsing Label Filter'));
    return isUsage ? new TestListingError(message) : new SuiteListingError(message);
  }
  return new SuiteListingError(
    `${entry} calls RunSpecs with a configuration that overrides -ginkgo.focus or -ginkgo.json-report`,
  );
}

/**
 * Orders units by the source location of their top-level container. Ginkgo only shuffles top-level containers, so
 * sorting them is enough to get a stable order.
 */
function compareBySource({ path: [a] }: Unit, { path: [b] }: Unit): number {
  if (a === undefined || b === undefined) return 0;
  if (a.file !== b.file) return a.file < b.file ? -1 : 1;
  return a.line - b.line || Number(a.text > b.text) - Number(a.text < b.text);
}

const toSingleLine = (text: string): string => text.replace(/[\s\p{Cc}]+/gu, ' ').trim();

function claimUniqueId(text: string, taken: Set<string>): string {
  let id = text;
  for (let number = 2; taken.has(id); number += 1) id = `${text} #${number}`;
  taken.add(id);
  return id;
}
