// vitest, from version 2 on. A file that fails to load is one unit.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { parseProgram, withFlags, withoutFlags } from './command-line.js';
import { writePlugin } from './events.js';
import { byFile, listedIn, listingFailed, runListing, testsOf } from './listing.js';
import { vitestPlugin, vitestReporter, vitestRunner } from './vitest-plugin.js';

const program = /^vitest$/;
/** Replaced, whatever the user's flags and configuration say: one test misses any coverage threshold. */
const switches = ['--watch', '-w', '--run', '--ui', '--coverage', '--coverage.enabled'];
const fixed = ['--run', '--coverage.enabled=false'];

export const vitest: Runner = {
  name: 'vitest',
  recognizes(command) {
    const args = parseProgram(command, program)?.args;
    return args !== undefined && !/^(bench|init|list|typecheck)$/.test(args[0] ?? '');
  },
  async list(command, bench) {
    const { start = [], args: given = [] } = parseProgram(command, program) ?? {};
    const plugin = writePlugin(bench, 'vitest', vitestPlugin);
    const reporter = join(bench.scratch, 'corral-vitest-reporter.mjs');
    const runner = join(bench.scratch, 'corral-vitest-runner.mjs');
    writeFileSync(runner, vitestRunner(plugin));
    writeFileSync(reporter, vitestReporter(plugin, runner));
    const args = withFlags(
      withoutFlags(/^(watch|dev)$/.test(given[0] ?? '') ? given.slice(1) : given, switches),
      [...fixed, `--reporter=${reporter}`],
    );

    const { events, exit } = await runListing(
      [...start, ...withFlags(args, ['--reporter=default'])],
      bench,
    );
    const {
      major = 0,
      modes = [],
      reporters = [],
    } = events.find((event) => event.type === 'runner') ?? {};
    if (modes.includes('browser'))
      throw new TestListingError('vitest runs these tests in a browser');
    if (major === 1) throw new TestListingError('vitest 1 is not supported');
    const listed = byFile(listedIn(events));
    if (listed.length === 0 && exit.code !== 0) throw listingFailed('vitest', exit);

    // A reporter on the command line replaces those of the configuration.
    const hasReporter = given.some((word) => /^--reporter(=|$)/.test(word));
    const flags = hasReporter ? [] : reporters.map((name) => `--reporter=${name}`);
    const ofRun = withFlags(withoutFlags(args, [], ['--shard']), flags);
    return testsOf(listed, bench, { words: () => [...start, ...ofRun] });
  },
};
