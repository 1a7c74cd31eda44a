// Checks the paths that an export passes to Docker's `--volume` option.
import { ClusterError } from '@corral/kit';
import type { Remedy } from '@corral/kit';

/** Throws ClusterError E_FAILED for a path with a colon, which `--volume` has no way to escape. */
export function requireMountablePath(path: string, remedy: Remedy): void {
  if (!path.includes(':')) return;
  throw new ClusterError(
    'E_FAILED',
    `the export cannot mount ${path}: Docker's --volume option treats ":" as a separator`,
    { remedies: [remedy] },
  );
}
