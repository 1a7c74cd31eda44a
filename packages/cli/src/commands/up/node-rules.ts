// Formats the mounts, disks and published ports of a cluster for the output of `corral up`.
import type { ClusterPlan } from '@corral/cluster';
import { formatDiskSize } from '@corral/cluster/internal';
import { escapeControls } from '@corral/kit';

const targetLabels: Readonly<Record<string, string>> = {
  central: 'central nodes',
  worker: 'workers',
};

export function formatNodeRules({
  mount = [],
  disk = [],
  publishedPorts = [],
}: Pick<ClusterPlan, 'mount' | 'disk' | 'publishedPorts'>): string {
  return [
    ...mount.map(
      ({ target, source, path, isWritable }) =>
        `  mount  ${escapeControls(source)} at ${path} on ${formatTarget(target)}, ${isWritable ? 'writable' : 'read-only'}\n`,
    ),
    ...disk.map(
      ({ target, path, bytes }) =>
        `  disk   ${formatDiskSize(bytes)} at ${path} on ${formatTarget(target)}\n`,
    ),
    ...publishedPorts.map(
      ({ node, port, hostPort }) => `  port   localhost:${hostPort} forwards to ${node}:${port}\n`,
    ),
  ].join('');
}

function formatTarget(target: string | undefined): string {
  return target === undefined ? 'all nodes' : (targetLabels[target] ?? target);
}
