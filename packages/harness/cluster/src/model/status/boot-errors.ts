// Builds the errors for a node that fails to come up. They name the node and the reason, and
// include the end of its log.
import { ClusterError, uncheckedRemedy } from '@corral/kit';
import type { Remedy, Suggestion } from '@corral/kit';
import { nameFlag, replaceNodeCommand } from './missing-nodes.js';
import type { NodeHandle, NodeState } from '../runtime/runtime.js';
import { isResponding } from '../store-adapters/http-probe.js';
import { storeUnit } from '../store-settings/store-unit.js';
import { isCentral } from './status.js';

const logLineCount = 3;

/** Builds the error for a node whose etcd failed to start. `reason` should be a few words. */
export async function startFailedError(node: NodeHandle, reason: string): Promise<ClusterError> {
  const { name } = node.plan;
  return new ClusterError('E_FAILED', `etcd2 on ${name} failed to start (${reason})`, {
    details: { node: name, log: await node.lastLogLines(logLineCount) },
    remedies: [viewLogsRemedy(node)],
  });
}

export function removedNodeError({ cluster, plan }: NodeHandle): ClusterError {
  const message = `${plan.name} was removed from the member list, so it can only rejoin without its data`;
  const remedy = uncheckedRemedy(
    `${replaceNodeCommand(plan, cluster)}  # wipes it and adds it again`,
  );
  return new ClusterError('E_FAILED', message, { remedies: [remedy] });
}

/** Whether the node's member has logged that it was removed, which it does before it exits. */
export async function hasLoggedRemoval(node: NodeHandle): Promise<boolean> {
  // Read 100 lines, because a real etcd logs about 50 more after the removal message while it shuts down.
  const lines = await node.lastLogLines(100).catch(() => []);
  const isStart = (line: string): boolean => /starting (local )?member/.test(line);
  return lines
    .slice(lines.findLastIndex(isStart) + 1)
    .some((line) => line.includes('permanently removed from the cluster'));
}

export function notPausableError({ plan }: NodeHandle, state: NodeState): ClusterError {
  const message = `${plan.name} is ${state}: only a running node can be paused`;
  return new ClusterError('E_FAILED', message);
}

/** Builds the error for a failed unit. `problem` follows the unit's name in the message. */
export async function unitFailedError(
  node: NodeHandle,
  unit: string,
  problem: string,
): Promise<ClusterError> {
  const { name } = node.plan;
  return new ClusterError('E_FAILED', `${unit} on ${name} ${problem}`, {
    details: { node: name, log: await node.lastLogLines(logLineCount, unit) },
    remedies: [viewLogsRemedy(node)],
  });
}

/**
 * Extends a timeout error with the node that probably caused it, and the end of that node's log.
 * Returns other errors unchanged.
 */
export async function explainTimeout(
  error: unknown,
  nodes: readonly NodeHandle[],
): Promise<unknown> {
  if (!(error instanceof ClusterError) || error.code !== 'E_TIMEOUT') return error;
  const { node, reason } = await findBlockingNode(nodes);
  if (node === undefined) return error;
  const { name } = node.plan;
  return new ClusterError('E_TIMEOUT', `${error.message}; ${reason}`, {
    cause: error,
    details: { node: name, log: await node.lastLogLines(logLineCount) },
    remedies: [viewLogsRemedy(node)],
  });
}

/**
 * Returns the first node whose etcd is not running, or else the first that does not respond, or
 * else any node with etcd.
 */
async function findBlockingNode(
  nodes: readonly NodeHandle[],
): Promise<{ readonly node: NodeHandle | undefined; readonly reason: string }> {
  const etcdNodes: NodeHandle[] = [];
  for (const node of nodes) {
    const { units } = await node.inspect();
    const store = units.find((unit) => unit.name === storeUnit);
    if (store === undefined && !isCentral(node.plan)) continue;
    etcdNodes.push(node);
    if (store?.state === 'active') continue;
    const unitProblem = store?.reason ?? store?.state ?? 'it was never started';
    return { node, reason: `the store on ${node.plan.name} is not ready (${unitProblem})` };
  }
  for (const node of etcdNodes) {
    const [url] = node.clientUrls;
    if (url === undefined || (await isResponding(url))) continue;
    return {
      node,
      reason: `the store on ${node.plan.name} is running, but did not respond within a second at ${url}`,
    };
  }
  return { node: etcdNodes[0], reason: 'all stores are running and responding' };
}

/**
 * Adapts the remedies of a boot error after a rollback has removed the cluster or node, which can then no
 * longer be inspected. Prefixes the first remedy with the command from `suggestRetry`, which should boot again
 * and keep the cluster on failure. Without `suggestRetry`, removes all remedies.
 */
export function adjustRemediesAfterRollback(
  error: unknown,
  suggestRetry?: (suffix: string) => Suggestion,
): unknown {
  if (!(error instanceof ClusterError)) return error;
  const [inspectRemedy, ...otherRemedies] = error.remedies;
  const isAboutNode = 'node' in error.details || 'container' in error.details;
  if (
    !isAboutNode ||
    inspectRemedy === undefined ||
    !['E_FAILED', 'E_TIMEOUT'].includes(error.code)
  )
    return error;
  return error.withRemedies(
    suggestRetry === undefined ? [] : [suggestRetry(`; ${inspectRemedy}`), ...otherRemedies],
  );
}

/** Returns the command that starts the node. Suggest it only if the node is not removed after the failure. */
export function startNodeRemedy({ cluster, plan }: NodeHandle): Remedy {
  return `corral node start ${plan.name}${nameFlag(cluster)}`;
}

/**
 * Returns the command that shows the node's logs. Suggest it only if the node is not removed after the
 * failure.
 */
export function viewLogsRemedy({ cluster, plan }: NodeHandle): Remedy {
  return `corral logs ${plan.name}${nameFlag(cluster)}`;
}
