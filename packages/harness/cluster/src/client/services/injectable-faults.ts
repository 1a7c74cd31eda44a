// Rejects a check whose cluster cannot get a power loss that the check needs. A check that skipped the fault would pass
// an application that never syncs.
import {
  defaultServiceFaults,
  listAvailableKinds,
  needsDisk,
  serviceFaultKinds,
} from '@corral/check/service';
import type { ServiceLayout } from '@corral/check/service';
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import { findLayerObstacle, layerOffDiskScript } from '../../model/reach/compose-layer.js';
import type { HostCluster } from './service-cluster.js';

/** A spec or a plan. */
type Project = { readonly compose?: unknown; readonly disk?: readonly unknown[] | undefined };

export type FaultSelection = {
  readonly faults?: readonly string[] | undefined;
  /** A replay injects only the faults of its schedule, which are validated when it is read. */
  readonly schedule?: unknown;
  readonly probes?: readonly unknown[];
};

/** Throws ClusterError E_FAULT_UNAVAILABLE if a fault needs a disk, which a Compose project lacks on a rootless engine. */
export function requireComposeDisks(
  { compose, disk = [] }: Project,
  { faults = defaultServiceFaults, schedule }: FaultSelection,
): void {
  if (compose === undefined || disk.length > 0 || schedule !== undefined) return;
  const diskKinds: readonly string[] = serviceFaultKinds.filter(needsDisk);
  const impossible = faults.filter((kind) => diskKinds.includes(kind));
  if (impossible.length === 0) return;
  throw toError(impossible, faults, {
    reason: 'its containers have no disks, because a rootless engine cannot attach loop devices',
    remedy: 'use an engine that is not rootless',
  });
}

/** Throws ClusterError E_FAULT_UNAVAILABLE if the default power loss would miss the files of the running service. */
export async function requireInjectableFaults(
  cluster: Pick<HostCluster, 'plan' | 'exec'>,
  layout: ServiceLayout,
  selection: FaultSelection,
): Promise<void> {
  const { plan } = cluster;
  const { faults, schedule, probes = [] } = selection;
  requireComposeDisks(plan, selection);
  if (faults !== undefined || schedule !== undefined) return;
  const available = listAvailableKinds(defaultServiceFaults, layout);
  const [node] = layout.diskTargets;
  if (node === undefined) {
    // Probes claim nothing about data, and the headline of their PASS names the fault.
    if (probes.length > 0) return;
    throw toError(['power-loss'], available, {
      reason: `no node of ${layout.unit} has a disk`,
      remedy: `keep the service's data on a disk, as with "disk: [${layout.targets[0]}=/srv/data]" in the cluster file${plan.runtime === 'process' ? '; that needs container nodes, which lack the programs of your host' : ''}`,
    });
  }
  if (plan.compose === undefined) return;
  const { stdout } = await cluster.exec(node, ['sh', '-c', layerOffDiskScript]);
  const obstacle = findLayerObstacle(plan, stdout);
  if (obstacle === undefined) return;
  const reason = `it would miss the files outside the volumes, because ${obstacle.reason}`;
  throw toError(['power-loss'], available, { ...obstacle, reason });
}

function toError(
  impossible: readonly string[],
  faults: readonly string[],
  { reason, remedy }: { readonly reason: string; readonly remedy: Remedy },
): ClusterError {
  const others = faults.filter((kind) => !impossible.includes(kind));
  return new ClusterError(
    'E_FAULT_UNAVAILABLE',
    `cannot inject ${impossible.join(' or ')} into this project: ${reason}`,
    {
      remedies: [
        remedy,
        `check only the other faults with --faults ${others.join(',') || 'none'}, or with the option "faults" in a test`,
      ],
    },
  );
}
