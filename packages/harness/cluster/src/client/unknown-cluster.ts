// Builds the error for a cluster that does not exist, with suggestions for what the user meant.
import { ClusterError, editDistance } from '@corral/kit';
import { namePattern } from '../model/plan/options.js';
import { roleTargets } from '../model/status/targets.js';
import {
  ClusterState,
  describeForeignDir,
  foreignDirRemedies,
  listClusters,
  readPlans,
} from '../model/state/cluster-state.js';

/** The `details` of an E_UNKNOWN_CLUSTER error. */
export type UnknownClusterDetails = {
  readonly name: string;
  readonly known: readonly string[];
  /** The temporary clusters among `known`. They belong to other commands, and are never suggested. */
  readonly temporary: readonly string[];
  /** The clusters in which `name` is the name or role of a node. */
  readonly nodeOf: readonly string[];
  /** The clusters with a similar name. Empty if `name` refers to a node. */
  readonly near: readonly string[];
  /** The path of the cluster's directory. Set only if something that Corral did not create is at that path. */
  readonly foreignPath?: string;
};

export function unknownClusterError(home: string, name: string): ClusterError {
  const existingClusters = listClusters(home);
  const temporary = existingClusters.filter((other) => new ClusterState(home, other).isTemporary);
  const clustersWithNode = readPlans(home)
    .filter((plan) => !temporary.includes(plan.name))
    .filter(({ nodes }) => roleTargets.includes(name) || nodes.some((node) => node.name === name))
    .map((plan) => plan.name);
  const similarNames =
    clustersWithNode.length > 0
      ? []
      : existingClusters.filter((other) => !temporary.includes(other) && isMistyped(name, other));
  const state = new ClusterState(home, name);
  const isForeign = namePattern.test(name) && state.ownership === 'foreign';
  const details: UnknownClusterDetails = {
    name,
    known: existingClusters,
    temporary,
    nodeOf: clustersWithNode,
    near: similarNames,
    ...(isForeign && { foreignPath: state.dir }),
  };
  const labels = existingClusters.map((other) =>
    temporary.includes(other) ? `${other} (temporary)` : other,
  );
  const existingText =
    labels.length === 0 ? 'there are no clusters' : `existing clusters: ${labels.join(' ')}`;
  const nodeHint =
    clustersWithNode.length === 0 ? '' : `. ${name} is a node of ${clustersWithNode.join(', ')}`;
  const foreignHint = isForeign ? `. ${describeForeignDir(state.dir)}` : '';
  const isNew =
    !isForeign &&
    clustersWithNode.length === 0 &&
    similarNames.length === 0 &&
    namePattern.test(name);
  return new ClusterError(
    'E_UNKNOWN_CLUSTER',
    `no cluster "${name}"; ${existingText}${nodeHint}${foreignHint}`,
    {
      details,
      remedies: [
        ...(existingClusters.length === 0 ? [] : (['corral ls'] as const)),
        ...(isNew ? ([`corral up ${name}`] as const) : []),
        ...(isForeign ? foreignDirRemedies : []),
      ],
    },
  );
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
