// Lists the test files that run only on Linux. vitest.config.ts leaves them out on other systems,
// and the summary of the run prints the reasons.

/** @type {readonly { readonly reason: string, readonly globs: readonly string[] }[]} */
const linuxOnlyTests = [
  {
    reason: 'process nodes and the programs inside a node need Linux',
    globs: [
      'packages/coreos/**',
      'packages/cli/test/cluster/cluster-file.test.ts',
      'packages/harness/cluster/test/nodes/process/**',
      'packages/harness/cluster/test/client/preflight.test.ts',
      'e2e/tests/faults/**',
      'e2e/tests/harness/dev.gate.test.ts',
      'e2e/tests/store/!(imported-data|runbooks|runbooks.nightly).test.ts',
    ],
  },
  {
    reason: 'only Linux builds archives, and images without a base image',
    globs: [
      'packages/harness/images/test/{needs-registry,node-download}.test.ts',
      'e2e/tests/install/{archive,corral,dev-container,etcd2,npm-package,old-node,single-container}.*.test.ts',
    ],
  },
  {
    reason: "most tests that start programs use process nodes or Linux's tools",
    globs: [
      '{packages/!(kit),bench,tools}/**/*.{slow,nightly}.test.ts',
      '{packages/!(kit),bench,tools}/**/!(*.unit).gate.test.ts',
      'examples/!(app)/**',
      'e2e/tests/try/kubernetes/**',
      'e2e/tests/{install/newcomer.nightly,harness/docker-restart}.test.ts',
    ],
  },
];

const excluded = process.platform === 'linux' ? [] : linuxOnlyTests;

export const excludedTestGlobs = excluded.flatMap(({ globs }) => globs);

export const exclusionNotes = excluded.map(
  ({ reason, globs }) => `not tested here, because ${reason}: ${globs.join(', ')}`,
);
