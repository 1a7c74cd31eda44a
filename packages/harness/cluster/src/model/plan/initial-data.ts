// Adds imported data (`--from`) to a cluster's plan, and describes it for the user. Does no I/O.
import { pluralize } from '@corral/kit';
import type { ImportSummary } from '@corral/kv-raft/data';
import type { ClusterPlan, InitialData, NodePlan } from './cluster-plan.js';

/** The directory with the copy of the imported data, inside the cluster's directory. */
export const initialDataName = 'initial-data';
export const initialDataContainerPath = `/usr/lib/corral/${initialDataName}`;

/**
 * Adds imported data to the plan. The initial members load the data from `copyPath` at their first start, and
 * later members replicate it from them. A real etcd needs no setting, because the data is copied into its data
 * directory.
 */
export function withInitialData(
  plan: ClusterPlan,
  data: InitialData,
  copyPath: string,
): ClusterPlan {
  if (plan.etcd !== undefined) return { ...plan, data };
  const path = plan.runtime === 'docker' ? initialDataContainerPath : copyPath;
  const nodes = plan.nodes.map((node) =>
    node.role === 'worker'
      ? node
      : { ...node, environment: { ...node.environment, ETCD_INITIAL_DATA: path } },
  );
  return { ...plan, nodes, data };
}

/**
 * Returns the ExecStartPre command that copies the imported data into a real etcd's data directory
 * at a container's first start. In a unit file, `$$` passes a `$` to the shell.
 */
export function seedDataCommand({ data, etcd }: ClusterPlan, { name, role }: NodePlan): string {
  if (data === undefined || etcd === undefined || role === 'worker') return '';
  const copy = `cp -r ${initialDataContainerPath}/${name}/member "$$ETCD_DATA_DIR"`;
  return `/bin/sh -c 'test -e "$$ETCD_DATA_DIR/member" || { mkdir -p "$$ETCD_DATA_DIR" && ${copy}; }'`;
}

/** Returns a summary such as "2 keys at revision 9, 1 lease, from etcd 3.5; not imported: the alarm NOSPACE". */
export function describeData({ origin, v3, v2, alarmsLeftOut }: ImportSummary): string {
  const parts = [
    ...(v3 === undefined ? [] : [`${pluralize(v3.keys, 'key')} at revision ${v3.revision}`]),
    ...formatCount(v3?.leases, 'lease'),
    ...formatCount(v3?.users, 'user'),
    ...formatCount(v2?.keys, 'key', ' in the v2 API'),
    ...formatCount(v2?.users, 'user', ' in the v2 API'),
  ];
  const passwordNote = v3?.isGuarded === true ? '; clients need a password' : '';
  const skippedNote =
    alarmsLeftOut.length === 0 ? '' : `; not imported: the alarm ${alarmsLeftOut.join(', ')}`;
  const summary = parts.length === 0 ? 'no keys' : parts.join(', ');
  return `${summary}, from ${origin}${passwordNote}${skippedNote}`;
}

function formatCount(count: number | undefined, noun: string, suffix = ''): readonly string[] {
  return count === undefined || count === 0 ? [] : [`${pluralize(count, noun)}${suffix}`];
}
