// Adds evidence to the error of a failed vitest test.
import { appendToError, locateTestResults, trackWorkloads } from '@corral/check/internal/vitest';
import type { TestContext } from 'vitest';
import type { Cluster } from '../client/cluster.js';
import type { Environment } from '../model/runtime/provider.js';
import { saveTestLogs } from './save-logs.js';

/**
 * Call this before a test, and call the returned function after it. If the test has failed, or the fixture is
 * about to fail it with `fixtureError`, that function saves the workloads' histories and the cluster's logs,
 * and adds their paths to the error.
 */
export function createEvidenceSaver(
  cluster: Cluster,
  task: TestContext['task'],
  environment: Environment,
): (fixtureError?: Error) => Promise<void> {
  const workloads = trackWorkloads(task);
  workloads.claim(cluster);
  return async (fixtureError) => {
    const [error = fixtureError] = workloads.errors;
    if (error === undefined) return;
    await workloads.save(fixtureError);
    const { dir } = locateTestResults(task.file.filepath, task);
    appendToError(error, `\n  ${await saveTestLogs(cluster, dir, environment)}`);
  };
}
