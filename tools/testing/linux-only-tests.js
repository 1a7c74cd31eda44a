// Lists the test files that run only on Linux. vitest.config.ts leaves them out on other systems,
// and the summary of the run prints the reasons.

/** @type {readonly { readonly reason: string, readonly globs: readonly string[] }[]} */
const linuxOnlyTests = [
  {
    reason: 'process nodes and the programs inside a node need Linux',
    globs: [
      'packages/coreos/**',
      'packages/harness/cluster/test/nodes/process/**',
      'packages/harness/cluster/test/client/preflight.test.ts',
      'e2e/tests/{etcd,faults,long}/**',
      'e2e/tests/scenarios/{outages,released-data}.test.ts',
    ],
  },
  {
    reason: 'only Linux builds archives, and images without a base image',
    globs: ['packages/harness/images/test/needs-registry.test.ts', 'e2e/tests/packaging/**'],
  },
  {
    reason: "most slow tests use process nodes or Linux's tools",
    globs: [
      '{packages/!(kit),bench,tools}/**/*.slow.test.ts',
      'examples/**',
      'e2e/tests/{kubernetes,newcomer,serial}/**',
    ],
  },
];

const excluded = process.platform === 'linux' ? [] : linuxOnlyTests;

export const excludedTestGlobs = excluded.flatMap(({ globs }) => globs);

export const exclusionNotes = excluded.map(
  ({ reason, globs }) => `not tested here, because ${reason}: ${globs.join(', ')}`,
);
