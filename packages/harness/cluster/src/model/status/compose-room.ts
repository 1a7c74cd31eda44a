// Tells whether a Compose container may have failed only because Corral's disk had no room. Does no I/O.
import { ClusterError } from '@corral/kit';
import { composeDiskPath, composeSharedDir } from '../plan/compose-plan.js';

/**
 * Prints `host` if the files behind a node's disks cannot grow, and `disk` if a disk is full without a fault's filler.
 * A large write fails before a disk is completely full, so 90% count.
 */
export const findFullDiskScript = `[ -e /run/corral-disks/mounted ] || exit 0
[ "$(df --output=avail -m /usr/lib/corral/disk-files | tail -n 1)" -ge 64 ] || exec echo host
[ ! -s /run/corral-disks/0/filler ] || exit 0
! df --output=pcent,ipcent ${composeDiskPath} ${composeSharedDir}/* | grep -qE '(9[0-9]|100)%' || echo disk`;

/** Returns ClusterError E_DISK_LOW if the `output` of `findFullDiskScript` names a full disk. */
export function toFullDiskError(node: string, output = ''): ClusterError | undefined {
  if (output.trim() === 'host')
    return new ClusterError('E_DISK_LOW', `Docker's disk is full, so ${node} cannot write`, {
      remedies: ["docker system df  # then free some space on Docker's disk"],
    });
  if (output.trim() !== 'disk') return undefined;
  return new ClusterError('E_DISK_LOW', `the disk that Corral gives ${node} is full`, {
    remedies: [`create the cluster with more room, such as --disk worker=${composeDiskPath}:100G`],
  });
}
