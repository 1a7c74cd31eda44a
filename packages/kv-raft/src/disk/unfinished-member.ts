// Removes what an interrupted or failed creation of a member left in the data directory. The user
// owns that directory, and may have renamed a real member to the same name.
import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { removeTree } from '@corral/kit';
import { realDiskFs } from './disk-fs.js';
import { DiskError } from './errors.js';
import { replayLog } from './replay.js';

/** A new member is built under this name. */
export const unfinishedMemberName = 'member.tmp';

/** The only paths that the creation of a member writes. */
const unfinishedPathPattern =
  /^(snap|snap\/[\da-f-]{33}\.snap(\.first\.tmp)?|wal|wal\/first\.tmp|wal\/0{16}-[\da-f]{16}\.wal)$/;

/**
 * The caller holds the lock of `dataDir`. Rejects with DiskError E_WAL_FOREIGN, and removes nothing,
 * if the directory has any other content, or a log that was used.
 */
export async function removeUnfinishedMember(dataDir: string): Promise<void> {
  const dir = join(dataDir, unfinishedMemberName);
  const stats = lstatSync(dir, { throwIfNoEntry: false });
  if (stats === undefined) return;
  if (!stats.isDirectory() || !(await isUnfinishedMember(dir))) {
    throw new DiskError(
      'E_WAL_FOREIGN',
      `${dir} is in the way of the new member, and holds files that an interrupted start does ` +
        'not leave behind. Move it elsewhere',
      { details: { folder: dir } },
    );
  }
  removeTree(dir);
}

async function isUnfinishedMember(dir: string): Promise<boolean> {
  const paths = readdirSync(dir, { recursive: true, encoding: 'utf8' });
  if (!paths.every((path) => unfinishedPathPattern.test(path))) return false;
  if (!paths.some((path) => path.endsWith('.wal'))) return true;
  try {
    const { tail, torn } = await replayLog(realDiskFs, join(dir, 'wal'));
    return tail.sequence === 1 && torn === undefined;
  } catch (error) {
    if (error instanceof DiskError) return false;
    throw error;
  }
}
