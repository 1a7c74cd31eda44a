// Formats the subnet, mounts, disks, images and ports of a cluster for the output of `corral up`.
import type { ClusterPlan, UpChanges } from '@corral/cluster';
import { formatDiskSize } from '@corral/cluster';
import { escapeControls } from '@corral/kit';

const targetLabels: Readonly<Record<string, string>> = {
  central: 'central nodes',
  worker: 'workers',
};

export function formatNodeRules({
  requestedSubnet,
  subnet = requestedSubnet,
  ports = [],
  mount = [],
  disk = [],
  publishedPorts = [],
}: Pick<
  ClusterPlan,
  'requestedSubnet' | 'subnet' | 'ports' | 'mount' | 'disk' | 'publishedPorts'
>): string {
  return [
    requestedSubnet === undefined ? '' : `  subnet ${subnet}\n`,
    ...ports.map((port) => `  port   localhost:${port} forwards to a live member\n`),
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

/**
 * Formats the resources that `corral up --dry-run` would set up. It shows the `--publish` rules instead of
 * the resulting ports, because only the cluster daemon assigns free host ports.
 */
export function formatPlannedResources(resources: NonNullable<UpChanges['resources']>): string {
  const { loadImage = [], publish = [] } = resources;
  return [
    formatNodeRules({ ...resources, publishedPorts: [] }),
    ...loadImage.map(({ target, image }) => `  image  ${image} on ${formatTarget(target)}\n`),
    ...publish.map(({ target, port, hostPort }) => {
      const source = hostPort === undefined ? 'a free port on localhost' : `localhost:${hostPort}`;
      return `  port   ${source} forwards to port ${port} on ${formatTarget(target)}\n`;
    }),
  ].join('');
}

function formatTarget(target: string | undefined): string {
  return target === undefined ? 'all nodes' : (targetLabels[target] ?? target);
}
