// The selection in the diagram, which is a node or the link between two nodes. The client can be
// selected like a node.
import type { ClusterStatus } from '@corral/cluster';
import { client } from '@corral/trials/faults';
import { computed, signal } from '@preact/signals';
import { standing } from '../common/state.js';

export type Selection =
  | { readonly kind: 'node'; readonly name: string }
  | { readonly kind: 'link'; readonly from: string; readonly to: string };

const chosen = signal<Selection | null>(null);

/** The current selection. Null if nothing is selected, or if a selected node has left the cluster. */
export const selection = computed(() => {
  const all = endsOf(standing.value?.status);
  return namesOf(chosen.value).every((name) => all.includes(name)) ? chosen.value : null;
});

/**
 * Returns the names that a link can connect: all nodes, plus `clientEndpoint` if the cluster has
 * client proxies, through which faults reach applications on the host.
 */
export function endsOf(status: Pick<ClusterStatus, 'nodes'> | undefined): readonly string[] {
  const nodes = status?.nodes ?? [];
  const names = nodes.map(({ name }) => name);
  const hasDoors = nodes.some(({ doorUrls }) => doorUrls !== undefined);
  return hasDoors && !names.includes(client) ? [...names, client] : names;
}

export function select(wanted: Selection | null): void {
  chosen.value = wanted;
}

export function isSelected(name: string): boolean {
  return namesOf(selection.value).includes(name);
}

function namesOf(one: Selection | null): readonly string[] {
  if (one === null) return [];
  return one.kind === 'node' ? [one.name] : [one.from, one.to];
}
