// Derives the states of a Compose project's services from a cluster's status.
import { pluralize } from '@corral/kit/page';
import { formatNodeList } from './node-names.js';
import type { ClusterStatus, NodeStatus } from './status.js';
import { formatUserUnitState } from './user-units.js';

type ServiceSummary = { readonly isUp: boolean; readonly text: string };

/** The text is such as "3 containers: 2 running, 1 completed", and names the nodes in any other state. */
export function summarizeServices({ nodes }: Pick<ClusterStatus, 'nodes'>): ServiceSummary {
  const workers = nodes.filter(({ service }) => service !== undefined);
  const workersByState = Map.groupBy(workers, (node) => formatServiceState(node));
  const isUp = (state: string): boolean => ['running', 'healthy', 'completed'].includes(state);
  const texts = [...workersByState].map(
    ([state, list]) =>
      `${isUp(state) ? list.length : formatNodeList(list.map(({ name }) => name))} ${state}`,
  );
  return {
    isUp: [...workersByState.keys()].every(isUp),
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
