// Derives the states of a Compose project's services from a cluster's status.
import { pluralize } from '@corral/kit/page';
import { formatNodeList } from './node-names.js';
import type { ClusterStatus, NodeStatus } from './status.js';
import { formatUserUnitState } from './user-units.js';

type ServiceSummary = { readonly isUp: boolean; readonly text: string };

/** The text is such as "3 containers: 2 running, 1 completed", and names the nodes in any other state. */
export function summarizeServices({ nodes }: Pick<ClusterStatus, 'nodes'>): ServiceSummary {
  const names = new Map<string, string[]>();
  const workers = nodes.filter(({ service }) => service !== undefined);
  for (const node of workers) {
    const state = formatServiceState(node);
    names.set(state, [...(names.get(state) ?? []), node.name]);
  }
  const isUp = (state: string): boolean => ['running', 'healthy', 'completed'].includes(state);
  const texts = [...names].map(
    ([state, list]) => `${isUp(state) ? list.length : formatNodeList(list)} ${state}`,
  );
  return {
    isUp: [...names.keys()].every(isUp),
    text: `${pluralize(workers.length, 'container')}: ${texts.join(', ')}`,
  };
}

export function formatServiceState(node: NodeStatus): string {
  if (node.state !== 'running') return node.state;
  const unit = findServiceUnit(node);
  return unit === undefined ? 'not started' : formatUserUnitState(unit);
}

export function findServiceUnit({ service, userUnits }: NodeStatus) {
  return userUnits?.find(({ name }) => name === service?.unit);
}
