// Formats the mounts and published ports of a cluster for the output of `corral up`.
import type { ClusterPlan } from '@corral/cluster';
import { escapeControls } from '@corral/kit';

const targetLabels: Readonly<Record<string, string>> = {
  central: 'central nodes',
  worker: 'workers',
};

export function formatMountsAndPorts({
  mount = [],
  publishedPorts = [],
}: Pick<ClusterPlan, 'mount' | 'publishedPorts'>): string {
  return [
    ...mount.map(({ target, source, path, isWritable }) => {
      const nodes = target === undefined ? 'all nodes' : (targetLabels[target] ?? target);
      return `  mount  ${escapeControls(source)} at ${path} on ${nodes}, ${isWritable ? 'writable' : 'read-only'}\n`;
    }),
    ...publishedPorts.map(
      ({ node, port, hostPort }) => `  port   localhost:${hostPort} forwards to ${node}:${port}\n`,
    ),
  ].join('');
}
