// Detects a log that has lost its newest records, by comparing it with the member's other files.
// Only evidence that no crash can leave behind counts.
import { join } from 'node:path';
import type { Logger } from '@corral/kit';
import type { ReaderFs } from './disk-fs.js';
import { listIfExists } from './disk-fs.js';
import { DiskError, replaceMemberAdvice } from './errors.js';
import { logEndMarkerName, readLogEnd } from './log-end-marker.js';
import type { LogEnd } from './log-end-marker.js';
import type { MemberPaths } from './member-paths.js';
import type { SnapshotMarker } from './record.js';
import type { ReplayResult } from './replay.js';
import { parseSegmentName } from './segment.js';
import { listSnapshots, readSnapshotFile, snapshotName } from './snapshot-file.js';
import type { Identity } from './storage.js';

type TailEvidence = {
  readonly logEnd: LogEnd | undefined;
  /** Newest first. */
  readonly snapshots: readonly SnapshotMarker[];
  /** The file names in the log directory. Empty for a separate one, which may have files of an earlier member. */
  readonly logFiles: readonly string[];
};

/** Call this before reading the log, or the files of a running member may be ahead of it. */
export async function collectTailEvidence(
  fs: ReaderFs,
  { memberDir, walDir, snapDir }: MemberPaths,
): Promise<TailEvidence> {
  return {
    logEnd: await readLogEnd(fs, memberDir),
    snapshots: await listSnapshots(fs, snapDir),
    logFiles: walDir === join(memberDir, 'wal') ? await listIfExists(fs, walDir) : [],
  };
}

/** Rejects with E_WAL_DAMAGED if `evidence` proves that the log was once longer. */
export async function rejectLostTail(
  fs: ReaderFs,
  { memberDir, walDir, snapDir }: MemberPaths,
  { logEnd, snapshots, logFiles }: TailEvidence,
  replay: ReplayResult,
  logger: Logger,
): Promise<void> {
  const { lastIndex } = replay.entries;
  const lastSegment = replay.segments.at(-1)?.number ?? 0;
  const lostTailError = (path: string, finding: string): DiskError =>
    new DiskError(
      'E_WAL_DAMAGED',
      `the log in ${walDir} is damaged: it ends at entry ${lastIndex}, but ${path} shows that ` +
        `${finding}. Entries or votes that this member acknowledged may be lost, so it cannot ` +
        `start. Restore the newest log files, or remove this member ${replaceMemberAdvice}`,
      { details: { path, lastReadableIndex: lastIndex } },
    );
  if (logEnd !== undefined && logEnd.records > replay.tail.sequence) {
    throw lostTailError(
      join(memberDir, logEndMarkerName(logEnd)),
      logEnd.segment > lastSegment
        ? `segment ${logEnd.segment} is missing`
        : `segment ${lastSegment} had more records`,
    );
  }
  for (const name of logFiles.filter((file) => file.endsWith('.broken'))) {
    const number = parseSegmentName(name.slice(0, -'.broken'.length))?.number ?? 0;
    if (number > lastSegment)
      throw lostTailError(join(walDir, name), `segment ${number} is missing`);
  }
  for (const snapshot of snapshots.filter(({ index }) => index > lastIndex)) {
    const path = join(snapDir, snapshotName(snapshot));
    if (await isSnapshotOfSoleVoter(fs, path, replay.identity))
      throw lostTailError(path, `it had reached entry ${snapshot.index}`);
    logger.warn('ignoring a snapshot that is ahead of the log and was never installed', {
      path,
      lastIndex,
    });
  }
}

/**
 * Whether this member is the only voter in the snapshot, so that its log must have had the entries.
 * Any other snapshot may be the leader's, which is stored before the log refers to it.
 */
async function isSnapshotOfSoleVoter(
  fs: ReaderFs,
  path: string,
  identity: Identity,
): Promise<boolean> {
  try {
    for await (const item of readSnapshotFile(fs, path, identity)) {
      if ('meta' in item) return item.meta.voters.join() === identity.memberId;
    }
  } catch (error) {
    if (!(error instanceof DiskError) || error.code === 'E_WAL_FOREIGN') throw error;
  }
  return false;
}
