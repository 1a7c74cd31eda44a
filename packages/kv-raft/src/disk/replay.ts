// Replays the WAL, and distinguishes two causes of an invalid record. A write torn by a crash is
// harmless, because it was never acknowledged. Corruption may have lost acknowledged entries.
//
// Each write starts only after the previous one is synced. So a valid record after an invalid one
// proves that the invalid one was acknowledged, and is corrupt.
import { join } from 'node:path';
import { errorMessage } from '@corral/kit';
import type { HardState } from '@corral/raft';
import type { Identity } from './storage.js';
import { listIfExists } from './disk-fs.js';
import type { FileContent, ReaderFs } from './disk-fs.js';
import { DiskError, replaceMemberAdvice } from './errors.js';
import { ReplayedEntries } from './replayed-entries.js';
import { decodeBatch, decodeMarker, readRecord, recordHeaderBytes, recordType } from './record.js';
import type { SnapshotMarker, WalRecord } from './record.js';
import {
  decodeSegmentHeader,
  parseSegmentName,
  segmentHeaderBytes,
  segmentName,
} from './segment.js';

export type SegmentInfo = {
  readonly name: string;
  readonly number: number;
  readonly firstIndex: number;
};

export type ReplayResult = {
  readonly identity: Identity;
  /** The format level of the newest segment. */
  readonly format: number;
  readonly hardState: HardState;
  readonly entries: ReplayedEntries;
  /** The committed snapshots, oldest first. */
  readonly markers: readonly SnapshotMarker[];
  readonly segments: readonly SegmentInfo[];
  readonly tail: {
    readonly offset: number;
    readonly sequence: number;
    readonly crc: number;
    /** The offset of the last record. The previous process may have exited before syncing that record. */
    readonly lastRecordOffset: number;
  };
  /** Partial data that a crash left after the last valid record. It must be zeroed before the log is used. */
  readonly torn:
    | { readonly path: string; readonly offset: number; readonly bytes: number }
    | undefined;
};

type ReplayState = {
  readonly identity: Identity;
  hardState: HardState;
  readonly entries: ReplayedEntries;
  readonly markers: SnapshotMarker[];
  sequence: number;
  crc: number;
};

type SegmentEnd = {
  readonly path: string;
  readonly offset: number;
  readonly lastRecordOffset: number;
  /** The size that the segment declares for itself, or 0 if it declares none. */
  readonly segmentBytes: number;
};

/**
 * The number of extra segments to read even though a snapshot covers them. Lagging followers may
 * need the entries in them, and a running member keeps about this much in memory.
 */
const coveredSegmentsMax = 4;
/** The size of a record's leading length and type fields. */
const recordPrefixBytes = 5;

/**
 * Replays the log without modifying any files. `coveredIndex` is the last index that a snapshot
 * covers. Segments that end before it are skipped, except for the last few, which followers may
 * need. Throws DiskError.
 */
export async function replayLog(
  fs: ReaderFs,
  walDir: string,
  coveredIndex = 0,
): Promise<ReplayResult> {
  const allSegments = await listSegments(fs, walDir);
  rejectMissingSegment(walDir, allSegments);
  const firstNeeded = findFirstNeeded(allSegments, coveredIndex);
  const segments = allSegments.slice(Math.max(0, firstNeeded - coveredSegmentsMax));
  return { ...(await replaySegments(fs, walDir, segments)), segments: allSegments };
}

/**
 * Replays the log after `coveredIndex` as far as it is intact. Returns undefined if the first
 * segment that is needed has no valid header.
 */
export async function replayUntilDamage(
  fs: ReaderFs,
  walDir: string,
  coveredIndex: number,
): Promise<Pick<ReplayResult, 'hardState' | 'entries'> | undefined> {
  const allSegments = await listSegments(fs, walDir);
  const segments = allSegments.slice(findFirstNeeded(allSegments, coveredIndex));
  let partialState: ReplayState | undefined;
  try {
    return await replaySegments(fs, walDir, segments, (state) => {
      partialState = state;
    });
  } catch (error) {
    if (!(error instanceof DiskError) || error.code === 'E_WAL_VERSION') throw error;
    return partialState;
  }
}

function findFirstNeeded(segments: readonly SegmentInfo[], coveredIndex: number): number {
  return Math.max(
    0,
    segments.findLastIndex(({ firstIndex }) => firstIndex <= coveredIndex + 1),
  );
}

/** `onState` receives the state that the replay updates, which stays valid if the replay fails. */
async function replaySegments(
  fs: ReaderFs,
  walDir: string,
  segments: readonly SegmentInfo[],
  onState?: (state: ReplayState) => void,
): Promise<Omit<ReplayResult, 'segments'>> {
  let state: ReplayState | undefined;
  let format = 0;
  let file: FileContent = { bytes: Buffer.alloc(0), used: 0 };
  let end: SegmentEnd = { path: '', offset: 0, lastRecordOffset: 0, segmentBytes: 0 };
  for (const segment of segments) {
    const path = join(walDir, segment.name);
    const previousFile = file;
    file = await fs.readFile(path);
    const header = decodeSegmentHeader(file.bytes, path);
    ({ format } = header);
    state ??= {
      identity: header.identity,
      hardState: { term: 0, vote: undefined, commit: 0 },
      entries: new ReplayedEntries(segment.firstIndex - 1),
      markers: [],
      sequence: header.firstSequence,
      crc: header.previousCrc,
    };
    onState?.(state);
    const name = segmentName(header.number, header.firstIndex);
    if (name !== segment.name)
      throw corruptionError(path, 0, state, `its original name was ${name}`);
    checkSameIdentity(path, header.identity, state.identity);
    if (header.previousCrc !== state.crc) {
      // The checksum chain is broken, so report any garbage at the end of the previous segment as the cause.
      // With an intact chain, such garbage is harmless: it is a partly written record whose erasure was lost in
      // a failed sync.
      if (previousFile.used > end.offset) throw corruptRecordError(end, state);
      throw corruptionError(path, 0, state, 'it does not continue the previous segment');
    }
    end = readSegment(path, file.bytes, state);
  }
  if (state === undefined) {
    throw new DiskError(
      'E_WAL_DAMAGED',
      `${walDir} contains no log segment, so this member cannot start. If the log is stored ` +
        `elsewhere, pass --wal-dir. Otherwise restore it, or remove this member ${replaceMemberAdvice}`,
      { details: { folder: walDir } },
    );
  }
  const { identity, hardState, entries, markers, sequence, crc } = state;
  const { offset, lastRecordOffset } = end;
  const tail = { offset, sequence, crc, lastRecordOffset };
  const torn = findTornTail(end, file, state);
  return { identity, format, hardState, entries, markers, tail, torn };
}

function checkSameIdentity(path: string, actual: Identity, expected: Identity): void {
  if (actual.clusterId === expected.clusterId && actual.memberId === expected.memberId) return;
  throw new DiskError(
    'E_WAL_FOREIGN',
    `${path} belongs to member ${actual.memberId} of cluster ${actual.clusterId}, but the ` +
      `earlier segments belong to member ${expected.memberId} of cluster ` +
      `${expected.clusterId}. Restore the correct files`,
  );
}

async function listSegments(fs: ReaderFs, walDir: string): Promise<SegmentInfo[]> {
  const segments: SegmentInfo[] = [];
  for (const name of (await listIfExists(fs, walDir)).sort()) {
    const parsed = parseSegmentName(name);
    if (parsed !== undefined) segments.push({ name, ...parsed });
  }
  return segments;
}

function rejectMissingSegment(walDir: string, segments: readonly SegmentInfo[]): void {
  for (const [i, segment] of segments.entries()) {
    const previous = segments[i - 1];
    if (previous === undefined || segment.number === previous.number + 1) continue;
    throw new DiskError(
      'E_WAL_DAMAGED',
      `a segment is missing in ${walDir} between ${previous.name} and ${segment.name}. ` +
        'Entries that this member acknowledged may be lost, so it cannot start. Restore ' +
        `the file, or remove this member ${replaceMemberAdvice}`,
    );
  }
}

function readSegment(path: string, bytes: Buffer, state: ReplayState): SegmentEnd {
  let offset = segmentHeaderBytes;
  let lastRecordOffset = 0;
  let segmentBytes = 0;
  for (;;) {
    const record = readRecord(bytes, offset);
    if (record?.sequence !== state.sequence || record.previousCrc !== state.crc) break;
    try {
      segmentBytes = Math.max(segmentBytes, applyRecord(record, state));
    } catch (error) {
      throw corruptionError(path, offset, state, errorMessage(error), error);
    }
    state.sequence += 1;
    state.crc = record.crc;
    lastRecordOffset = offset;
    offset += record.length;
  }
  // Treat a segment without records as corrupt. A crash cannot cause this, because a segment gets its final
  // name only after its first record is durable.
  if (lastRecordOffset === 0)
    throw corruptionError(path, offset, state, 'its first record is missing');
  return { path, offset, lastRecordOffset, segmentBytes };
}

/**
 * Returns the range of bytes after the last valid record if a crash could have left them. Throws if
 * they indicate corruption.
 */
function findTornTail(
  end: SegmentEnd,
  { bytes, used }: FileContent,
  state: ReplayState,
): ReplayResult['torn'] {
  const { path, offset, segmentBytes } = end;
  const isClean = used <= offset;
  // Treat a shortened segment as corrupt, unless zeros after its last record show that no record was cut off. A
  // crash cannot shorten a segment, because its size is durable before it gets its final name.
  if (bytes.length < segmentBytes && (!isClean || bytes.length < offset + recordPrefixBytes)) {
    throw corruptionError(
      path,
      offset,
      state,
      `it is truncated: its original size was ${segmentBytes} bytes`,
    );
  }
  if (isClean) return undefined;
  if (readRecord(bytes, offset) !== undefined) {
    // Report corruption, because this record is complete but out of sequence, which a crash cannot cause.
    throw corruptionError(
      path,
      offset,
      state,
      'the record there does not continue the previous one',
    );
  }
  const laterOffset = findLaterRecord(bytes, offset, state.sequence);
  if (laterOffset !== undefined) throw corruptRecordError(end, state, laterOffset);
  return { path, offset, bytes: used - offset };
}

/** Applies a record to `state`. Returns the segment size that the record declares, or 0 if it declares none. */
function applyRecord(record: WalRecord, state: ReplayState): number {
  if (record.type === recordType.snapshotMarker) {
    const marker = decodeMarker(record.payload);
    const lastIndex = state.entries.lastIndex;
    if (marker.index > lastIndex) {
      throw new Error(
        `a snapshot of entry ${marker.index} is newer than the log, which ends at ${lastIndex}`,
      );
    }
    state.markers.push(marker);
    return 0;
  }
  if (record.type !== recordType.batch) {
    throw new Error(`the record has the unknown type ${record.type}`);
  }
  const batch = decodeBatch(record.payload);
  if (batch.installed !== undefined) {
    const { index, term } = batch.installed;
    state.markers.push({ index, term });
    state.entries.reset(index);
  }
  for (const block of batch.blocks) state.entries.add(block);
  const { hardState = state.hardState, segmentBytes = 0 } = batch;
  if (hardState.term < state.hardState.term) throw new Error('the term decreases');
  state.hardState = hardState;
  return segmentBytes;
}

/**
 * Searches from `start` for a valid record with a sequence number above `sequence`, and returns its
 * offset. Such a record proves corruption, because a torn write cannot leave one.
 */
function findLaterRecord(bytes: Buffer, start: number, sequence: number): number | undefined {
  for (let offset = start; offset + recordHeaderBytes < bytes.length; offset += 1) {
    // Rule out implausible sequence numbers before computing the checksum.
    const candidateSequence =
      bytes.readUInt32BE(offset + 5) * 4_294_967_296 + bytes.readUInt32BE(offset + 9);
    if (candidateSequence <= sequence || candidateSequence > sequence + bytes.length) continue;
    if (readRecord(bytes, offset) !== undefined) return offset;
  }
  return undefined;
}

function corruptRecordError(
  { path, offset }: SegmentEnd,
  state: ReplayState,
  laterOffset?: number,
): DiskError {
  const suffix =
    laterOffset === undefined ? '' : `, and a valid record follows at offset ${laterOffset}`;
  return corruptionError(path, offset, state, `the record there is damaged${suffix}`);
}

function corruptionError(
  path: string,
  offset: number,
  state: ReplayState,
  reason: string,
  cause?: unknown,
): DiskError {
  const lastIndex = state.entries.lastIndex;
  return new DiskError(
    'E_WAL_DAMAGED',
    `${path} is damaged at offset ${offset}: ${reason}. Entries up to ${lastIndex} are readable; ` +
      'later entries that this member acknowledged may be lost, so it cannot start. Remove ' +
      'this member ' +
      replaceMemberAdvice,
    { cause, details: { path, offset, lastReadableIndex: lastIndex } },
  );
}
