// Where the data of a Compose project's containers is, and which of them lose power together. Does no I/O.
import type { ClusterPlan, NodePlan } from './cluster-plan.js';
import { composeSharedDir, listSharedVolumes } from './compose-plan.js';
import { selectRules } from './node-rules.js';

type Node = Pick<NodePlan, 'name' | 'compose'>;

/** Returns the disks that a node shares with others. Each has the size of the node's own disk. */
export function listSharedDisks(
  plan: Pick<ClusterPlan, 'disk'>,
  node: NodePlan,
): readonly { readonly bytes: number; readonly path: string }[] {
  if (node.compose?.sharedDiskPaths === undefined) return [];
  return selectRules(plan.disk, node).flatMap(({ bytes }) =>
    listSharedVolumes(node.compose).map((name) => ({ bytes, path: `${composeSharedDir}/${name}` })),
  );
}

/**
 * Returns `names`, followed by the other `nodes` that lose power with them. If a container sees files that any
 * container has written to a shared disk, that disk has to drop its unsynced data, so all its nodes go down.
 * `listWritten` returns those of a node's paths below which something was written.
 */
export async function addSharingNodes(
  names: readonly string[],
  nodes: readonly Node[],
  listWritten: (node: string, paths: readonly string[]) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const result = new Set(names);
  // The iteration includes the nodes that it adds.
  for (const name of result) {
    const { sharedDiskPaths = {}, sharedVolumes = {} } =
      nodes.find((node) => node.name === name)?.compose ?? {};
    const listSharers = (target: string): readonly string[] =>
      nodes
        .filter(({ compose }) => listSharedVolumes(compose).includes(sharedVolumes[target] ?? ''))
        .map((node) => node.name);
    const mounts = Object.entries(sharedDiskPaths).filter(([target]) =>
      listSharers(target).some((other) => !result.has(other)),
    );
    if (mounts.length === 0) continue;
    const written = await listWritten(
      name,
      mounts.map(([, path]) => path),
    );
    for (const [target] of mounts.filter(([, path]) => written.includes(path)))
      for (const other of listSharers(target)) result.add(other);
  }
  return [...result];
}
