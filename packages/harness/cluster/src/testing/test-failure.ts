// Adds evidence to the error of a failed vitest test.
import { locateTestResults } from '@corral/check/internal/vitest';
import type { TestContext } from 'vitest';
import type { Cluster } from '../client/cluster.js';
import type { Environment } from '../model/runtime/provider.js';
import { saveTestLogs } from './save-logs.js';

type TestError = { readonly message: string; readonly stack?: string | undefined };

/**
 * Call this before a test, and its result afterwards. If the test has failed, or the fixture is about
 * to fail it with `fixtureError`, that saves the cluster's logs and adds their path to the error.
 */
export function createLogSaver(
  cluster: Cluster,
  task: TestContext['task'],
  environment: Environment,
): (fixtureError?: Error) => Promise<void> {
  // After a retry, the task still has the errors of its earlier attempts.
  const earlierErrorCount = task.result?.errors?.length ?? 0;
  return async (fixtureError) => {
    const error = task.result?.errors?.[earlierErrorCount] ?? fixtureError;
    if (error === undefined) return;
    const { dir } = locateTestResults(task.file.filepath, task);
    appendToError(error, `\n  ${await saveTestLogs(cluster, dir, environment)}`);
  };
}

/** Some reporters print the message, and others the stack. */
export function appendToError(error: TestError, details: string): void {
  const { message, stack } = error;
  Object.assign(error, {
    message: message + details,
    stack: stack?.replace(message, () => message + details),
  });
}
