// Measures the disk usage of a directory.
import { lstat, readdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { mountPoints } from '@corral/cluster';

/**
 * Returns the disk usage in bytes, counted like `du`. Skips mount points, because those inside a
 * node's root lead to the host's entire file system. Files that vanish during the scan count as
 * zero.
 */
export async function diskUsage(dir: string, mounts = mountPoints()): Promise<number> {
  return sumDiskUsage(await realpath(dir).catch(() => dir), mounts);
}

async function sumDiskUsage(dir: string, mounts: ReadonlySet<string>): Promise<number> {
  const entries = await readdir(dir, { withFileTypes: true }).catch(() => []);
  const sizes = await Promise.all(
    entries.map(async (entry) => {
      const path = join(dir, entry.name);
      if (mounts.has(path)) return 0;
      if (entry.isDirectory()) return sumDiskUsage(path, mounts);
      return lstat(path).then(
        ({ blocks }) => blocks * 512,
        () => 0,
      );
    }),
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}
