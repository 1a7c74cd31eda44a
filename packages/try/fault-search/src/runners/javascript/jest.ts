// The runner for jest with its default test runner, jest-circus. A file that fails to load counts as one test.
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { readOutput, readProjectFile, rethrowIfTooLarge } from '../files.js';
import { installPlugin } from '../install-plugin.js';
import { TestListingError } from '../runner.js';
import type { Runner, RunnerContext } from '../runner.js';
import { addFlags, parseProgramCommand, removeFlags, removeListFlag } from './command-line.js';
import { createListingError, createTests, runListing, sortByFile } from './listing.js';

/** The output of `jest --showConfig`. */
type JestConfig = { version: string; configs: { testRunner: string }[] };

const programPattern = /^jest$/;
/**
 * Flags that override the user's flags and configuration.
 * - Watch mode is off, because it never exits.
 * - Coverage is off, because a single test would fail any coverage threshold.
 * - `--forceExit` is on, because the hook that closes a connection may not run when only one test is selected.
 * - With `--ci`, jest writes no snapshots. Other reporters and results processors would overwrite the user's reports.
 */
const forcedFlags = [
  '--reporters=default',
  '--testResultsProcessor=',
  '--watch=false',
  '--watchAll=false',
  '--coverage=false',
  '--forceExit',
  '--ci',
];
/** The flags to remove from the user's command. They conflict with `forcedFlags`, as jest accepts each flag once. */
const overriddenFlags = [
  '--watch',
  '--watchAll',
  '--watch-all',
  '--coverage',
  '--collectCoverage',
  '--forceExit',
  '--ci',
  '--no-ci',
  '-u',
  '--updateSnapshot',
  '--update-snapshot',
  '--json',
];
const overriddenValueFlags = ['--outputFile', '--output-file', '--testResultsProcessor'];

export const jest: Runner = {
  name: 'jest',
  recognizes: (command) => parseProgramCommand(command, programPattern) !== undefined,
  async list(command, context) {
    const { program = [], args: userArgs = [] } =
      parseProgramCommand(command, programPattern) ?? {};
    const keptArgs = removeFlags(
      removeListFlag(userArgs, '--reporters'),
      overriddenFlags,
      overriddenValueFlags,
    );
    const baseArgs = addFlags(keptArgs, forcedFlags);
    const { major, circusPath } = await queryConfig(
      [...program, ...addFlags(baseArgs, ['--showConfig'])],
      context,
    );
    const pluginOptions = { circusPath, jestMajor: major };
    const args = addFlags(removeFlags(baseArgs, [], ['--testRunner']), [
      `--testRunner=${installPlugin(context, 'jest.cjs')}`,
    ]);

    // Turn off `--bail`, so that a broken file does not end the listing.
    const listingArgs = addFlags(removeFlags(args, ['--bail', '-b']), ['--bail=0']);
    const { events, tests, exit } = await runListing(
      [...program, ...listingArgs],
      context,
      pluginOptions,
    );
    if (events.length === 0 && exit.code !== 0) throw createListingError('jest', exit);

    if (major < 29 && [...new Set(tests.map(({ file }) => file))].some(hasConcurrentTests)) {
      throw new TestListingError(
        `jest ${major} starts concurrent tests even if they are not selected`,
      );
    }

    const runArgs = addFlags(removeFlags(args, [], ['--shard', '--filter']), [
      `--filter=${installPlugin(context, 'jest-filter.cjs')}`,
    ]);
    return createTests(sortByFile(tests), context, {
      buildCommand: () => [...program, ...runArgs],
      pluginOptions,
    });
  },
};

async function queryConfig(
  command: readonly string[],
  context: RunnerContext,
): Promise<{ major: number; circusPath: string }> {
  const stdoutFile = join(context.scratch, `jest-config-${randomUUID()}.json`);
  const exit = await context.exec({ words: command, stdoutFile });
  let config;
  try {
    // Skip any text before the JSON, because a configuration file may print its own output.
    const text = readOutput(stdoutFile);
    config = JSON.parse(text.slice(text.search(/^\{\n\s+"configs"/m))) as JestConfig;
  } catch (error) {
    rethrowIfTooLarge(error);
    throw createListingError('jest', exit);
  }
  const unsupported = config.configs.find(({ testRunner }) => !testRunner.includes('jest-circus'));
  const circusPath = config.configs[0]?.testRunner;
  if (unsupported !== undefined || circusPath === undefined) {
    throw new TestListingError(
      `jest's testRunner is ${unsupported?.testRunner}, and only jest-circus is supported`,
    );
  }
  return { major: Number.parseInt(config.version, 10), circusPath };
}

function hasConcurrentTests(file: string): boolean {
  return /\b(it|test)\.concurrent\b/.test(readProjectFile(file).toString());
}
