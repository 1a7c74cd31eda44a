// Checks whether a new control plane's controllers have created their initial objects. The baseline
// snapshot must wait for that. Otherwise every reset would delete these objects, and the
// controllers would recreate them endlessly.
import { isDeepStrictEqual } from 'node:util';
import type { KubernetesObject } from './api.js';

type Labels = Readonly<Record<string, string>>;
export type ListedObject = KubernetesObject & {
  readonly metadata: { readonly labels?: Labels };
  /** Only cluster roles have `rules` and `aggregationRule`. */
  readonly rules?: readonly unknown[] | null;
  readonly aggregationRule?: {
    readonly clusterRoleSelectors: readonly { readonly matchLabels?: Labels }[];
  };
};

/** The name of the object that controllers create in every namespace, for each resource type. */
const perNamespaceObjects = { serviceaccounts: 'default', configmaps: 'kube-root-ca.crt' };

export async function areControllersReady(
  list: (path: string) => Promise<readonly ListedObject[]>,
  nodeCount: number,
): Promise<boolean> {
  const nodes = await list('/api/v1/nodes');
  if (nodes.filter(({ spec }) => spec?.['taints'] === undefined).length < nodeCount) return false;
  const namespaces = await list('/api/v1/namespaces');
  for (const [kind, name] of Object.entries(perNamespaceObjects)) {
    const objects = await list(`/api/v1/${kind}`);
    const matching = objects.filter(({ metadata }) => metadata.name === name);
    if (matching.length < namespaces.length) return false;
  }
  const roles = await list('/apis/rbac.authorization.k8s.io/v1/clusterroles');
  return roles.every((role) => isAggregated(role, roles));
}

/**
 * Whether an aggregated ClusterRole has all the rules of the roles that it selects. Aggregation
 * takes several steps: `view` into `edit`, then `edit` into `admin`.
 */
function isAggregated(
  { aggregationRule, rules }: ListedObject,
  roles: readonly ListedObject[],
): boolean {
  return (aggregationRule?.clusterRoleSelectors ?? [])
    .flatMap(({ matchLabels = {} }) => roles.filter((role) => hasLabels(role, matchLabels)))
    .flatMap((role) => role.rules ?? [])
    .every((expectedRule) => rules?.some((rule) => isDeepStrictEqual(rule, expectedRule)) === true);
}

function hasLabels({ metadata }: ListedObject, labels: Labels): boolean {
  return Object.entries(labels).every(([name, value]) => metadata.labels?.[name] === value);
}
