// Adds evidence to the error of a failed vitest test.
import {
  appendToError,
  locateTestResults,
  openTestResults,
  trackWorkloads,
} from '@corral/check/vitest';
import { errorMessage } from '@corral/kit';
import type { TestContext } from 'vitest';
import type { Cluster } from '../client/cluster.js';
import { saveRaftTrace } from '../client/raft-trace.js';
import type { Environment } from '../model/runtime/provider.js';
import {
  keepCluster,
  removeClustersOfEarlierAttempts,
  shouldKeepOnFailure,
} from './kept-clusters.js';
import { saveTestLogs } from './save-logs.js';
import { testHome } from './test-home.js';

/**
 * Call this before a test, and call the returned function after it. If the test has failed, or the fixture is
 * about to fail it with `fixtureError`, that function saves the workloads' histories, the Raft trace and the logs,
 * and adds their paths to the error. With CORRAL_KEEP_ON_FAILURE, it also keeps the cluster, and then returns
 * true. The caller must neither remove nor reuse a kept cluster.
 */
export function createEvidenceSaver(
  cluster: Cluster,
  task: TestContext['task'],
  environment: Environment,
): (fixtureError?: Error) => Promise<boolean> {
  const workloads = trackWorkloads(task);
  workloads.claim(cluster);
  return async (fixtureError) => {
    const shouldKeep = shouldKeepOnFailure(environment);
    if (shouldKeep) await removeClustersOfEarlierAttempts(testHome, task);
    const [error = fixtureError] = workloads.errors;
    if (error === undefined) return false;
    await workloads.save(fixtureError);
    const { dir } = locateTestResults(task.file.filepath, task);
    const traceText = await saveRaftTrace(cluster, openTestResults(task).dir).catch(
      (cause: unknown) => `not saved: ${errorMessage(cause)}`,
    );
    appendToError(error, `\n  ${await saveTestLogs(cluster, dir, environment)}`);
    if (traceText !== undefined) appendToError(error, `\n  raft trace ${traceText}`);
    // With `test.fails`, an error means that the test passes.
    const commands = shouldKeep && task.fails !== true ? keepCluster(testHome, cluster.name) : '';
    appendToError(error, commands);
    return commands !== '';
  };
}
