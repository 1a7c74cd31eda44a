// Rejects a check of a Compose project whose engine cannot inject all its faults. Does no I/O.
import { defaultServiceFaults, needsDisk, serviceFaultKinds } from '@corral/check/service';
import { ClusterError } from '@corral/kit';

/** A spec or a plan. */
type Project = { readonly compose?: unknown; readonly disk?: readonly unknown[] | undefined };

/**
 * Throws ClusterError E_FAULT_UNAVAILABLE if a fault needs a disk, and the project has none. A Compose project lacks
 * disks only on a rootless engine. A check that skipped the fault would pass an application that never syncs.
 */
export function requireInjectableFaults(
  { compose, disk = [] }: Project,
  faults: readonly string[] = defaultServiceFaults,
): void {
  if (compose === undefined || disk.length > 0) return;
  const diskKinds: readonly string[] = serviceFaultKinds.filter(needsDisk);
  const impossible = faults.filter((kind) => diskKinds.includes(kind));
  if (impossible.length === 0) return;
  const others = faults.filter((kind) => !diskKinds.includes(kind));
  throw new ClusterError(
    'E_FAULT_UNAVAILABLE',
    `cannot inject ${impossible.join(' or ')} into this project: its containers have no disks, because a rootless engine cannot attach loop devices`,
    {
      remedies: [
        'use an engine that is not rootless',
        `check only the other faults with --faults ${others.join(',') || 'none'}, or with the option "faults" in a test`,
      ],
    },
  );
}
