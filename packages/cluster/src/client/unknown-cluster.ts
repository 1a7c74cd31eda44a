// Builds the error for a cluster that does not exist, with suggestions for what the user meant.
import { ClusterError, editDistance } from '@corral/kit';
import { namePattern } from '../model/planner/check-spec.js';
import { roleTargets } from '../model/status/targets.js';
import { listClusters, readPlans } from '../model/state/cluster-state.js';

/** The `details` of an E_UNKNOWN_CLUSTER error. */
export type UnknownClusterDetails = {
  readonly name: string;
  readonly known: readonly string[];
  /** The clusters in which `name` is the name or role of a node. */
  readonly nodeOf: readonly string[];
  /** The clusters with a similar name. Empty if `name` refers to a node. */
  readonly near: readonly string[];
};

export function unknownClusterError(home: string, name: string): ClusterError {
  const existingClusters = listClusters(home);
  const clustersWithNode = readPlans(home)
    .filter(({ nodes }) => roleTargets.includes(name) || nodes.some((node) => node.name === name))
    .map((plan) => plan.name);
  const similarNames =
    clustersWithNode.length > 0
      ? []
      : existingClusters.filter((candidate) => isMistyped(name, candidate));
  const details: UnknownClusterDetails = {
    name,
    known: existingClusters,
    nodeOf: clustersWithNode,
    near: similarNames,
  };
  const existingText =
    existingClusters.length === 0
      ? 'there are no clusters'
      : `existing clusters: ${existingClusters.join(' ')}`;
  const nodeHint =
    clustersWithNode.length === 0 ? '' : `. ${name} is a node of ${clustersWithNode.join(', ')}`;
  const isNew =
    clustersWithNode.length === 0 && similarNames.length === 0 && namePattern.test(name);
  return new ClusterError('E_UNKNOWN_CLUSTER', `no cluster "${name}"; ${existingText}${nodeHint}`, {
    details,
    remedies: [
      ...(existingClusters.length === 0 ? [] : (['corral ls'] as const)),
      ...(isNew ? ([`corral up ${name}`] as const) : []),
    ],
  });
}

/**
 * Whether `name` looks like a typo of `existing`. Names of up to two characters never do, and
 * neither do names that differ only in digits, such as `test1` and `test2`.
 */
function isMistyped(name: string, existing: string): boolean {
  const [typedLetters, existingLetters] = [name, existing].map((candidate) =>
    candidate.replaceAll(/\d/g, ''),
  );
  return name.length > 2 && typedLetters !== existingLetters && editDistance(name, existing) === 1;
}
