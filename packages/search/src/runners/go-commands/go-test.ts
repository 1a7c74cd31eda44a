// `go test` and its prebuilt binaries: each test is one run of its package's binary.
import { CannotListSuite, findSuite } from '../ginkgo/suite.js';
import { TestListingError } from '../runner.js';
import type { Runner, Test, RunnerContext } from '../runner.js';
import { buildBinaries, isGoTest } from '../go/build.js';
import type { TestBinary } from '../go/build.js';
import { parseFilter } from '../go/filter.js';
import { parseFlags } from '../go/flags.js';
import { parseOutput } from '../go/output.js';
import { isTestBinary, listBinary } from '../go/prebuilt.js';
import { toGoResult, findSubtests } from '../go/result.js';

export const goRunner: Runner = {
  name: 'go test',
  recognizes: (command, { cwd }) => isGoTest(command) || isTestBinary(command, cwd),
  async list(command, bench) {
    if (/(?:^|\s)--?exec=/.test(bench.env['GOFLAGS'] ?? '')) {
      throw new TestListingError('GOFLAGS contains -exec, so another program starts the tests');
    }
    const binaries = isGoTest(command)
      ? await buildBinaries(command, bench)
      : [await listBinary(command, bench)];
    return testsOfAll(binaries, bench);
  },
};

export async function testsOfAll(
  binaries: readonly TestBinary[],
  bench: RunnerContext,
): Promise<Test[]> {
  const tests: Test[] = [];
  for (const binary of binaries) {
    tests.push(...(await testsOf(binary, binaries.length > 1, bench)));
  }
  return tests;
}

/**
 * The specs of a Ginkgo suite take the place of the test that runs them. If they cannot be listed, that test stays, unless
 * it is all that the command runs.
 */
async function testsOf(
  binary: TestBinary,
  isOneOfMany: boolean,
  bench: RunnerContext,
): Promise<Test[]> {
  const { cwd } = bench;
  const { run, skip, kept } = parseFlags(binary.args);
  const filter = parseFilter({ run, skip });
  const idOf = (name: string): string => (binary.name === '' ? name : `${binary.name}.${name}`);

  const testNamed = (name: string, group: string): Test => ({
    id: idOf(name),
    group,
    start: () => ({
      invocation: {
        ...binary.start,
        // Ours come first: the first argument that is no flag ends the flags.
        words: [binary.path, '-test.v', `-test.run=${filter.patternFor(name)}`, ...kept],
      },
      read(exit) {
        const output = parseOutput(exit.lines, name);
        const result = toGoResult(name, output, exit, { directory: binary.directory, cwd });
        const subtests = findSubtests(name, output).map((subtest) =>
          testNamed(subtest, idOf(name)),
        );
        return subtests.length === 0 ? result : { ...result, subtests };
      },
    }),
  });

  const selected = binary.tests.filter(({ name }) => filter.selects(name));
  const prefix = isOneOfMany ? `${binary.name || '.'}: ` : '';
  const suite = await findSuite({ binary, filter, args: kept, prefix }, bench).catch(
    (error: unknown) => {
      if (error instanceof CannotListSuite && (isOneOfMany || selected.length > 1))
        return undefined;
      throw error;
    },
  );
  return selected.flatMap(({ name, file }) =>
    name === suite?.entry
      ? suite.tests
      : [testNamed(name, [binary.name, file].filter(Boolean).join('/'))],
  );
}
