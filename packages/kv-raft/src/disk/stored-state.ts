// Reads a member's log and the snapshot that it continues from. Nothing is written, so the files of
// a member that cannot start stay as they are.
import { join } from 'node:path';
import { errorFields } from '@corral/kit';
import type { Logger } from '@corral/kit';
import { listIfExists } from './disk-fs.js';
import type { ReaderFs } from './disk-fs.js';
import { DiskError, replaceMemberAdvice } from './errors.js';
import type { LogEnd } from './log-end-marker.js';
import { collectTailEvidence, rejectLostTail } from './lost-tail.js';
import type { MemberPaths } from './member-paths.js';
import { replayLog } from './replay.js';
import type { ReplayResult } from './replay.js';
import { snapshotName, verifySnapshot } from './snapshot-file.js';
import type { RecoveredState } from './storage.js';

export type StoredState = {
  readonly replay: ReplayResult;
  readonly snapshot: RecoveredState['snapshot'];
  /** The paths of the snapshots that were skipped because they are corrupt. */
  readonly damagedSnapshots: ReadonlySet<string>;
  readonly logEnd: LogEnd | undefined;
};

/** Rejects with DiskError if the files show that acknowledged data is gone. */
export async function readStoredState(
  fs: ReaderFs,
  paths: MemberPaths,
  logger: Logger,
): Promise<StoredState> {
  const { walDir, snapDir } = paths;
  const evidence = await collectTailEvidence(fs, paths);
  const newestIndex = evidence.snapshots[0]?.index ?? 0;
  const damagedSnapshots = new Set<string>();
  let replay = await replayLog(fs, walDir, newestIndex);
  await rejectLostTail(fs, paths, evidence, replay, logger);
  let snapshot = await loadNewestSnapshot(fs, snapDir, replay, damagedSnapshots, logger);
  if ((snapshot?.meta.index ?? 0) < newestIndex) {
    // The newest snapshot is unusable. Replay the entire log, because an older snapshot needs
    // earlier entries.
    replay = await replayLog(fs, walDir);
    snapshot = await loadNewestSnapshot(fs, snapDir, replay, damagedSnapshots, logger);
  }
  if (snapshot === undefined && replay.entries.baseIndex > 0)
    throw snapshotMissingError(paths, replay);
  return { replay, snapshot, damagedSnapshots, logEnd: evidence.logEnd };
}

/**
 * Loads the newest usable snapshot. It must be recorded in the WAL and intact, and the log must
 * continue from it without a gap. Adds the paths of corrupt files to `damagedSnapshots`.
 */
async function loadNewestSnapshot(
  fs: ReaderFs,
  dir: string,
  replay: ReplayResult,
  damagedSnapshots: Set<string>,
  logger: Logger,
): Promise<RecoveredState['snapshot']> {
  const { baseIndex } = replay.entries;
  const usableMarkers = replay.markers.filter(({ index }) => index >= baseIndex);
  const markedNames = new Set(usableMarkers.map(snapshotName));
  // Snapshot file names sort by term and index.
  const candidates = (await listIfExists(fs, dir))
    .filter((name) => markedNames.has(name))
    .sort()
    .reverse();
  for (const name of candidates) {
    const path = join(dir, name);
    if (damagedSnapshots.has(path)) continue;
    try {
      const snapshot = await verifySnapshot(fs, path, replay.identity);
      if (snapshot !== undefined) return snapshot;
    } catch (error) {
      if (!(error instanceof DiskError) || error.code === 'E_WAL_FOREIGN') throw error;
      damagedSnapshots.add(path);
      logger.error('a snapshot is damaged; trying the previous one', {
        path,
        ...errorFields(error),
      });
    }
  }
  return undefined;
}

function snapshotMissingError({ walDir, snapDir }: MemberPaths, replay: ReplayResult): DiskError {
  return new DiskError(
    'E_SNAPSHOT_MISSING',
    `the log in ${walDir} starts at entry ${replay.entries.baseIndex + 1} and no valid ` +
      `snapshot in ${snapDir} covers the earlier entries. This member cannot start: ` +
      `remove it ${replaceMemberAdvice}`,
    { details: { folder: walDir, snapFolder: snapDir, baseIndex: replay.entries.baseIndex } },
  );
}
