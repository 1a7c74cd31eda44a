// The runner for vitest 2.1 and later. A file that fails to load counts as one test.
import { installPlugin } from '../install-plugin.js';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { addFlags, parseProgramCommand, removeFlags } from './command-line.js';
import { createListingError, createTests, runListing, sortByFile } from './listing.js';

const programPattern = /^vitest$/;
/**
 * Flags that override the user's flags and configuration. `--run` turns off watch mode. Coverage is off, because
 * a single test would fail any coverage threshold. vitest's cache of results is off, because the search would
 * otherwise change the order of the tests in the user's next run.
 */
const forcedFlags = ['--run', '--coverage.enabled=false', '--no-cache'];
const overriddenFlags = [
  '--watch',
  '-w',
  '--run',
  '--ui',
  '--coverage',
  '--coverage.enabled',
  '--cache',
  '--no-cache',
];
/** The reporters that write no files. */
const terminalReporter = /^(default|basic|verbose|dot|tree|tap|tap-flat|minimal|agent)$/;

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
    const keptArgs = removeFlags(userArgs.slice(hasWatchCommand ? 1 : 0), overriddenFlags, [
      '--reporter',
    ]);
    const args = addFlags(keptArgs, [...forcedFlags, `--reporter=${reporter}`]);

    const listingArgs = addFlags(args, ['--reporter=default']);
    const { events, tests, exit } = await runListing([...program, ...listingArgs], context);
    const runner = events.find((event) => event.type === 'runner');
    if (runner?.modes?.includes('browser') === true) {
      throw new TestListingError('vitest runs these tests in a browser');
    }
    if (runner?.major === 1) throw new TestListingError('vitest 1 is not supported');
    if (tests.length === 0 && exit.code !== 0) throw createListingError('vitest', exit);

    // Pass the user's reporters as flags. The plug-in's `--reporter` flag would otherwise replace those of the
    // configuration.
    const flagReporters = userArgs
      .flatMap((arg) => arg.split('='))
      .filter((_, i, words) => words[i - 1] === '--reporter');
    const userReporters = flagReporters.length > 0 ? flagReporters : (runner?.reporters ?? []);
    const reporters = userReporters.filter((name) => terminalReporter.test(name));
    const runArgs = addFlags(
      removeFlags(args, [], ['--shard']),
      (reporters.length > 0 ? reporters : ['default']).map((name) => `--reporter=${name}`),
    );
    return createTests(sortByFile(tests), context, {
      buildCommand: () => [...program, ...runArgs],
    });
  },
};
