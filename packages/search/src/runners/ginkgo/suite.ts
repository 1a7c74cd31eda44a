// Lists the Ginkgo 2 suite of a test binary. Each spec becomes a test. If the spec is inside Ordered containers,
// the outermost one becomes the test's parent.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { TestBinary } from '../go/build.js';
import type { Filter } from '../go/filter.js';
import type { SourceRoots } from '../go/source.js';
import { TestListingError } from '../runner.js';
import type { Exit, Invocation, Test, RunnerContext } from '../runner.js';
import { formatFailedStep } from '../toolchain.js';
import { findEntryCandidates, hasRaceDetector } from './entry.js';
import { parseSuiteFlags } from './flags.js';
import type { SuiteFlags } from './flags.js';
import { ProgressInspector } from './inspector.js';
import { findUnits } from './ordered.js';
import type { Unit } from './ordered.js';
import { takeReport } from './report.js';
import type { Report } from './report.js';
import { toSuiteResult } from './result.js';
import { toSelectionFlags, listSpecs, joinTexts } from './specs.js';

export type SuiteOptions = {
  readonly binary: TestBinary;
  readonly filter: Filter;
  /** The user's arguments that are passed on when a single Go test is run. */
  readonly args: readonly string[];
  /** The prefix of every test ID and group. */
  readonly prefix: string;
};

export type Suite = {
  /** The Go test that calls RunSpecs. */
  readonly entry: string;
  readonly tests: readonly Test[];
};

/** Thrown if the specs of a suite cannot be listed. The Go test that runs the suite can still be run as a whole. */
export class SuiteListingError extends TestListingError {}

/** A focus pattern that matches no spec. */
const matchNothing = '^$';

/** Finds the binary's Ginkgo suite and lists its specs. Returns undefined if no selected Go test runs a suite. */
export async function findSuite(
  options: SuiteOptions,
  context: RunnerContext,
): Promise<Suite | undefined> {
  const { names, isFromSource } = await findEntryCandidates(options.binary);
  for (const entry of names.filter((name) => options.filter.selects(name))) {
    const launcher = new Launcher(entry, options, context);
    const { report, exit } = await launcher.dryRun(launcher.flags.focus);
    if (report !== undefined) return { entry, tests: await listTests(report, launcher, options) };
    const hasStarted = exit.lines.some((line) => /Running Suite: |Ginkgo detected /.test(line));
    if (hasStarted || (isFromSource && exit.code !== 0)) throw toListingError(entry, exit);
  }
  return undefined;
}

async function listTests(
  report: Report,
  launcher: Launcher,
  options: SuiteOptions,
): Promise<Test[]> {
  const { entry, roots } = launcher;
  const all = listSpecs(report);
  // A dry run reports the specs that would run as passed.
  if (!all.some(({ state }) => state === 'passed')) return [];
  const units = await findUnits(all, async (seed) => {
    const shuffle = [
      `-ginkgo.seed=${seed}`,
      '-ginkgo.randomize-all',
      `-ginkgo.focus=${matchNothing}`,
    ];
    const { report: shuffled, exit } = await launcher.dryRun(shuffle);
    if (shuffled?.SuiteConfig.FocusStrings?.join('|') !== matchNothing)
      throw toListingError(entry, exit);
    return listSpecs(shuffled);
  });

  // Do not request progress reports if the race detector is on. They cause a data race inside Ginkgo, which would
  // fail the test.
  const isInspectable = !(await hasRaceDetector(options.binary.path));
  const ids = new Set<string>();
  const createTest = ({ path, specs: listed }: Unit): Test | undefined => {
    // Number the duplicate IDs before filtering the specs, so that the user's filters do not change any ID.
    const id = claimUniqueId(toSingleLine(joinTexts(path)) || entry, ids);
    const specs = listed.filter(({ state }) => state === 'passed');
    if (specs.length === 0) return undefined;
    return {
      id: `${options.prefix}${id}`,
      // Group by the full container path, because many suites have only one top-level container.
      group: `${options.prefix}${toSingleLine(joinTexts(path.slice(0, -1))) || id}`,
      start() {
        const { invocation, file } = launcher.prepare(
          toSelectionFlags(specs, all, report.SuiteDescription),
        );
        return {
          invocation,
          ...(isInspectable ? { inspector: new ProgressInspector(specs) } : {}),
          read: (exit) => toSuiteResult(takeReport(file), exit, { entry, specs, roots }),
        };
      },
    };
  };
  return units.sort(compareBySource).flatMap((unit) => {
    const parent = createTest(unit);
    const parts = splitBySpec(unit);
    if (parts.length === 1) return parent ?? [];
    // Try each spec of an Ordered container as its own test, with the container as a fallback. Many containers are
    // Ordered only to use BeforeAll, and their specs pass alone.
    return parts.flatMap((part) => createTest(part) ?? []).map((test) => ({ ...test, parent }));
  });
}

function splitBySpec({ specs }: Unit): Unit[] {
  const byKey = new Map(specs.map(({ key, path }) => [key, path]));
  return [...byKey].map(([key, path]) => ({
    path,
    specs: specs.filter((spec) => spec.key === key),
  }));
}

/** Starts the Go test that calls RunSpecs, each time with a new report file. */
class Launcher {
  readonly entry: string;
  readonly flags: SuiteFlags;
  readonly roots: SourceRoots;
  readonly #options: SuiteOptions;
  readonly #context: RunnerContext;
  readonly #reports: string;
  #runs = 0;

  constructor(entry: string, options: SuiteOptions, context: RunnerContext) {
    this.entry = entry;
    this.flags = parseSuiteFlags(options.args);
    this.roots = { directory: options.binary.directory, cwd: context.cwd };
    this.#options = options;
    this.#context = context;
    this.#reports = mkdtempSync(join(context.scratch, 'ginkgo-'));
  }

  prepare(flags: readonly string[]): { invocation: Invocation; file: string } {
    const { binary, filter } = this.#options;
    this.#runs += 1;
    const file = join(this.#reports, `${this.#runs}.json`);
    const words = [
      binary.path,
      '-test.v',
      `-test.run=${filter.patternFor(this.entry)}`,
      '-ginkgo.v',
      '-ginkgo.no-color',
      `-ginkgo.seed=${this.flags.seed}`,
      // Disable retries, including FlakeAttempts decorators. A retry would hide the failure that a fault has caused.
      '-ginkgo.flake-attempts=1',
      `-ginkgo.json-report=${file}`,
      ...flags,
      ...this.flags.forwarded,
    ];
    // Without this variable, a suite with a focused spec (`FIt`) exits with 197 even if it passes.
    const env = { ...binary.start.env, GINKGO_EDITOR_INTEGRATION: 'true' };
    return { invocation: { ...binary.start, words, env }, file };
  }

  async dryRun(flags: readonly string[]): Promise<{ report: Report | undefined; exit: Exit }> {
    const { invocation, file } = this.prepare(['-ginkgo.dry-run', ...flags]);
    const exit = await this.#context.exec(invocation);
    return { report: takeReport(file), exit };
  }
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
