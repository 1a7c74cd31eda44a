// The undo records of a node's unsynced changes. Each is a file, so that it outlives the process
// that made the change. A change without a record counts as durable, so whatever goes wrong here,
// deleting records is safe.
//
// Each inode that a record refers to has a stamp: its path, and its ctime after the last recorded
// change. If the stamp does not match, another program has changed the inode, and its records are void.
import {
  closeSync,
  constants,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readdirSync,
  readlinkSync,
  rmSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import type { BigIntStats } from 'node:fs';
import { join } from 'node:path';

/** A write or truncation. The record also holds the bytes that the range had before. */
export type DataChange = {
  readonly kind: 'data';
  readonly position: number;
  readonly length: number;
  readonly sizeBefore: number;
};

/** A change to a directory entry. A creation has only `to`, a removal has only `from`, and a rename has both. */
export type EntryChange = { readonly kind: 'entry'; readonly from?: string; readonly to?: string };

/** The metadata of an undo record, which is encoded in the record's file name. */
export type UndoRecord = {
  readonly name: string;
  readonly sequence: number;
  /** The disk space that the record's saved data uses. */
  readonly bytes: number;
  /** The inodes whose sync makes the change durable. */
  readonly owners: readonly string[];
  /** The inodes that a directory change creates, moves or removes. */
  readonly subjects: readonly string[];
};

type NewRecord = Pick<UndoRecord, 'owners' | 'subjects'> & {
  readonly change: DataChange | EntryChange;
  readonly before?: Buffer;
  /** The path of a file or tree that the change deletes. The log saves a backup of it with hard links. */
  readonly deleted?: string | undefined;
};

/** An inode's path and ctime after its last recorded change. `ctimeNs` is absent while a change is in progress. */
type Stamp = { readonly path: string; readonly ctimeNs?: string };

/** Beyond these limits the oldest changes become durable, as if the kernel had written them back. */
export const undoLimits = { records: 512, bytes: 256 * 1024 * 1024 };
/** This file in the undo directory exists while changes are not being recorded. */
export const suspensionFileName = 'suspended';
/**
 * If a process dies during a change, the inode's new ctime is unknown. Unless its killer has called
 * `endInterruptedChanges`, a ctime up to this long after the start of the change is attributed to that change,
 * and not to another program.
 */
const changeDurationMaxNs = 1_000_000_000n;
const recordPattern = /^(\d+)_(\d+)_([\d-]+)_([\d-]*)$/;

export class UndoLog {
  readonly #dir: string;
  #records: UndoRecord[] = [];
  #stampedInodes = new Set<string>();
  /** The number of changes in progress, by inode. */
  readonly #changeCounts = new Map<string, number>();
  #lastSequence = 0;

  constructor(dir: string) {
    this.#dir = dir;
  }

  /** The undo records, oldest first. */
  get records(): readonly UndoRecord[] {
    return this.#records;
  }

  get lastSequence(): number {
    return this.#lastSequence;
  }

  isTracked(inode: string): boolean {
    return this.#stampedInodes.has(inode);
  }

  /** Lists the records again, because another process may have added some. */
  refresh(): void {
    const names = readdirSync(this.#dir);
    this.#records = names.flatMap(parseRecordName).sort((a, b) => a.sequence - b.sequence);
    this.#stampedInodes = new Set(names.flatMap((name) => /^\d+(?=\.stamp$)/.exec(name) ?? []));
    this.#lastSequence = Math.max(this.#lastSequence, this.#records.at(-1)?.sequence ?? 0);
  }

  /**
   * Loads the records from disk. Deletes the records of inodes that another program has changed, and any
   * incomplete files that a killed process has left.
   */
  recover(): void {
    this.refresh();
    const inodes = this.#records.flatMap(({ owners, subjects }) => [...owners, ...subjects]);
    for (const inode of new Set(inodes)) if (this.locate(inode) === undefined) this.forget(inode);
    // Otherwise the kill of the next process would count these changes as its own.
    this.#endChangesInProgress();
    this.#removeUnusedStamps();
    const backupNames = new Set(this.#records.map(({ sequence }) => `${sequence}.kept`));
    for (const name of readdirSync(this.#dir))
      if (name.endsWith('.kept') && !backupNames.has(name)) deleteBackup(join(this.#dir, name));
  }

  /** Records the ctimes that a killed process has left. Call this before another program can change its files. */
  endInterruptedChanges(): void {
    this.refresh();
    this.#endChangesInProgress();
  }

  /** Returns the inode's path, or undefined if it is gone or another program has changed it. */
  locate(inode: string): string | undefined {
    const stamp = this.#readStamp(inode);
    const stats = stamp && statEntry(stamp.path);
    if (stamp === undefined || stats === undefined || String(stats.ino) !== inode) return undefined;
    const isUnchanged =
      stamp.ctimeNs === undefined
        ? stats.ctimeNs <= (statEntry(this.#stampPath(inode))?.mtimeNs ?? 0n) + changeDurationMaxNs
        : stamp.ctimeNs === String(stats.ctimeNs);
    return isUnchanged ? stamp.path : undefined;
  }

  /**
   * Call this before changing an inode, and `endChange` afterwards. Without its `path`, the inode's
   * records are void if the process dies in between.
   */
  startChange(inode: string, path?: string): void {
    const count = this.#changeCounts.get(inode) ?? 0;
    this.#changeCounts.set(inode, count + 1);
    if (count === 0 && this.locate(inode) === undefined) this.forget(inode);
    if (path !== undefined) this.#writeStamp(inode, { path });
  }

  /**
   * Ends a change that `startChange` began, and records the inode's new path and ctime. `paths` lists where
   * the inode may be now.
   */
  endChange(inode: string, paths: readonly string[]): void {
    const count = this.#changeCounts.get(inode) ?? 0;
    if (count > 1) {
      this.#changeCounts.set(inode, count - 1);
      return;
    }
    this.#changeCounts.delete(inode);
    for (const path of this.#isReferenced(inode) ? paths : []) {
      const stats = statEntry(path);
      if (String(stats?.ino) !== inode) continue;
      this.#writeStamp(inode, { path, ctimeNs: String(stats?.ctimeNs) });
      return;
    }
    this.forget(inode);
    this.#removeUnusedStamps();
  }

  /** Updates the stamps of the inodes under a renamed directory. */
  moveStamps(from: string, to: string): void {
    for (const inode of this.#stampedInodes) {
      const stamp = this.#readStamp(inode);
      if (stamp?.path.startsWith(`${from}/`) === true)
        this.#writeStamp(inode, { ...stamp, path: to + stamp.path.slice(from.length) });
    }
  }

  /** Writes an undo record, and returns its sequence number. */
  add({ change, owners, subjects, before = Buffer.alloc(0), deleted }: NewRecord): number {
    const sequence = (this.#lastSequence += 1);
    const backupBytes = deleted === undefined ? 0 : this.#saveBackup(deleted, sequence);
    if (backupBytes === undefined) {
      for (const owner of owners) this.markDurable(owner, sequence);
      return sequence;
    }
    const bytes = before.length + backupBytes;
    const name = `${sequence}_${bytes}_${owners.join('-')}_${subjects.join('-')}`;
    this.#records.push({ name, sequence, bytes, owners, subjects });
    const content = Buffer.concat([Buffer.from(`${JSON.stringify(change)}\n`), before]);
    writeFileSync(join(this.#dir, name), content, { mode: 0o600 });
    this.#enforceLimits();
    return sequence;
  }

  /**
   * Reads a record's change, and the bytes that the change overwrote. Returns undefined if the process died
   * while writing the record, and so never made the change.
   */
  read(record: UndoRecord): { change: DataChange | EntryChange; before: Buffer } | undefined {
    const content = readFileSync(join(this.#dir, record.name));
    const end = content.indexOf('\n');
    if (end < 0) return undefined;
    const change = JSON.parse(content.toString('utf8', 0, end)) as DataChange | EntryChange;
    const before = content.subarray(end + 1);
    return change.kind === 'data' && before.length < record.bytes ? undefined : { change, before };
  }

  /** Returns the path of the backup of the file or tree that a record's change deleted. */
  keptPath(sequence: number): string {
    return join(this.#dir, `${sequence}.kept`);
  }

  /** Deletes the records that a sync of `inode` covers, up to `sequence`. */
  markDurable(inode: string, sequence: number): void {
    this.#drop((record) => record.sequence <= sequence && record.owners.includes(inode));
  }

  /**
   * Treats all changes to `inode` as durable, by deleting their records. If the inode was created, moved or
   * removed, the earlier changes to its directory become durable too, because a directory persists its
   * changes in order.
   */
  forget(inode: string): void {
    for (const { owners, subjects, sequence } of this.#records.toReversed())
      if (subjects.includes(inode)) for (const owner of owners) this.markDurable(owner, sequence);
    this.markDurable(inode, Infinity);
  }

  /** Deletes all records. This works even if no disk space or file descriptor is free. */
  clear(): void {
    this.#changeCounts.clear();
    this.#drop(() => true);
    this.#removeUnusedStamps();
  }

  /**
   * Saves a backup of a file or tree with hard links. Returns its size, or undefined if it cannot be linked,
   * for example because it is on another file system.
   */
  #saveBackup(path: string, sequence: number): number | undefined {
    try {
      return linkTree(path, this.keptPath(sequence));
    } catch {
      deleteBackup(this.keptPath(sequence));
      return undefined;
    }
  }

  #endChangesInProgress(): void {
    for (const inode of this.#stampedInodes) {
      const stamp = this.#readStamp(inode);
      if (stamp !== undefined && stamp.ctimeNs === undefined) this.endChange(inode, [stamp.path]);
    }
  }

  #enforceLimits(): void {
    let bytes = 0;
    const newestExcess = this.#records.findLast((record, index) => {
      bytes += record.bytes;
      return bytes > undoLimits.bytes || this.#records.length - index > undoLimits.records;
    });
    if (newestExcess !== undefined) this.#drop(({ sequence }) => sequence <= newestExcess.sequence);
  }

  /**
   * Deletes the records that match `isDurable`. The oldest go first, so that the remaining records are
   * consistent even if the process is killed halfway.
   */
  #drop(isDurable: (record: UndoRecord) => boolean): void {
    const dropped = this.#records.filter(isDurable);
    if (dropped.length === 0) return;
    this.#records = this.#records.filter((record) => !isDurable(record));
    for (const { name, sequence, subjects } of dropped) {
      deleteFile(join(this.#dir, name));
      const kept = subjects.length > 0 ? statEntry(this.keptPath(sequence)) : undefined;
      if (kept === undefined) continue;
      deleteBackup(this.keptPath(sequence));
      this.markDurable(String(kept.ino), Infinity);
    }
    this.#removeUnusedStamps();
  }

  #removeUnusedStamps(): void {
    for (const inode of this.#stampedInodes) {
      if (this.#changeCounts.has(inode) || this.#isReferenced(inode)) continue;
      this.#stampedInodes.delete(inode);
      deleteFile(this.#stampPath(inode));
    }
  }

  #isReferenced(inode: string): boolean {
    return this.#records.some(
      ({ owners, subjects }) => owners.includes(inode) || subjects.includes(inode),
    );
  }

  #readStamp(inode: string): Stamp | undefined {
    if (!this.#stampedInodes.has(inode)) return undefined;
    const text = readFileSync(this.#stampPath(inode), 'utf8');
    return text === '' ? undefined : (JSON.parse(text.slice(0, text.indexOf('\n'))) as Stamp);
  }

  /**
   * Saves an inode's stamp. The file's first line is overwritten in place, because ext4 would flush a file
   * that is truncated or replaced.
   */
  #writeStamp(inode: string, stamp: Stamp): void {
    this.#stampedInodes.add(inode);
    const fd = openSync(this.#stampPath(inode), constants.O_WRONLY | constants.O_CREAT, 0o600);
    try {
      writeSync(fd, `${JSON.stringify(stamp)}\n`);
    } finally {
      closeSync(fd);
    }
  }

  #stampPath(inode: string): string {
    return join(this.#dir, `${inode}.stamp`);
  }
}

/** Does not follow a symlink. Returns undefined if the path does not exist. */
export function statEntry(path: string): BigIntStats | undefined {
  try {
    return lstatSync(path, { bigint: true, throwIfNoEntry: false });
  } catch {
    return undefined;
  }
}

function parseRecordName(name: string): UndoRecord[] {
  const [, sequence, bytes, owners, subjects = ''] = recordPattern.exec(name) ?? [];
  if (owners === undefined) return [];
  return [
    {
      name,
      sequence: Number(sequence),
      bytes: Number(bytes),
      owners: owners.split('-'),
      subjects: subjects.split('-').filter(Boolean),
    },
  ];
}

/**
 * Copies a file or tree with hard links. Returns the total size of the files. Sockets and other special files
 * are left out.
 */
function linkTree(from: string, to: string): number {
  const stats = lstatSync(from);
  if (stats.isDirectory()) {
    mkdirSync(to, stats.mode);
    const names = readdirSync(from);
    return names.reduce((sum, name) => sum + linkTree(join(from, name), join(to, name)), 0);
  }
  // Recreate a symlink instead of linking it, because link(2) follows symlinks on macOS.
  if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
  else if (stats.isFile()) linkSync(from, to);
  return stats.size;
}

function deleteBackup(path: string): void {
  if (statEntry(path)?.isDirectory() === true) rmSync(path, { recursive: true, force: true });
  else deleteFile(path);
}

function deleteFile(path: string): void {
  if (statEntry(path) !== undefined) unlinkSync(path);
}
