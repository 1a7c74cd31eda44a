// Fails `up`, `start` and `reset` if they would leave, or have left, something down. The rest of the cluster keeps running, so that
// the user can reach the data and repair it.
import { ClusterError, errorMessage } from '@corral/kit';
import { requireMounts } from '../model/mounts/check-mounts.js';
import type { ClusterPlan } from '../model/plan/cluster-plan.js';
import { reloadNodeConfig } from '../model/planner/reload.js';
import { explainAbsent } from '../model/status/missing-nodes.js';
import { summarizeServices } from '../model/status/services.js';
import type { ClusterStatus, NodeStatus } from '../model/status/status.js';
import { requireNoHostEtcd } from '../nodes/host/host-etcd-units.js';

/** Throws ClusterError if the next start would be refused. Call this before stopping the nodes. */
export function requireRestartable(plan: ClusterPlan, summary: string): void {
  requireMounts(plan);
  requireNoHostEtcd(plan);
  try {
    for (const node of plan.nodes) reloadNodeConfig(plan, node, { rejectsInvalid: true });
  } catch (cause) {
    const message = `${summary}, because its nodes would not start again: ${errorMessage(cause)}`;
    throw new ClusterError('E_CLOUD_CONFIG', message, { cause, remedies: ['correct the file'] });
  }
}

/** Throws ClusterError. What a fault affects does not count, because the user has requested that. */
export function requireStarted(plan: ClusterPlan, status: ClusterStatus): void {
  const { name } = status;
  const nodes = status.nodes.filter(({ removed, faults }) => !removed && faults.length === 0);
  const isDown = ({ state, damage }: NodeStatus): boolean =>
    state !== 'running' || damage !== undefined;
  const missing = explainAbsent({ status, faults: [], wallTime: 0 }).filter((entry) =>
    nodes.some((node) => node.name === entry.node && isDown(node)),
  );
  if (missing.length > 0) {
    // An error's remedies are alternatives, so several nodes have theirs in their own lines.
    const isOne = missing.length === 1;
    const lines = missing.map(
      ({ node, why, remedy }) => `\n  ${node} ${why}${isOne ? '' : `; to fix it: ${remedy}`}`,
    );
    const message = `"${name}" is running, but not all its nodes are:${lines.join('')}`;
    throw new ClusterError('E_FAILED', message, {
      details: { missing },
      remedies: isOne ? missing.map(({ remedy }) => remedy) : [],
    });
  }
  const portProblems = (status.publishedPorts ?? []).flatMap(({ problem }) => problem ?? []);
  if (portProblems.length > 0) {
    throw new ClusterError('E_PORT_TAKEN', `"${name}" is running, but ${portProblems.join('; ')}`, {
      remedies: ['stop the program that has the port; the cluster then takes it by itself'],
    });
  }
  const required = nodes.filter((node) => !isOptionalService(plan, node.name));
  if (summarizeServices({ nodes: required }).isUp) return;
  throw new ClusterError(
    'E_FAILED',
    `"${name}" has started, but not all its services are up (${summarizeServices(status).text})`,
    { remedies: [`corral logs -n ${name}`] },
  );
}

/** As under Compose, a service may fail if all that depend on it have `required: false`. */
function isOptionalService({ nodes }: ClusterPlan, node: string): boolean {
  const service = nodes.find(({ name }) => name === node)?.compose?.service;
  const dependencies = nodes
    .flatMap(({ compose }) => compose?.dependsOn ?? [])
    .filter((dependency) => dependency.service === service);
  return dependencies.length > 0 && dependencies.every(({ isRequired }) => !isRequired);
}
