// Keeps the cluster of a failed test if CORRAL_KEEP_ON_FAILURE is 1, so that the user can inspect it.
import { join } from 'node:path';
import { shellQuote } from '@corral/kit';
import type { TestContext } from 'vitest';
import { Cluster } from '../client/cluster.js';
import { findInstallation } from '../model/installation/installation.js';
import type { Environment } from '../model/runtime/provider.js';
import { ClusterState } from '../model/state/cluster-state.js';
import { readChoice } from './read-choice.js';

/** Matches the result of `keepCluster`, and captures the cluster's name. */
const noticePattern = /\n {2}kept the cluster (test-[\da-f]+):(?:\n {4}\w+ +CORRAL_HOME=.*)+/;

/** Throws ClusterError E_CONFIG if the variable's value is invalid. */
export function shouldKeepOnFailure(environment: Environment): boolean {
  return readChoice(environment, 'CORRAL_KEEP_ON_FAILURE', ['0', '1']) === '1';
}

/**
 * Lets a cluster outlive this process. Returns the commands that inspect and remove it, as lines for the
 * test's error, or an empty string if the cluster does not exist.
 */
export function keepCluster(home: string, name: string): string {
  const state = new ClusterState(home, name);
  if (!state.exists) return '';
  state.keepAfterTest();
  // Use the full path, because `corral` may not be on the PATH, and `npx corral` works only in the project.
  const corral = `CORRAL_HOME=${shellQuote(home)} ${shellQuote(join(findInstallation().commands ?? '', 'corral'))}`;
  const [firstNode] = state.isVerified ? state.readPlan().nodes : [];
  return [
    `\n  kept the cluster ${name}:`,
    `status  ${corral} status ${name}`,
    `logs    ${corral} logs -n ${name}`,
    ...(firstNode === undefined ? [] : [`shell   ${corral} shell ${firstNode.name} -n ${name}`]),
    `remove  ${corral} down ${name}`,
  ].join('\n    ');
}

/**
 * Removes the clusters that earlier attempts of a retried test have kept, and their commands from those
 * attempts' errors. Only the last attempt decides whether the test fails.
 */
export async function removeClustersOfEarlierAttempts(
  home: string,
  { result }: TestContext['task'],
): Promise<void> {
  if ((result?.retryCount ?? 0) === 0) return;
  for (const error of result?.errors ?? []) {
    const [notice, name] = noticePattern.exec(error.message) ?? [];
    if (notice === undefined || name === undefined) continue;
    await new Cluster(home, name).down();
    Object.assign(error, {
      message: error.message.replace(notice, ''),
      stack: error.stack?.replace(notice, ''),
    });
  }
}
