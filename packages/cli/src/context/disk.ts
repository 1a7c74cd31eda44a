// Measures the disk usage of a directory.
import { lstat, readdir, realpath } from 'node:fs/promises';
import { join } from 'node:path';
import { mountPoints } from '@corral/cluster';

/**
 * Returns the disk usage in bytes, counted like `du`. Skips mount points, which on a node expose
 * the whole host. Files that vanish during the scan count as zero.
 */
export async function folderBytes(folder: string, mounted = mountPoints()): Promise<number> {
  return bytesBelow(await realpath(folder).catch(() => folder), mounted);
}

async function bytesBelow(folder: string, mounted: ReadonlySet<string>): Promise<number> {
  const entries = await readdir(folder, { withFileTypes: true }).catch(() => []);
  const sizes = await Promise.all(
    entries.map(async (entry) => {
      const path = join(folder, entry.name);
      if (mounted.has(path)) return 0;
      if (entry.isDirectory()) return bytesBelow(path, mounted);
      return lstat(path).then(
        ({ blocks }) => blocks * 512,
        () => 0,
      );
    }),
  );
  return sizes.reduce((sum, one) => sum + one, 0);
}
