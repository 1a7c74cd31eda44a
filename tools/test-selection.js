// Selects the test files that a change affects. e2e, examples and bench depend on nearly every
// package, so nearly every change affects them. To save time, their slowest test files are assigned
// to the packages that they cover, and run when those are affected.

/**
 * Maps a test file to the packages that it covers. A file that is not listed runs whenever its own
 * project is affected.
 *
 * @type {Readonly<Record<string, readonly string[]>>}
 */
export const packagesByTestFile = {
  'bench/test/probes.slow.test.ts': ['kv-raft'],
  'bench/test/large-requests.slow.test.ts': ['kv-raft'],
  'e2e/tests/serial/docker-restart.test.ts': ['cluster'],
  'e2e/tests/etcd/conformance.test.ts': ['cluster'],
  'e2e/tests/kubernetes/controllers.test.ts': ['kubernetes', 'search'],
  'e2e/tests/etcd/dev.test.ts': ['cluster'],
  'e2e/tests/kubernetes/ginkgo.test.ts': ['kubernetes', 'search'],
  'e2e/tests/kubernetes/api-server-reuse.test.ts': ['kubernetes'],
  'e2e/tests/kubernetes/clients.test.ts': ['kubernetes'],
  'e2e/tests/kubernetes/go-operator.test.ts': ['kubernetes', 'search', 'witness'],
  'e2e/tests/kubernetes/leader-failure.test.ts': ['kubernetes'],
  'e2e/tests/etcd/membership.test.ts': ['cluster'],
  'e2e/tests/etcd/quorum.test.ts': ['cluster'],
  'e2e/tests/macos/containers.test.ts': ['cluster'],
  'e2e/tests/macos/images.test.ts': ['images'],
  'e2e/tests/macos/readme.test.ts': ['images'],
  'e2e/tests/try/rules.test.ts': ['search', 'witness'],
  'e2e/tests/try/runs.test.ts': ['search', 'witness'],
  'e2e/tests/scenarios/imported-data.test.ts': ['cluster'],
  'e2e/tests/scenarios/cli-image.test.ts': ['images'],
  'e2e/tests/scenarios/client-faults.test.ts': ['cluster'],
  'e2e/tests/scenarios/machine-faults.test.ts': ['cluster', 'kv-raft'],
  'e2e/tests/scenarios/cloud-configs.test.ts': ['cluster'],
  'e2e/tests/scenarios/dashboard.test.ts': ['dashboard'],
  'e2e/tests/scenarios/flannel.test.ts': ['flannel', 'images'],
  'e2e/tests/scenarios/fleet.test.ts': ['fleet', 'images'],
  'e2e/tests/faults/disk-errors.test.ts': ['cluster'],
  'e2e/tests/faults/quorum-loss.test.ts': ['cluster'],
  'e2e/tests/scenarios/docker-setups.test.ts': ['cluster'],
  'e2e/tests/scenarios/production.test.ts': ['flannel', 'fleet', 'images'],
  'e2e/tests/scenarios/reconfigured-nodes.test.ts': ['cluster'],
  'e2e/tests/scenarios/reset.test.ts': ['cluster'],
  'e2e/tests/scenarios/runbooks.test.ts': ['cluster'],
  'e2e/tests/scenarios/runtimes.test.ts': ['cluster'],
  'e2e/tests/packaging/archive.test.ts': ['images'],
  'e2e/tests/packaging/single-container.test.ts': ['dashboard'],
  'examples/fleet/fleet.test.ts': ['cluster'],
  'examples/patroni/patroni.test.ts': ['kv-raft'],
  'examples/production/production.test.ts': ['fleet'],
};

/**
 * Returns whether a test file must run for a change. A file in `packagesByTestFile` runs if one of
 * its packages is affected, if the file itself changed, or if a support file that it may load
 * changed.
 *
 * @param {string} test
 * @param {{ readonly affected: readonly string[], readonly changed: readonly string[] }} change
 *   the directories of the affected projects, and the changed files
 */
export function isSelected(test, { affected, changed }) {
  // This test runs the README's commands and all quick tests, so any change can break it.
  if (test === 'e2e/tests/serial/newcomer.test.ts') return true;
  // This test runs the commands of a page that belongs to no project.
  if (test === 'e2e/tests/scenarios/runbooks.test.ts' && changed.includes('docs/runbooks.md'))
    return true;
  if (!affected.some((directory) => test.startsWith(`${directory}/`))) return false;
  const coveredPackages = packagesByTestFile[test];
  if (coveredPackages === undefined) return true;
  const isSupportFile = (/** @type {string} */ file) =>
    /^(bench|e2e|examples)\//.test(file) && !/\.(test\.ts|md)$/.test(file);
  return (
    coveredPackages.some((name) => affected.includes(`packages/${name}`)) ||
    changed.some((file) => file === test || isSupportFile(file))
  );
}
