// Builds the errors for a node that fails to come up. They name the node and the reason, and
// include the end of its log.
import { ClusterError, joinRemedies } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { nameFlag } from './missing.js';
import type { NodeHandle, NodeState } from '../runtime/runtime.js';
import { answers } from '../ask-stores/ask.js';
import { storeUnit } from '../store-settings/store-unit.js';

const logLines = 3;

/** The error for an etcd that exited while its node was booting. `reason` should be a few words. */
export async function startFailure(node: NodeHandle, why: string): Promise<ClusterError> {
  const { name } = node.plan;
  return new ClusterError('E_FAILED', `etcd2 on ${name} failed to start (${why})`, {
    details: { node: name, log: await node.lastLogLines(logLines) },
    remedies: [lookInside(node)],
  });
}

export function notPausable({ plan }: NodeHandle, state: NodeState): ClusterError {
  const message = `${plan.name} is ${state}: only a running node can be paused`;
  return new ClusterError('E_FAILED', message);
}

/**
 * The error for a unit of a running node that could not be restarted. `problem` follows the unit's
 * name in the message.
 */
export async function unitFailure(
  node: NodeHandle,
  unit: string,
  what: string,
): Promise<ClusterError> {
  const { name } = node.plan;
  return new ClusterError('E_FAILED', `${unit} on ${name} ${what}`, {
    details: { node: name, log: await node.lastLogLines(logLines, unit) },
    remedies: [lookInside(node)],
  });
}

/**
 * Extends a timeout error with the node that is holding things up, and the end of its log. Returns
 * other errors unchanged.
 */
export async function explainTimeout(
  error: unknown,
  nodes: readonly NodeHandle[],
): Promise<unknown> {
  if (!(error instanceof ClusterError) || error.code !== 'E_TIMEOUT') return error;
  const { node, why } = await findSlow(nodes);
  if (node === undefined) return error;
  const { name } = node.plan;
  return new ClusterError('E_TIMEOUT', `${error.message}; ${why}`, {
    cause: error,
    details: { node: name, log: await node.lastLogLines(logLines) },
    remedies: [lookInside(node)],
  });
}

/**
 * Returns the first node whose etcd is not running, or else the first that does not respond, or
 * else any node with etcd.
 */
async function findSlow(
  nodes: readonly NodeHandle[],
): Promise<{ readonly node: NodeHandle | undefined; readonly why: string }> {
  const withStore: NodeHandle[] = [];
  for (const node of nodes) {
    const { units } = await node.inspect();
    const store = units.find((unit) => unit.name === storeUnit);
    if (store === undefined && node.plan.role === 'worker') continue;
    withStore.push(node);
    if (store?.state === 'active') continue;
    const reason = store?.reason ?? store?.state ?? 'it was never started';
    return { node, why: `the store on ${node.plan.name} is not ready (${reason})` };
  }
  for (const node of withStore) {
    const [url] = node.clientUrls;
    if (url === undefined || (await answers(url))) continue;
    return {
      node,
      why: `the store on ${node.plan.name} is running, but did not respond within a second at ${url}`,
    };
  }
  return { node: withStore[0], why: 'all stores are running and responding' };
}

/**
 * A failed cluster or node is removed, so the remedy to inspect it would not work. `retryCommand`,
 * which retries and keeps the cluster on failure, is put before that remedy. Without it, the
 * remedies are dropped.
 */
export function undoneError(error: unknown, again?: Remedy): unknown {
  if (!(error instanceof ClusterError)) return error;
  const [look, ...others] = error.remedies;
  const isInside = 'node' in error.details || 'container' in error.details;
  if (!isInside || look === undefined || !['E_FAILED', 'E_TIMEOUT'].includes(error.code))
    return error;
  return error.withRemedies(
    again === undefined ? [] : [joinRemedies([again, look], '; '), ...others],
  );
}

/** Only useful for a node that is not removed after the failure. */
export function startAgain({ cluster, plan }: NodeHandle): Remedy {
  return `corral node start ${plan.name}${nameFlag(cluster)}`;
}

/** Only useful for a node that is not removed after the failure. */
export function lookInside({ cluster, plan }: NodeHandle): Remedy {
  return `corral logs ${plan.name}${nameFlag(cluster)}`;
}
