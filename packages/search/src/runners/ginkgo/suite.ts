// The Ginkgo 2 suite of a test binary as tests: one for each spec, with its outermost Ordered container as parent.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { TestBinary } from '../go/build.js';
import type { Filter } from '../go/filter.js';
import { TestListingError } from '../runner.js';
import type { Exit, Invocation, Test, RunnerContext } from '../runner.js';
import { formatFailedStep } from '../toolchain.js';
import { candidatesOf, hasRaceDetector } from './entry.js';
import { parseSuiteFlags } from './flags.js';
import type { SuiteFlags } from './flags.js';
import { ProgressInspector } from './inspector.js';
import { unitsOf } from './ordered.js';
import type { Unit } from './ordered.js';
import { takeReport } from './report.js';
import type { Report } from './report.js';
import { resultOf } from './result.js';
import { flagsToSelect, specsOf, textOf } from './specs.js';

export type SuiteOptions = {
  readonly binary: TestBinary;
  readonly filter: Filter;
  /** The user's arguments that a run of one Go test keeps. */
  readonly args: readonly string[];
  /** Goes before every id and group. */
  readonly prefix: string;
};

export type Suite = {
  /** The Go test that calls RunSpecs. */
  readonly entry: string;
  readonly tests: readonly Test[];
};

/** The suite cannot be listed, but the Go test that runs it can still be run as a whole. */
export class CannotListSuite extends TestListingError {}

/** A focus that no spec has. */
const nothing = '^$';

/** Undefined if none of the selected Go tests runs a suite. */
export async function findSuite(
  options: SuiteOptions,
  bench: RunnerContext,
): Promise<Suite | undefined> {
  const { names, isFromSource } = await candidatesOf(options.binary);
  for (const entry of names.filter((name) => options.filter.selects(name))) {
    const launcher = new Launcher(entry, options, bench);
    const { report, exit } = await launcher.dryRun(launcher.flags.focus);
    if (report !== undefined) return { entry, tests: await testsOf(report, launcher, options) };
    const hasBegun = exit.lines.some((line) => /Running Suite: |Ginkgo detected /.test(line));
    if (hasBegun || (isFromSource && exit.code !== 0)) throw refusal(entry, exit);
  }
  return undefined;
}

async function testsOf(report: Report, launcher: Launcher, options: SuiteOptions): Promise<Test[]> {
  const { entry, source } = launcher;
  const all = specsOf(report);
  // A dry run reports the specs that would run as passed.
  if (!all.some(({ state }) => state === 'passed')) return [];
  const units = await unitsOf(all, async (seed) => {
    const shuffle = [`-ginkgo.seed=${seed}`, '-ginkgo.randomize-all', `-ginkgo.focus=${nothing}`];
    const { report: shuffled, exit } = await launcher.dryRun(shuffle);
    if (shuffled?.SuiteConfig.FocusStrings?.join('|') !== nothing) throw refusal(entry, exit);
    return specsOf(shuffled);
  });

  // Ginkgo's progress reports race with its own bookkeeping, for which the detector would fail the test.
  const isInspectable = !(await hasRaceDetector(options.binary.path));
  const ids = new Set<string>();
  const testOf = ({ path, specs: listed }: Unit): Test | undefined => {
    // Numbered before the filters apply, so that they do not change an id.
    const id = unused(oneLine(textOf(path)) || entry, ids);
    const specs = listed.filter(({ state }) => state === 'passed');
    if (specs.length === 0) return undefined;
    return {
      id: `${options.prefix}${id}`,
      // Many suites have a single top-level container.
      group: `${options.prefix}${oneLine(textOf(path.slice(0, -1))) || id}`,
      start() {
        const { invocation, file } = launcher.prepare(
          flagsToSelect(specs, all, report.SuiteDescription),
        );
        return {
          invocation,
          ...(isInspectable ? { inspector: new ProgressInspector(specs) } : {}),
          read: (exit) => resultOf(takeReport(file), exit, { entry, specs, source }),
        };
      },
    };
  };
  return units.sort(bySource).flatMap((unit) => {
    const parent = testOf(unit);
    const parts = partsOf(unit);
    if (parts.length === 1) return parent ?? [];
    // Many containers are Ordered only for a BeforeAll, and their specs pass alone.
    return parts.flatMap((part) => testOf(part) ?? []).map((test) => ({ ...test, parent }));
  });
}

function partsOf({ specs }: Unit): Unit[] {
  const byKey = new Map(specs.map(({ key, path }) => [key, path]));
  return [...byKey].map(([key, path]) => ({ path, specs: specs.filter((one) => one.key === key) }));
}

/** Starts the Go test that calls RunSpecs, each time with a new report file. */
class Launcher {
  readonly entry: string;
  readonly flags: SuiteFlags;
  readonly source: { readonly directory: string; readonly cwd: string };
  readonly #options: SuiteOptions;
  readonly #bench: RunnerContext;
  readonly #reports: string;
  #runs = 0;

  constructor(entry: string, options: SuiteOptions, bench: RunnerContext) {
    this.entry = entry;
    this.flags = parseSuiteFlags(options.args);
    this.source = { directory: options.binary.directory, cwd: bench.cwd };
    this.#options = options;
    this.#bench = bench;
    this.#reports = mkdtempSync(join(bench.scratch, 'ginkgo-'));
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
      // Also overrides FlakeAttempts decorators: a retry would hide the failure that a fault has caused.
      '-ginkgo.flake-attempts=1',
      `-ginkgo.json-report=${file}`,
      ...flags,
      ...this.flags.kept,
    ];
    // Without it, a suite with an FIt exits with 197 although it has passed.
    const env = { ...binary.start.env, GINKGO_EDITOR_INTEGRATION: 'true' };
    return { invocation: { ...binary.start, words, env }, file };
  }

  async dryRun(flags: readonly string[]): Promise<{ report: Report | undefined; exit: Exit }> {
    const { invocation, file } = this.prepare(['-ginkgo.dry-run', ...flags]);
    const exit = await this.#bench.exec(invocation);
    return { report: takeReport(file), exit };
  }
}

function refusal(entry: string, exit: Exit): TestListingError {
  if (exit.code !== 0) {
    const message = formatFailedStep(`Ginkgo's dry run of ${entry}`, exit);
    // A mistake on the command line fails every suite, however it is run.
    const isUsage = exit.lines.some((line) => line.includes('Syntax Error Parsing Label Filter'));
    return isUsage ? new TestListingError(message) : new CannotListSuite(message);
  }
  return new CannotListSuite(
    `${entry} calls RunSpecs with a configuration that overrides -ginkgo.focus or -ginkgo.json-report`,
  );
}

/** Ginkgo shuffles the top-level containers, and keeps the order within each. */
function bySource({ path: [a] }: Unit, { path: [b] }: Unit): number {
  if (a === undefined || b === undefined) return 0;
  if (a.file !== b.file) return a.file < b.file ? -1 : 1;
  return a.line - b.line || Number(a.text > b.text) - Number(a.text < b.text);
}

const oneLine = (text: string): string => text.replace(/[\s\p{Cc}]+/gu, ' ').trim();

function unused(text: string, taken: Set<string>): string {
  let id = text;
  for (let number = 2; taken.has(id); number += 1) id = `${text} #${number}`;
  taken.add(id);
  return id;
}
