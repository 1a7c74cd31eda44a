// Describes the problems of the members' disks, and their remedies. Pure, so it also runs in a browser.
import { shellQuote } from '@corral/kit/page';
import type { Remedy } from '@corral/kit/page';
import { describeAlarms } from './alarms.js';
import type { ClusterStatus, DiskProblem, NodeStatus } from './status.js';

export type NodeDisk = Pick<NodeStatus, 'name' | 'disk'>;

type DiskReport = {
  /** For example "the disk of n1 n2 is full". */
  readonly summary: string;
  /** Where the problem is: the injected fault, the mount point of a full disk, or else the member's directory. */
  readonly location: string;
  readonly remedy: Remedy;
};

const problemTexts = {
  full: 'is full',
  'read-only': 'is read-only',
  stalled: 'is stalled',
  failed: 'has failed with an I/O error',
} as const;

/** Describes the nodes' disk problems. Nodes that share a full disk get one report. */
export function reportDisks(nodes: readonly NodeDisk[]): readonly DiskReport[] {
  const groups = new Map<string, { readonly disk: DiskProblem; readonly names: string[] }>();
  for (const { name, disk } of nodes) {
    if (disk === undefined) continue;
    const key = `${disk.problem} ${locate(disk)}`;
    const group = groups.get(key) ?? { disk, names: [] };
    group.names.push(name);
    groups.set(key, group);
  }
  return [...groups.values()].map(({ disk, names }) => ({
    summary: `the disk of ${names.join(' ')} ${problemTexts[disk.problem]}`,
    location: locate(disk),
    remedy: diskRemedy(disk),
  }));
}

/** Lists the disk problems and alarms, which can keep members from accepting writes even though they respond. */
export function describeWriteProblems(
  status: Pick<ClusterStatus, 'name' | 'nodes' | 'alarms'>,
): readonly string[] {
  return [...reportDisks(status.nodes).map(({ summary }) => summary), ...describeAlarms(status)];
}

export function diskRemedy({ problem, mount, remedy }: DiskProblem): Remedy {
  if (remedy !== undefined) return remedy;
  switch (problem) {
    case 'full':
      return mount === undefined
        ? "docker system df  # then free some space on Docker's disk"
        : `df -h ${shellQuote(mount)}  # then free some space on that disk`;
    case 'read-only':
      return 'make the file system writable again, and restart the node';
    case 'stalled':
      return 'check the disk, and stop programs that overload it';
    case 'failed':
      return 'check the disk: the kernel log has its errors';
    default:
      return problem satisfies never;
  }
}

function locate({ problem, path, mount, fault }: DiskProblem): string {
  if (fault !== undefined) return `injected by fault #${fault}`;
  return problem === 'full' ? (mount ?? path) : path;
}
