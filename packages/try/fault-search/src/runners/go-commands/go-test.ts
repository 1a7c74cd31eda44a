// The runner for `go test` and prebuilt test binaries. Each test is one run of its package's binary.
import { SuiteListingError, findSuite } from '../ginkgo/suite.js';
import { TestListingError } from '../runner.js';
import type { PreparedRun, Runner, Test, RunnerContext } from '../runner.js';
import { buildBinaries, isGoTest, withoutPluginNotice } from '../go/build.js';
import type { TestBinary } from '../go/build.js';
import { parseFilter } from '../go/filter.js';
import { parseFlags } from '../go/flags.js';
import { parseOutput } from '../go/output.js';
import { openChannel } from '../go/plugin.js';
import type { Channel } from '../go/plugin.js';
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
  if (
    context.isOperatorSuite !== true &&
    binaries.some(({ hasPlugin }) => hasPlugin === undefined)
  ) {
    context.warn?.(
      `${withoutPluginNotice}, because they are already compiled. Run \`go test\` instead.`,
    );
  }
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

  const roots = { directory: binary.directory, cwd };
  const connect = (name?: string): Channel | undefined =>
    binary.hasPlugin === true ? openChannel(context.scratch, roots, name) : undefined;

  const createTest = (name: string, group: string): Test => ({
    id: formatId(name),
    group,
    start() {
      const channel = connect(name);
      // These flags come first, because Go stops parsing flags at the first positional argument.
      const words = [binary.path, '-test.v', `-test.run=${filter.patternFor(name)}`, ...forwarded];
      return withChannel(channel, {
        invocation: { ...binary.start, words },
        read(exit) {
          const events = channel?.events() ?? [];
          const output = parseOutput(exit.lines, name);
          const failures = events.filter(({ type }) => type === 'failure');
          const cleanup = events.find(({ type }) => type === 'cleanup');
          const subtests = findSubtests(name, output).map((subtest) =>
            createTest(subtest, formatId(name)),
          );
          return {
            ...toGoResult(name, output, exit, roots, failures),
            ...(cleanup && { phases: [{ phase: 'clean-up', at: cleanup.at }] }),
            ...(subtests.length > 0 && { subtests }),
          };
        },
      });
    },
  });
  // Wrap each spec only once. The specs of one container must keep sharing the same `parent` object, because the
  // search compares parents by identity.
  const connectedSpecs = new Map<Test, Test>();
  const connectSpec = (spec: Test): Test => {
    const connected = connectedSpecs.get(spec) ?? {
      ...spec,
      parent: spec.parent && connectSpec(spec.parent),
      start: () => withChannel(connect(), spec.start()),
    };
    connectedSpecs.set(spec, connected);
    return connected;
  };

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
      ? context.isOperatorSuite === true
        ? suite.tests
        : suite.tests.map(connectSpec)
      : [createTest(name, [binary.name, file].filter(Boolean).join('/'))],
  );
}

function withChannel(channel: Channel | undefined, run: PreparedRun): PreparedRun {
  if (channel !== undefined) {
    const invocation = { ...run.invocation, env: { ...run.invocation.env, ...channel.env } };
    return { ...run, invocation, findCaller: channel.findCaller };
  }
  return {
    ...run,
    read(exit) {
      // Without Corral's Go plug-in, it is unknown what the test did with an error, so assume that it may have
      // ignored one.
      const { failure, ...result } = run.read(exit);
      return { ...result, ...(failure && { failure: { ...failure, mayIgnoreErrors: true } }) };
    },
  };
}
