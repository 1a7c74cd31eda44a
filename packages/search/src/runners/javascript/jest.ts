// jest with its default test runner, jest-circus. A file that fails to load is one unit.
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { readOutput, readProjectFile, rethrowIfTooLarge } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Runner, RunnerContext } from '../runner.js';
import { parseProgram, withFlags, withoutFlags } from './command-line.js';
import { writePlugin } from './events.js';
import { jestFilter, jestPlugin } from './jest-plugin.js';
import { byFile, listedIn, listingFailed, runListing, testsOf } from './listing.js';

const program = /^jest$/;
/** Set here, whatever the user's flags and configuration say. jest takes a flag only once. */
const switches = [
  '--watch',
  '--watchAll',
  '--watch-all',
  '--coverage',
  '--collectCoverage',
  '--forceExit',
];
// The hook that closes a connection may not run, and one test misses any coverage threshold.
const fixed = ['--watch=false', '--watchAll=false', '--coverage=false', '--forceExit'];

export const jest: Runner = {
  name: 'jest',
  recognizes: (command) => parseProgram(command, program) !== undefined,
  async list(command, bench) {
    const { start = [], args: given = [] } = parseProgram(command, program) ?? {};
    const own = withFlags(withoutFlags(given, switches), fixed);
    const { major, circus } = await configurationOf(
      [...start, ...withFlags(own, ['--showConfig'])],
      bench,
    );
    const plugin = writePlugin(bench, 'jest', jestPlugin(circus));
    const args = withFlags(withoutFlags(own, [], ['--testRunner']), [`--testRunner=${plugin}`]);

    // A broken file must not end the listing.
    const ofListing = withFlags(withoutFlags(args, ['--bail', '-b']), ['--bail=0']);
    const { events, exit } = await runListing([...start, ...ofListing], bench);
    if (events.length === 0 && exit.code !== 0) throw listingFailed('jest', exit);

    const listed = byFile(listedIn(events));
    const files = major < 29 ? [...new Set(listed.map(({ file }) => file))] : [];
    if (files.some((file) => /\b(it|test)\.concurrent\b/.test(readProjectFile(file).toString()))) {
      throw new TestListingError(
        `jest ${major} starts concurrent tests even if they are not selected`,
      );
    }

    const filter = writePlugin(bench, 'jest-filter', jestFilter(major));
    const ofRun = withFlags(withoutFlags(args, [], ['--shard', '--filter']), [
      `--filter=${filter}`,
    ]);
    return testsOf(listed, bench, { words: () => [...start, ...ofRun] });
  },
};

type ShownConfig = { version: string; configs: { testRunner: string }[] };

async function configurationOf(
  words: readonly string[],
  bench: RunnerContext,
): Promise<{ major: number; circus: string }> {
  const stdoutFile = join(bench.scratch, `jest-config-${randomUUID()}.json`);
  const exit = await bench.exec({ words, stdoutFile });
  let shown;
  try {
    // A configuration file may have printed something before it.
    const text = readOutput(stdoutFile);
    shown = JSON.parse(text.slice(text.search(/^\{\n\s+"configs"/m))) as ShownConfig;
  } catch (error) {
    rethrowIfTooLarge(error);
    throw listingFailed('jest', exit);
  }
  const other = shown.configs.find(({ testRunner }) => !testRunner.includes('jest-circus'));
  const circus = shown.configs[0]?.testRunner;
  if (other !== undefined || circus === undefined) {
    throw new TestListingError(
      `jest's testRunner is ${other?.testRunner}, and only jest-circus is supported`,
    );
  }
  return { major: Number.parseInt(shown.version, 10), circus };
}
