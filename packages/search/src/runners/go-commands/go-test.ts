// The runner for `go test` and prebuilt test binaries. Each test is one run of its package's binary.
import { SuiteListingError, findSuite } from '../ginkgo/suite.js';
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
  async list(command, context) {
    if (/(?:^|\s)--?exec=/.test(context.env['GOFLAGS'] ?? '')) {
      throw new TestListingError('GOFLAGS contains -exec, so another program starts the tests');
    }
    const binaries = isGoTest(command)
      ? await buildBinaries(command, context)
      : [await listBinary(command, context)];
    return listAllTests(binaries, context);
  },
};

export async function listAllTests(
  binaries: readonly TestBinary[],
  context: RunnerContext,
): Promise<Test[]> {
  const tests: Test[] = [];
  for (const binary of binaries) {
    tests.push(...(await listTests(binary, binaries.length > 1, context)));
  }
  return tests;
}

/**
 * Lists the tests of one binary. A Go test that runs a Ginkgo suite is replaced with the suite's specs. If the
 * specs cannot be listed, the Go test is kept as a single test, unless the command has no other tests. In that
 * case, the listing error is thrown.
 */
async function listTests(
  binary: TestBinary,
  hasOtherBinaries: boolean,
  context: RunnerContext,
): Promise<Test[]> {
  const { cwd } = context;
  const { run, skip, forwarded } = parseFlags(binary.args);
  const filter = parseFilter({ run, skip });
  const formatId = (name: string): string => (binary.name === '' ? name : `${binary.name}.${name}`);

  const createTest = (name: string, group: string): Test => ({
    id: formatId(name),
    group,
    start: () => ({
      invocation: {
        ...binary.start,
        // These flags come first, because Go stops parsing flags at the first positional argument.
        words: [binary.path, '-test.v', `-test.run=${filter.patternFor(name)}`, ...forwarded],
      },
      read(exit) {
        const output = parseOutput(exit.lines, name);
        const result = toGoResult(name, output, exit, { directory: binary.directory, cwd });
        const subtests = findSubtests(name, output).map((subtest) =>
          createTest(subtest, formatId(name)),
        );
        return subtests.length === 0 ? result : { ...result, subtests };
      },
    }),
  });

  const selected = binary.tests.filter(({ name }) => filter.selects(name));
  const prefix = hasOtherBinaries ? `${binary.name || '.'}: ` : '';
  const suite = await findSuite({ binary, filter, args: forwarded, prefix }, context).catch(
    (error: unknown) => {
      if (error instanceof SuiteListingError && (hasOtherBinaries || selected.length > 1))
        return undefined;
      throw error;
    },
  );
  return selected.flatMap(({ name, file }) =>
    name === suite?.entry
      ? suite.tests
      : [createTest(name, [binary.name, file].filter(Boolean).join('/'))],
  );
}
