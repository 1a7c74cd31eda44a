// Applies a node's undo records, to leave its files as a power loss might. The possible outcomes are the same
// as in sim/src/disk/disk-tree.ts. Here, however, it is rare that all unsynced data survives, because an
// ordinary kill already has that outcome.
import {
  accessSync,
  chmodSync,
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  openSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmdirSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Prng } from '@corral/kit';
import { isWithin } from '../../../model/mounts/path-overlap.js';
import type { PowerLossResult } from '../../../model/runtime/machine-faults.js';
import { UndoLog, statEntry, suspensionFileName } from './undo-log.js';
import type { DataChange, EntryChange, UndoRecord } from './undo-log.js';

/** The locations of a node's files and of their undo records. The paths must not contain symlinks. */
export type DiskLocation = {
  readonly root: string;
  readonly undoDir: string;
  /**
   * The paths at which the user's files are mounted. These files are not on the node's disk, so disk faults
   * do not affect them.
   */
  readonly mountPaths?: readonly string[];
};

type Outcome = keyof PowerLossResult;
type DataUndo = DataChange & { readonly before: Buffer };
type EntryUndo = EntryChange & UndoRecord;
type Range = readonly [from: number, to: number];

const sectorBytes = 512;

/**
 * Simulates a power loss by undoing a random part of the unsynced changes. No process may be using the files.
 * The result counts the kept, torn and lost writes, but not changes to directories.
 */
export function undoUnsyncedChanges({ root, undoDir }: DiskLocation, prng: Prng): PowerLossResult {
  throwIfNotRecording(undoDir);
  const log = new UndoLog(undoDir);
  log.recover();
  const writesByInode = new Map<string, DataUndo[]>();
  const entries: EntryUndo[] = [];
  for (const record of log.records) {
    const content = log.read(record);
    if (content === undefined) continue;
    const { change, before } = content;
    const [inode = ''] = record.owners;
    if (change.kind === 'entry') entries.push({ ...change, ...record });
    else writesByInode.set(inode, [...(writesByInode.get(inode) ?? []), { ...change, before }]);
  }
  const outcomes: Outcome[] = [];
  // Undo the writes before the directory changes, while each file is still at the path that the undo log has
  // for it.
  for (const [inode, writes] of writesByInode) {
    const path = log.locate(inode);
    if (path !== undefined && (isConfined(path, root) || isConfined(path, undoDir)))
      outcomes.push(...undoWrites(path, writes, prng.fork(basename(path))));
  }
  // Keep a random number of the oldest directory changes, and undo the rest. File systems persist these changes
  // in order, so only the latest ones can be lost.
  const keptCount = prng.below(entries.length + 1);
  for (const entry of entries.slice(keptCount).toReversed())
    undoEntry(entry, log.keptPath(entry.sequence), root);
  log.clear();
  const result = { keptWrites: 0, tornWrites: 0, lostWrites: 0 };
  for (const outcome of outcomes) result[outcome] += 1;
  return result;
}

function throwIfNotRecording(undoDir: string): void {
  const message = `its writes were not being recorded, so it was only killed; make sure that ${undoDir} is writable and its disk has space`;
  try {
    accessSync(undoDir, constants.W_OK);
  } catch (cause) {
    throw new Error(message, { cause });
  }
  if (statEntry(join(undoDir, suspensionFileName)) !== undefined) throw new Error(message);
}

/**
 * Whether `path` is in an existing directory within `root`, with no symlink on the way. A node's programs
 * could have replaced a directory with a symlink that points outside the node.
 */
function isConfined(path: string, root: string): boolean {
  const dir = dirname(path);
  return isWithin(dir, root) && statEntry(dir) !== undefined && realpathSync.native(dir) === dir;
}

function undoWrites(path: string, writes: readonly DataUndo[], prng: Prng): readonly Outcome[] {
  const listLostRanges = chooseLoss(writes.length, prng);
  const fd = openForWriting(path);
  try {
    let isTailLost = true;
    return [...writes.entries()].reverse().map(([index, write]): Outcome => {
      const { position, before, sizeBefore } = write;
      // Clamp the length to the file's size, because the undo record may cover more than was written.
      const sizeMax = Math.max(fstatSync(fd).size, sizeBefore, position);
      const length = Math.min(write.length, sizeMax - position);
      const ranges = listLostRanges(index, [position, position + length]);
      const lostBytes = ranges.reduce((sum, [from, to]) => sum + to - from, 0);
      for (const [from, to] of ranges) {
        const bytes = Buffer.alloc(to - from);
        bytes.set(before.subarray(from - position, to - position));
        writeSync(fd, bytes, 0, bytes.length, from);
      }
      isTailLost &&= lostBytes === length;
      if (isTailLost) ftruncateSync(fd, sizeBefore);
      if (lostBytes === 0) return 'keptWrites';
      return lostBytes === length ? 'lostWrites' : 'tornWrites';
    });
  } finally {
    closeSync(fd);
  }
}

/**
 * Opens a file for writing, even if its mode is read-only. Such a file can have unsynced writes, because a
 * program can write to a read-only file that it has just created.
 */
function openForWriting(path: string): number {
  const stats = statEntry(path);
  const mode = Number(stats?.mode) & 0o7777;
  const isReadOnly = stats?.isFile() === true && (mode & constants.S_IWUSR) === 0;
  if (isReadOnly) chmodSync(path, mode | constants.S_IWUSR);
  try {
    return openSync(path, constants.O_WRONLY | constants.O_NOFOLLOW);
  } finally {
    if (isReadOnly) chmodSync(path, mode);
  }
}

/**
 * Chooses at random how a file loses its `count` unsynced writes: completely, from some byte onward, or in
 * random sectors. Returns a function that lists the lost ranges of each write.
 */
function chooseLoss(count: number, prng: Prng): (index: number, range: Range) => readonly Range[] {
  const mode = prng.next();
  if (mode < 0.5) return (_index, range) => [range];
  if (mode < 0.75) {
    const tornIndex = prng.below(count);
    return (index, [from, to]) => {
      if (index < tornIndex) return [];
      return [[index === tornIndex ? from + prng.below(to - from) : from, to]];
    };
  }
  return (_index, [from, to]) => {
    const ranges: Range[] = [];
    for (let start = from - (from % sectorBytes); start < to; start += sectorBytes)
      if (prng.next() < 0.5)
        ranges.push([Math.max(from, start), Math.min(to, start + sectorBytes)]);
    return ranges;
  };
}

/**
 * Undoes the creation, removal or renaming of a directory entry. Does nothing if the change is not visible on
 * disk, for example because the process died before making it.
 */
function undoEntry(
  { from, to, owners, subjects }: EntryUndo,
  backupPath: string,
  root: string,
): void {
  const isInRecordedDir = (path: string | undefined): boolean =>
    path === undefined ||
    (isConfined(path, root) && owners.includes(String(statEntry(dirname(path))?.ino)));
  if (!isInRecordedDir(from) || !isInRecordedDir(to)) return;
  if (from !== undefined && statEntry(from) !== undefined) return;
  const hasBackup = statEntry(backupPath) !== undefined;
  if (to === undefined) {
    if (from !== undefined && hasBackup) renameSync(backupPath, from);
    return;
  }
  const stats = statEntry(to);
  if (stats === undefined || String(stats.ino) !== subjects[0]) return;
  if (from !== undefined) renameSync(to, from);
  else if (!stats.isDirectory()) unlinkSync(to);
  // Keep a directory that is not empty. Its remaining entries were synced, or belong to another program.
  else if (readdirSync(to).length > 0) return;
  else rmdirSync(to);
  if (hasBackup) renameSync(backupPath, to);
}
