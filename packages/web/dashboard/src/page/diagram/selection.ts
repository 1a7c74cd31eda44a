// Tracks what is selected in the diagram: a node, or the link between two nodes. The `client` box
// counts as a node.
import type { ClusterStatus } from '@corral/cluster';
import { clientEndpoint } from '@corral/check/faults';
import { computed, signal } from '@preact/signals';
import { clusterState } from '../common/state.js';

type Selection =
  | { readonly kind: 'node'; readonly name: string }
  | { readonly kind: 'link'; readonly from: string; readonly to: string };

const requestedSelection = signal<Selection | null>(null);

/** Null if nothing is selected, or if a selected node has left the cluster. */
export const selection = computed(() => {
  const endpoints = listLinkEndpoints(clusterState.value?.status);
  return selectedNames(requestedSelection.value).every((name) => endpoints.includes(name))
    ? requestedSelection.value
    : null;
});

/**
 * Returns the names of all nodes, plus `client` (the applications on the host) if the cluster has
 * client proxies that can inject faults.
 */
export function listLinkEndpoints(
  status: Pick<ClusterStatus, 'nodes'> | undefined,
): readonly string[] {
  const nodes = status?.nodes ?? [];
  const names = nodes.map(({ name }) => name);
  const hasClientProxies = nodes.some(({ doorUrls }) => doorUrls !== undefined);
  return hasClientProxies && !names.includes(clientEndpoint) ? [...names, clientEndpoint] : names;
}

export function select(target: Selection | null): void {
  requestedSelection.value = target;
}

export function isSelected(name: string): boolean {
  return selectedNames(selection.value).includes(name);
}

function selectedNames(target: Selection | null): readonly string[] {
  if (target === null) return [];
  return target.kind === 'node' ? [target.name] : [target.from, target.to];
}
