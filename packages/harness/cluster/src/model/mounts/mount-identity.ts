// Decides whether a node still sees the source of a mount. A bind mount holds on to the inode that
// the source had when it was mounted, so it goes stale when a build or an editor replaces the source.
import { statSync } from 'node:fs';
import type { BigIntStats } from 'node:fs';
import { tryOrUndefined } from '@corral/kit';

/** What `stat` reports for the mount point inside the node. */
type MountedStats = Pick<BigIntStats, 'dev' | 'ino' | 'nlink' | 'mtimeMs'>;

export function tryStat(path: string): BigIntStats | undefined {
  return tryOrUndefined(() => statSync(path, { bigint: true }));
}

/**
 * Whether the host has replaced a mount's source, for a node that shares the host's kernel. Comparing inode
 * numbers is safe, because the kernel cannot reuse the number of a mounted inode. If the devices differ, the
 * node has mounted something of its own at the path.
 */
export function isReplaced(mounted: MountedStats, source: MountedStats): boolean {
  if (mounted.dev === source.dev && mounted.ino !== source.ino) return true;
  return mounted.nlink === 0n && source.nlink > 0n;
}

/**
 * Like `isReplaced`, for a node in a virtual machine. The machine has its own inode numbers, and its file
 * sharing may already show the new source. The mount is therefore only stale if the node sees a file that is
 * deleted, or older than the source.
 */
export function isReplacedInVm(
  mounted: MountedStats,
  source: Pick<BigIntStats, 'mtimeMs' | 'birthtimeMs'>,
): boolean {
  const predates = (timeMs: bigint): boolean => mounted.mtimeMs / 1000n < timeMs / 1000n;
  return mounted.nlink === 0n || (predates(source.birthtimeMs) && predates(source.mtimeMs));
}
