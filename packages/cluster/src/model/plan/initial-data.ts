// Data with which a cluster began, as its plan remembers them: where its members find the copy, and what to say of
// them. Pure.
import { pluralize } from '@corral/kit';
import type { ImportSummary } from '@corral/kv-raft/data';
import type { ClusterPlan, InitialData, NodePlan } from './cluster-plan.js';

/** In the folder of the cluster; its name in containers. */
export const initialDataName = 'initial-data';
export const initialDataInside = `/usr/lib/corral/${initialDataName}`;

/**
 * The first members read the copy at their first start; members that are added have the data of those. A real etcd
 * finds them in its own folder.
 */
export function withInitialData(plan: ClusterPlan, data: InitialData, copy: string): ClusterPlan {
  if (plan.etcd !== undefined) return { ...plan, data };
  const place = plan.runtime === 'docker' ? initialDataInside : copy;
  const nodes = plan.nodes.map((node) =>
    node.role === 'worker'
      ? node
      : { ...node, environment: { ...node.environment, ETCD_INITIAL_DATA: place } },
  );
  return { ...plan, nodes, data };
}

/**
 * For a container with a real etcd: what its unit runs before that, so that it has its folder at the first start. `$$`
 * is a dollar for the shell.
 */
export function fetchCommand({ data, etcd }: ClusterPlan, { name, role }: NodePlan): string {
  if (data === undefined || etcd === undefined || role === 'worker') return '';
  const copy = `cp -r ${initialDataInside}/${name}/member "$$ETCD_DATA_DIR"`;
  return `/bin/sh -c 'test -e "$$ETCD_DATA_DIR/member" || { mkdir -p "$$ETCD_DATA_DIR" && ${copy}; }'`;
}

/** "2 keys at revision 9, 1 lease, from etcd 3.5; left out: the alarm NOSPACE" */
export function describeData({ origin, v3, v2, alarmsLeftOut }: ImportSummary): string {
  const parts = [
    ...(v3 === undefined ? [] : [`${pluralize(v3.keys, 'key')} at revision ${v3.revision}`]),
    ...some(v3?.leases, 'lease'),
    ...some(v3?.users, 'user'),
    ...some(v2?.keys, 'key', ' in the v2 API'),
    ...some(v2?.users, 'user', ' in the v2 API'),
  ];
  const guard = v3?.isGuarded === true ? '; clients need a password' : '';
  const lost =
    alarmsLeftOut.length === 0 ? '' : `; not imported: the alarm ${alarmsLeftOut.join(', ')}`;
  const all = parts.length === 0 ? 'no keys' : parts.join(', ');
  return `${all}, from ${origin}${guard}${lost}`;
}

function some(count: number | undefined, noun: string, more = ''): readonly string[] {
  return count === undefined || count === 0 ? [] : [`${pluralize(count, noun)}${more}`];
}
