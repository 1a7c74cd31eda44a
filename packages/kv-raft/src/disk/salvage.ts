// Reads what is left of a member that refuses to start: its newest intact snapshot, and the log after
// it up to the first damage. The result may lack acknowledged writes, so it must only seed a new
// cluster.
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { Entry, SnapshotMeta } from '@corral/raft';
import type { ReaderFs } from './disk-fs.js';
import { DiskError } from './errors.js';
import type { MemberPaths } from './member-paths.js';
import { replayUntilDamage } from './replay.js';
import type { ReplayedEntries } from './replayed-entries.js';
import { listSnapshots, snapshotName, verifySnapshot } from './snapshot-file.js';
import type { RecoveredState } from './storage.js';

/** Rejects with DiskError if neither a snapshot nor the start of the log is readable. */
export async function salvageState(
  fs: ReaderFs,
  { memberDir, walDir, snapDir }: MemberPaths,
  logger: Logger,
): Promise<Omit<RecoveredState, 'identity'>> {
  const snapshot = await loadIntactSnapshot(fs, snapDir, logger);
  const base = snapshot?.meta ?? { index: 0, term: 0 };
  const log = await replayUntilDamage(fs, walDir, base.index);
  const entries = log === undefined ? [] : findEntriesAfter(log.entries, base);
  const last = entries.at(-1) ?? base;
  if (last.index === 0) {
    throw new DiskError(
      'E_SNAPSHOT_MISSING',
      `nothing can be salvaged from ${memberDir}: it has no intact snapshot, and the start of ` +
        `the log in ${walDir} is not readable. Use another member or a backup`,
      { details: { folder: walDir, snapFolder: snapDir } },
    );
  }
  logger.warn('salvaged the readable data; any later writes are lost', { lastIndex: last.index });
  const term = Math.max(log?.hardState.term ?? 0, last.term);
  const commit = Math.min(log?.hardState.commit ?? 0, last.index);
  return { hardState: { term, vote: undefined, commit }, snapshot, entries };
}

/** A snapshot holds only committed state, so it is usable even if the log has lost its marker. */
async function loadIntactSnapshot(
  fs: ReaderFs,
  snapDir: string,
  logger: Logger,
): Promise<RecoveredState['snapshot']> {
  for (const marker of await listSnapshots(fs, snapDir)) {
    try {
      const snapshot = await verifySnapshot(fs, join(snapDir, snapshotName(marker)), undefined);
      if (snapshot !== undefined) return snapshot;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn('skipped a snapshot', { error: errorMessage(error) });
    }
  }
  return undefined;
}

/** Returns no entries if the log starts after `base`, or has another leader's entry there. */
function findEntriesAfter(
  log: ReplayedEntries,
  base: Pick<SnapshotMeta, 'index' | 'term'>,
): readonly Entry[] {
  if (log.baseIndex > base.index) return [];
  if (log.baseIndex === base.index) return log.after(base.index);
  const [entryAtBase, ...entries] = log.after(base.index - 1);
  return entryAtBase?.term === base.term ? entries : [];
}
