// The runner for vitest 2.1 and later. A file that fails to load counts as one test.
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { addFlags, parseProgramCommand, removeFlags } from './command-line.js';
import { installPlugin } from './install-plugin.js';
import {
  createListingError,
  createTests,
  findListedTests,
  runListing,
  sortByFile,
} from './listing.js';

const programPattern = /^vitest$/;
/**
 * Flags that override the user's flags and configuration. `--run` turns off watch mode. Coverage is off, because a
 * single test would fail any coverage threshold.
 */
const forcedFlags = ['--run', '--coverage.enabled=false'];
const overriddenFlags = ['--watch', '-w', '--run', '--ui', '--coverage', '--coverage.enabled'];

export const vitest: Runner = {
  name: 'vitest',
  recognizes(command) {
    const args = parseProgramCommand(command, programPattern)?.args;
    return args !== undefined && !/^(bench|init|list|typecheck)$/.test(args[0] ?? '');
  },
  async list(command, context) {
    const { program = [], args: userArgs = [] } =
      parseProgramCommand(command, programPattern) ?? {};
    installPlugin(context, 'vitest-runner.mjs');
    const reporter = installPlugin(context, 'vitest-reporter.mjs');
    const hasWatchCommand = /^(watch|dev)$/.test(userArgs[0] ?? '');
    const args = addFlags(removeFlags(userArgs.slice(hasWatchCommand ? 1 : 0), overriddenFlags), [
      ...forcedFlags,
      `--reporter=${reporter}`,
    ]);

    const listingArgs = addFlags(args, ['--reporter=default']);
    const { events, exit } = await runListing([...program, ...listingArgs], context);
    const runner = events.find((event) => event.type === 'runner');
    if (runner?.modes?.includes('browser') === true) {
      throw new TestListingError('vitest runs these tests in a browser');
    }
    if (runner?.major === 1) throw new TestListingError('vitest 1 is not supported');
    const tests = sortByFile(findListedTests(events));
    if (tests.length === 0 && exit.code !== 0) throw createListingError('vitest', exit);

    // Pass the reporters from the user's configuration as flags. The plug-in's `--reporter` flag would otherwise
    // replace them.
    const hasReporterFlag = userArgs.some((arg) => /^--reporter(=|$)/.test(arg));
    const reporters = hasReporterFlag ? [] : (runner?.reporters ?? []);
    const runArgs = addFlags(
      removeFlags(args, [], ['--shard']),
      reporters.map((name) => `--reporter=${name}`),
    );
    return createTests(tests, context, { buildCommand: () => [...program, ...runArgs] });
  },
};
