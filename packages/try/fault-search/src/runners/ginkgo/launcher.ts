// Builds the command lines that start the Go test that calls RunSpecs.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import type { TestBinary } from '../go/build.js';
import type { Filter } from '../go/filter.js';
import type { SourceRoots } from '../go/source.js';
import type { Exit, Invocation, RunnerContext } from '../runner.js';
import { parseSuiteFlags } from './flags.js';
import type { SuiteFlags } from './flags.js';
import { takeReport } from './report.js';
import type { Report } from './report.js';

export type LauncherOptions = {
  readonly binary: TestBinary;
  readonly filter: Filter;
  /** The user's arguments that are passed on when a single Go test is run. */
  readonly args: readonly string[];
};

export class Launcher {
  readonly entry: string;
  readonly flags: SuiteFlags;
  readonly roots: SourceRoots;
  readonly #options: LauncherOptions;
  readonly #context: RunnerContext;
  readonly #reportsDir: string;
  #runCount = 0;

  constructor(entry: string, options: LauncherOptions, context: RunnerContext) {
    this.entry = entry;
    this.flags = parseSuiteFlags(options.args);
    this.roots = { directory: options.binary.directory, cwd: context.cwd };
    this.#options = options;
    this.#context = context;
    this.#reportsDir = mkdtempSync(join(context.scratch, 'ginkgo-'));
  }

  createInvocation(flags: readonly string[], variables?: Invocation['env']): Invocation {
    const { binary, filter } = this.#options;
    const words = [
      binary.path,
      '-test.v',
      `-test.run=${filter.patternFor(this.entry)}`,
      '-ginkgo.v',
      '-ginkgo.no-color',
      `-ginkgo.seed=${this.flags.seed}`,
      // Disable retries, including FlakeAttempts decorators. A retry would hide the failure that a fault has caused.
      '-ginkgo.flake-attempts=1',
      ...flags,
      ...this.flags.forwarded,
    ];
    // Without this variable, a suite with a focused spec (`FIt`) exits with 197 even if it passes.
    const env = { ...binary.start.env, ...variables, GINKGO_EDITOR_INTEGRATION: 'true' };
    return { ...binary.start, words, env };
  }

  /** Like `createInvocation`, but Ginkgo also writes its report to a new file. */
  prepare(flags: readonly string[]): { invocation: Invocation; file: string } {
    this.#runCount += 1;
    const file = join(this.#reportsDir, `${this.#runCount}.json`);
    return { invocation: this.createInvocation([`-ginkgo.json-report=${file}`, ...flags]), file };
  }

  async dryRun(flags: readonly string[]): Promise<{ report: Report | undefined; exit: Exit }> {
    const { invocation, file } = this.prepare(['-ginkgo.dry-run', ...flags]);
    const exit = await this.#context.exec(invocation);
    return { report: takeReport(file), exit };
  }
}
