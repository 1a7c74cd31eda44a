// Reads a member's log and the snapshot that it continues from. Nothing is written, so the files of
// a member that cannot start stay as they are.
import { join } from 'node:path';
import { errorFields } from '@corral/kit/internal';
import type { Logger } from '@corral/kit';
import type { SnapshotMeta } from '@corral/raft';
import type { ReaderFs } from './disk-fs.js';
import { DiskError, replaceMemberAdvice } from './errors.js';
import { replayLog } from './replay.js';
import type { ReplayResult } from './replay.js';
import { parseSnapshotName, readSnapshotFile, snapshotName } from './snapshot-file.js';
import type { Identity, RecoveredState } from './storage.js';

export type MemberPaths = {
  readonly memberDir: string;
  readonly walDir: string;
  readonly snapDir: string;
};

export type StoredState = {
  readonly replay: ReplayResult;
  readonly snapshot: RecoveredState['snapshot'];
  /** The paths of the snapshots that were skipped because they are corrupt. */
  readonly damagedSnapshots: ReadonlySet<string>;
};

export function resolveMemberPaths(dirs: {
  readonly dataDir: string;
  readonly walDir?: string | undefined;
}): MemberPaths {
  const memberDir = join(dirs.dataDir, 'member');
  const walDir = dirs.walDir ?? join(memberDir, 'wal');
  return { memberDir, walDir, snapDir: join(memberDir, 'snap') };
}

/** Rejects with DiskError if the files show that acknowledged data is gone. */
export async function readStoredState(
  fs: ReaderFs,
  paths: MemberPaths,
  logger: Logger,
): Promise<StoredState> {
  const { walDir, snapDir } = paths;
  const snapshots = (await fs.list(snapDir)).flatMap((name) => parseSnapshotName(name) ?? []);
  const newestIndex = Math.max(0, ...snapshots.map(({ index }) => index));
  const damagedSnapshots = new Set<string>();
  let replay = await replayLog(fs, walDir, newestIndex);
  let snapshot = await loadNewestSnapshot(fs, snapDir, replay, damagedSnapshots, logger);
  if ((snapshot?.meta.index ?? 0) < newestIndex) {
    // The newest snapshot is unusable. Replay the entire log, because an older snapshot needs
    // earlier entries.
    replay = await replayLog(fs, walDir);
    snapshot = await loadNewestSnapshot(fs, snapDir, replay, damagedSnapshots, logger);
  }
  if (snapshot === undefined && replay.entries.baseIndex > 0)
    throw snapshotMissingError(paths, replay);
  return { replay, snapshot, damagedSnapshots };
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
  const candidates = (await fs.list(dir))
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

/** Verifies an entire snapshot file, and returns a snapshot that reads its chunks lazily. */
async function verifySnapshot(
  fs: ReaderFs,
  path: string,
  identity: Identity,
): Promise<RecoveredState['snapshot']> {
  let meta: SnapshotMeta | undefined;
  const chunkRanges: { readonly length: number; readonly position: number }[] = [];
  let bytes = 0;
  for await (const item of readSnapshotFile(fs, path, identity)) {
    if ('meta' in item) {
      meta = item.meta;
      continue;
    }
    const { length } = item.chunk;
    chunkRanges.push({ length, position: item.position });
    bytes += length;
  }
  if (meta === undefined) return undefined;
  const chunks = {
    // Chunks are read again when the state is restored, so that a large snapshot is never in memory
    // twice.
    *[Symbol.iterator]() {
      for (const { length, position } of chunkRanges) yield fs.readNow(path, length, position);
    },
  };
  return { meta, chunks, bytes };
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
