// The error for a cluster that is not there, with those that were probably meant.
import { ClusterError, editDistance } from '@corral/kit';
import { namePattern } from '../model/make-plan/check-spec.js';
import { roles } from '../model/status/targets.js';
import { listClusters, readPlans } from '../model/home/state.js';

/** Details of the error. */
export type MeantCluster = {
  readonly name: string;
  /** Clusters that are there. */
  readonly known: readonly string[];
  /** Clusters that have a node of that name or role. */
  readonly nodeOf: readonly string[];
  /** Clusters that are nearly called so; empty where there is none, or where a node is meant. */
  readonly near: readonly string[];
};

export function unknownCluster(home: string, name: string): ClusterError {
  const known = listClusters(home);
  const nodeOf = readPlans(home)
    .filter(({ nodes }) => roles.includes(name) || nodes.some((node) => node.name === name))
    .map((plan) => plan.name);
  const near = nodeOf.length > 0 ? [] : known.filter((one) => isMistyped(name, one));
  const meant: MeantCluster = { name, known, nodeOf, near };
  const list =
    known.length === 0 ? 'there are no clusters' : `existing clusters: ${known.join(' ')}`;
  const node = nodeOf.length === 0 ? '' : `. ${name} is a node of ${nodeOf.join(', ')}`;
  const isNew = nodeOf.length === 0 && near.length === 0 && namePattern.test(name);
  return new ClusterError('E_UNKNOWN_CLUSTER', `no cluster "${name}"; ${list}${node}`, {
    details: meant,
    remedies: [
      ...(known.length === 0 ? [] : (['corral ls'] as const)),
      ...(isNew ? ([`corral up ${name}`] as const) : []),
    ],
  });
}

/** In a short name every letter counts, and names with other numbers are those of other clusters. */
function isMistyped(name: string, known: string): boolean {
  const [wrong, right] = [name, known].map((one) => one.replaceAll(/\d/g, ''));
  return name.length > 2 && wrong !== right && editDistance(name, known) === 1;
}
