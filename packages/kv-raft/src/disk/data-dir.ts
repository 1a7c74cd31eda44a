// Inspects a data directory, creates a new member in it, and reopens an existing one. The
// layout matches etcd's: member/wal and member/snap, with mode 0700.
import { existsSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { systemErrorCode } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import type { Entry, HardState } from '@corral/raft';
import { catchUpBytesMax, catchUpEntries } from './storage.js';
import type { Identity, RecoveredState, StorageMetrics } from './storage.js';
import type { DiskFs } from './disk-fs.js';
import { realDiskFs } from './disk-fs.js';
import { DiskError, accessError, isOutOfSpace } from './errors.js';
import { FileStorage } from './file-storage.js';
import { LogEndMarker } from './log-end-marker.js';
import { resolveMemberPaths } from './member-paths.js';
import type { MemberDirs } from './member-paths.js';
import { encodeBatch, encodeRecord, recordType } from './record.js';
import { replayLog } from './replay.js';
import type { ReplayResult } from './replay.js';
import { ReserveFile } from './reserve.js';
import { encodeSegmentHeader, parseSegmentName, segmentName } from './segment.js';
import {
  requiredLevelForEntries,
  requiredLevelForSnapshot,
  formatLevel,
  firstVersionWithV3,
} from './format-level.js';
import { hasExtraSections } from './state-snapshot.js';
import { createSnapshotFile } from './snapshot-file.js';
import { readStoredState } from './stored-state.js';
import type { StoredState } from './stored-state.js';
import { removeUnfinishedMember, unfinishedMemberName } from './unfinished-member.js';
import { Wal } from './wal.js';
import type { WalOptions } from './wal.js';

export type { MemberDirs } from './member-paths.js';

export type DataDirOptions = MemberDirs & {
  readonly clock: Clock;
  readonly logger: Logger;
  readonly pid: number;
  readonly segmentBytes?: number;
  /** Disk space to reserve for use when the disk is full. */
  readonly reserveBytes?: number;
  readonly maxSnapshots?: number;
  readonly maxWals?: number;
  /** How many entries from before the last snapshot are recovered. */
  readonly keptEntries?: number;
  readonly fs?: DiskFs;
  readonly metrics?: StorageMetrics | undefined;
  /** Called before each WAL write. Throws if another process now holds the directory. */
  readonly confirmHeld?: (() => void) | undefined;
};

type DataDirContent = 'empty' | 'member' | 'proxy' | 'both';

const defaultSegmentBytes = 8 * 1024 * 1024;
/** The first segment is small, so that a new member can serve requests without first preallocating 8 MiB. */
const firstSegmentBytesMax = 256 * 1024;
const defaultReserveBytes = 4 * 1024 * 1024;
export const spacePollIntervalMs = 1_000;

/**
 * The name of an empty file that tells the user which Corral version can read this log. An older
 * version logs the names of unrecognized files before it rejects the directory, so the user sees
 * this one.
 */
const versionMarkerName = `needs-corral-${firstVersionWithV3}`;

/** The prefix of the names of all lock files. */
export const lockName = '.corral-lock';

/** Classifies a data directory by its subdirectories. A missing directory counts as empty. */
export function inspectDataDir(dataDir: string): {
  readonly content: DataDirContent;
  /** Directory entries that belong to neither a member nor a proxy. */
  readonly unknownFiles: readonly string[];
} {
  let names: string[] = [];
  try {
    names = readdirSync(dataDir);
  } catch (error) {
    if (systemErrorCode(error) !== 'ENOENT') throw accessError('access', dataDir, error);
  }
  const hasMember = names.includes('member');
  const hasProxy = names.includes('proxy');
  const knownNames = [
    'member',
    'proxy',
    'fixtures',
    unfinishedMemberName,
    'discovery.json',
    'taken-over.json',
    versionMarkerName,
  ];
  const unknownFiles = names.filter(
    (name) => !knownNames.includes(name) && !name.startsWith(lockName),
  );
  const content =
    hasMember && hasProxy ? 'both' : hasMember ? 'member' : hasProxy ? 'proxy' : 'empty';
  return { content, unknownFiles };
}

/**
 * Throws DiskError if a data directory without a member shows that it once had one. Call this before
 * founding a new cluster there, which would hide the loss.
 */
export function rejectLostMember(dataDir: string): void {
  const path = join(dataDir, versionMarkerName);
  // Ignore the version marker if an unfinished member exists, because an interrupted creation can leave the
  // marker behind too.
  if (!existsSync(path) || existsSync(join(dataDir, unfinishedMemberName))) return;
  throw new DiskError(
    'E_WAL_DAMAGED',
    `${join(dataDir, 'member')} is missing, but ${path} shows that a member has stored data ` +
      'there. Restore the directory, or add this member to its cluster again and start it ' +
      'with --initial-cluster-state existing. To found a new cluster instead, empty or from ' +
      `--initial-data, delete ${path}`,
    { details: { path } },
  );
}

/**
 * Creates a new member on disk with the given initial log. The member is built under a temporary
 * name and then renamed, so member/ only exists once it is complete. Throws DiskError.
 */
export async function createMember(options: DataDirOptions, member: NewMember): Promise<void> {
  try {
    await buildMember(options, member);
  } catch (error) {
    if (error instanceof DiskError) throw error;
    throw accessError('create a member in', options.dataDir, error);
  }
}

export type NewMember = {
  readonly identity: Identity;
  readonly hardState: HardState;
  readonly snapshot?: RecoveredState['snapshot'];
  readonly entries: readonly Entry[];
};

async function buildMember(options: DataDirOptions, member: NewMember): Promise<void> {
  const { dataDir, fs = realDiskFs, segmentBytes = defaultSegmentBytes } = options;
  const tempDir = join(dataDir, unfinishedMemberName);
  // Remove what an interrupted creation left behind. Check for unrelated files first only on the real file
  // system, because an injected one cannot contain any.
  await (fs === realDiskFs ? removeUnfinishedMember(dataDir) : fs.remove(tempDir));
  await fs.makeDirectory(join(tempDir, 'snap'));
  let format = requiredLevelForEntries(member.entries);
  const walDir = options.walDir ?? join(tempDir, 'wal');
  await fs.makeDirectory(walDir);
  if (options.walDir !== undefined) await rejectForeignLog(fs, options.walDir, member);
  const { identity, hardState, snapshot, entries } = member;
  const installed = snapshot?.meta;
  if (snapshot !== undefined) {
    const { meta, chunks } = snapshot;
    const snapDir = join(tempDir, 'snap');
    const writer = await createSnapshotFile({ fs, dir: snapDir, identity, meta, token: 'first' });
    for (const chunk of chunks) {
      format = Math.max(format, requiredLevelForSnapshot(meta, hasExtraSections(chunk)));
      await writer.write(chunk);
    }
    await writer.finish();
  }
  const firstIndex = (installed?.index ?? 0) + 1;
  if (format > formatLevel.v2) await writeVersionMarker(fs, dataDir);
  const header = { format, identity, number: 0, firstIndex, previousCrc: 0, firstSequence: 0 };
  const runs = entries.length === 0 ? [] : [entries];
  const preallocatedBytes = Math.min(segmentBytes, firstSegmentBytesMax);
  const batch = encodeBatch({ hardState, installed, runs, segmentBytes: preallocatedBytes });
  const { bytes } = encodeRecord(recordType.batch, 0, 0, batch);
  const tempPath = join(walDir, 'first.tmp');
  await fs.remove(tempPath);
  const file = await fs.open(tempPath, 'create');
  const initialBytes = Buffer.concat([encodeSegmentHeader(header), bytes]);
  const fileSize = Math.max(initialBytes.length, preallocatedBytes);
  await file.writeAt(
    Buffer.concat([initialBytes, Buffer.alloc(fileSize - initialBytes.length)]),
    0,
  );
  await file.sync();
  await file.close();
  await fs.rename(tempPath, join(walDir, segmentName(0, firstIndex)));
  await fs.syncDirectory(walDir);
  await fs.syncDirectory(tempDir);
  await fs.rename(tempDir, join(dataDir, 'member'));
  await fs.syncDirectory(dataDir);
  await fs.syncDirectory(dirname(dataDir));
}

async function writeVersionMarker(fs: DiskFs, dataDir: string): Promise<void> {
  const path = join(dataDir, versionMarkerName);
  if (await fs.exists(path)) return;
  await (await fs.open(path, 'create')).close();
  await fs.syncDirectory(dataDir);
}

/**
 * Rejects with E_WAL_FOREIGN if the separate WAL directory (--wal-dir) already contains a log.
 * There is one exception: an earlier attempt to create this same member may have left an unused
 * log. That log is removed.
 */
async function rejectForeignLog(fs: DiskFs, walDir: string, member: NewMember): Promise<void> {
  const segments = (await fs.list(walDir)).filter((name) => parseSegmentName(name) !== undefined);
  if (segments.length === 0) return;
  const { identity, entries, tail, torn } = await replayLog(fs, walDir);
  const isSameMember =
    identity.clusterId === member.identity.clusterId &&
    identity.memberId === member.identity.memberId;
  const isUnused = tail.sequence === 1 && torn === undefined;
  if (
    !isSameMember ||
    !isUnused ||
    entries.lastIndex - entries.baseIndex !== member.entries.length
  ) {
    throw new DiskError(
      'E_WAL_FOREIGN',
      `the log directory ${walDir} contains the log of member ${identity.memberId} of ` +
        `cluster ${identity.clusterId}, but the data directory contains no member. Restore ` +
        'the data directory that belongs to this log, or specify an empty log directory',
      { details: { folder: walDir } },
    );
  }
  for (const name of segments) await fs.remove(join(walDir, name));
}

/**
 * Opens a member's directory and recovers everything that was acknowledged. Rejects with DiskError
 * if that is not possible.
 */
export async function openMember(
  options: DataDirOptions,
  release: () => void,
): Promise<{ readonly recovered: RecoveredState; readonly storage: FileStorage }> {
  const { dataDir, clock, logger, fs = realDiskFs, reserveBytes = defaultReserveBytes } = options;
  const reserve = new ReserveFile(fs, join(dataDir, 'member'), reserveBytes);
  for (let hasWarned = false; ; hasWarned = true) {
    try {
      return await openFiles({ ...options, reserveBytes }, reserve, release);
    } catch (error) {
      if (error instanceof DiskError) throw error;
      if (!isOutOfSpace(error)) throw accessError('read', dataDir, error);
    }
    // Startup also writes to disk, so free the reserved space and retry.
    if (await reserve.release()) continue;
    if (!hasWarned)
      logger.warn('disk is full: the member will start when space is available', { dataDir });
    await clock.sleep(spacePollIntervalMs);
  }
}

async function openFiles(
  options: DataDirOptions & { readonly reserveBytes: number },
  reserve: ReserveFile,
  release: () => void,
): Promise<{ readonly recovered: RecoveredState; readonly storage: FileStorage }> {
  const { dataDir, clock, logger, reserveBytes, fs = realDiskFs } = options;
  const segmentBytes = options.segmentBytes ?? defaultSegmentBytes;
  const paths = resolveMemberPaths(options);
  const { memberDir, walDir, snapDir } = paths;
  const stored = await readStoredState(fs, paths, logger);
  await repairFiles(fs, snapDir, stored, logger);
  const { replay, snapshot } = stored;
  const { identity, tail, hardState, markers, segments } = replay;
  const snapshotIndex = snapshot?.meta.index ?? 0;
  // Sync the directories, in case the previous process was killed before it did. A file can be lost
  // until its directory entry is durable.
  const dirsToSync = [walDir, dirname(walDir), memberDir, dataDir, dirname(dataDir)];
  for (const dir of new Set(dirsToSync)) await fs.syncDirectory(dir);
  // Open the segment only after the other disk operations. If one of them runs out of space,
  // startup is retried, and the segment would be opened twice.
  const lastSegment = await openLastSegment(fs, walDir, replay);
  let storage: FileStorage | undefined = undefined;
  const wal = new Wal({
    fs,
    dir: walDir,
    identity,
    format: replay.format,
    beforeFormatUpgrade: () => writeVersionMarker(fs, dataDir),
    clock,
    segmentBytes,
    ...lastSegment,
    segments,
    tail,
    lastIndex: replay.entries.lastIndex,
    hardState,
    markers,
    logEndMarker: new LogEndMarker(fs, memberDir, stored.logEnd),
    reserve,
    reserveBytes,
    onSpace: (state) => storage?.reportSpace(state),
    onFailure: (failure) => storage?.reportFailure(failure),
    metrics: options.metrics,
    confirmHeld: options.confirmHeld,
  });
  storage = new FileStorage({
    fs,
    wal,
    snapDir,
    identity,
    clock,
    logger,
    maxSnapshots: options.maxSnapshots ?? 5,
    maxWals: options.maxWals ?? 5,
    markers,
    reserve,
    release,
    metrics: options.metrics,
  });
  const recovered: RecoveredState = {
    identity,
    hardState: { ...hardState, commit: Math.max(hardState.commit, snapshotIndex) },
    snapshot,
    // The log files hold more old entries than needed. Keep only as many as a running member keeps
    // in memory for lagging followers.
    entries: replay.entries.after(snapshotIndex, {
      entriesMax: options.keptEntries ?? catchUpEntries,
      bytesMax: catchUpBytesMax,
    }),
  };
  return { recovered, storage };
}

/** Cleans up the partial writes of a crash, and moves damaged snapshots aside. */
async function repairFiles(
  fs: DiskFs,
  snapDir: string,
  { replay, damagedSnapshots }: StoredState,
  logger: Logger,
): Promise<void> {
  if (replay.torn !== undefined) await clearTornTail(fs, replay.torn, logger);
  if (!(await fs.exists(snapDir))) await fs.makeDirectory(snapDir);
  await removeTempFiles(fs, snapDir);
  for (const path of damagedSnapshots) await fs.rename(path, `${path}.broken`);
}

/**
 * Opens the last segment and makes its last record durable, in case the previous process died
 * before it synced the record.
 *
 * The record is rewritten, not just synced. After a failed sync, the page cache holds bytes that
 * are not on disk, and a second sync succeeds without writing them.
 */
async function openLastSegment(
  fs: DiskFs,
  walDir: string,
  replay: ReplayResult,
): Promise<Pick<WalOptions, 'file' | 'fileBytes'>> {
  const file = await fs.open(join(walDir, replay.segments.at(-1)?.name ?? ''), 'durable');
  const { lastRecordOffset, offset } = replay.tail;
  try {
    await file.writeAt(
      await file.readAt(offset - lastRecordOffset, lastRecordOffset),
      lastRecordOffset,
    );
    // Sync the whole file, because its earlier records may not be on disk yet if the directory was just copied
    // here.
    await file.sync();
    return { file, fileBytes: await file.size() };
  } catch (error) {
    await file.close();
    throw error;
  }
}

/** Removes the temporary files of snapshots that were being written or received during a crash. */
async function removeTempFiles(fs: DiskFs, dir: string): Promise<void> {
  for (const name of await fs.list(dir)) {
    if (name.endsWith('.tmp')) await fs.remove(join(dir, name));
  }
}

/**
 * Copies the segment to a `.broken` file, then zeroes the partially written record at its end. Such
 * a torn tail is the normal result of a crash, not corruption.
 */
async function clearTornTail(
  fs: DiskFs,
  torn: NonNullable<ReplayResult['torn']>,
  logger: Logger,
): Promise<void> {
  const { path, offset, bytes } = torn;
  await fs.copy(path, `${path}.broken`);
  const file = await fs.open(path, 'existing');
  try {
    // The later sync in `openLastSegment` makes this write durable.
    await file.writeAt(Buffer.alloc(bytes), offset);
  } finally {
    await file.close();
  }
  logger.warn('removed an incomplete record from the end of the log; it was never acknowledged', {
    path,
    offset,
    bytes,
    copy: `${path}.broken`,
  });
}
