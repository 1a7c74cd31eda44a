// The disk of a node as the store sees it. Each method is called before a file system operation. It
// throws if a fault makes the operation fail, and otherwise records how to undo it.
import {
  closeSync,
  constants,
  existsSync,
  fstatSync,
  openSync,
  readSync,
  realpathSync,
  unlinkSync,
} from 'node:fs';
import { constants as osConstants } from 'node:os';
import { basename, dirname, join, resolve } from 'node:path';
import { isWithin } from '../../../model/mounts/path-overlap.js';
import type { MachineRule } from '../../../model/runtime/machine-faults.js';
import type { DiskLocation } from './power-loss.js';
import { UndoLog, statEntry, suspensionFileName, undoLimits } from './undo-log.js';

/** The callbacks to run when a file system operation finishes. */
export type Operation = {
  readonly onSuccess?: (result: unknown) => void;
  /** Called after `onSuccess`, and also if the operation fails. */
  readonly onEnd?: (() => void) | undefined;
  /** Present if the operation syncs. Called after the sync delay, just before the program learns of the success. */
  readonly onSynced?: (() => void) | undefined;
};

type OpenFile = {
  readonly inode: string;
  readonly flags: number;
  path: string;
  /** The file offset, not counting reads. */
  offset: number;
};

type Range = readonly [from: number, to: number];
type WriteInFlight = { readonly inode: string; readonly extent: Range };

const wholeFile: Range = [0, Infinity];
const { O_APPEND, O_CREAT, O_DSYNC, O_EXCL, O_RDWR, O_SYNC, O_TRUNC, O_WRONLY } = constants;
/** Disk faults do not apply to these directories of a node, which hold the files of the kernel and of Corral. */
const excludedDirs = ['/proc', '/run/corral', '/sys'];
/**
 * Log files are exempt from disk faults. A file counts as a log if it is opened for appending, and is either
 * in one of these directories or named `*.log`.
 */
const logDirs = ['/dev', '/run', '/var/log'];
const errorTexts = { ENOSPC: 'no space left on device', EIO: 'i/o error' };
/**
 * How long no undo records are written after a failure. If the real disk is full, the store needs the space
 * itself.
 */
const suspensionMs = 30_000;

export class NodeDisk {
  readonly #root: string;
  readonly #excludedDirs: readonly string[];
  readonly #getRule: () => MachineRule;
  readonly #now: () => number;
  readonly #log: UndoLog;
  /** The files on this disk that are open for writing, by descriptor. */
  readonly #files = new Map<number, OpenFile>();
  /**
   * The paths that are being removed. Some versions of Node implement `rm` with other functions of node:fs,
   * and these nested calls must not be recorded again.
   */
  readonly #removedPaths = new Set<string>();
  readonly #writesInFlight = new Set<WriteInFlight>();
  readonly #suspensionFile: string;
  /**
   * When recording resumes, or undefined if it is not suspended. The initial value is in the past, so that
   * the first check deletes any suspension file that a previous process has left.
   */
  #suspendedUntil: number | undefined = -Infinity;

  constructor(location: DiskLocation, getRule: () => MachineRule, now: () => number) {
    this.#root = location.root;
    this.#excludedDirs = [
      location.undoDir,
      ...(location.mountPaths ?? []),
      ...excludedDirs.map((dir) => join(location.root, dir)),
    ];
    this.#getRule = getRule;
    this.#now = now;
    this.#log = new UndoLog(location.undoDir);
    this.#suspensionFile = join(location.undoDir, suspensionFileName);
    this.#tryUpdateLog(() => this.#log.recover());
  }

  get syncDelayMs(): number {
    return this.#getRule().syncDelayMs;
  }

  /** Starts tracking a file that is opened for writing. Pass the new file descriptor to `onSuccess`. */
  open(name: string, flags: number): Operation | undefined {
    if ((flags & (O_WRONLY | O_RDWR | O_CREAT)) === 0) return undefined;
    const path = this.#resolve(name, true);
    if (path === undefined || ((flags & O_APPEND) !== 0 && this.#isLog(path))) return undefined;
    const stats = statEntry(path);
    if (stats !== undefined && (!stats.isFile() || (flags & O_EXCL) !== 0)) return undefined;
    this.#tryUpdateLog(() => this.#log.refresh());
    let change: Operation | undefined;
    if (stats === undefined && (flags & O_CREAT) !== 0) change = this.create('open', path);
    else if ((flags & O_TRUNC) !== 0) change = this.truncate(path, 0);
    return {
      onEnd: change?.onEnd,
      onSuccess: (fd) => {
        change?.onSuccess?.(fd);
        const inode = String(fstatSync(fd as number, { bigint: true }).ino);
        this.#files.set(fd as number, { inode, flags, path, offset: 0 });
      },
    };
  }

  close(fd: number): undefined {
    this.#files.delete(fd);
  }

  /**
   * Prepares a write of `length` bytes at `position`, or at the file's current offset if `position` is
   * undefined.
   */
  write(fd: number, length: number, position: number | undefined): Operation | undefined {
    const file = this.#files.get(fd);
    if (file === undefined || length === 0) return undefined;
    // Treat every write as needing space, even an overwrite, as on a copy-on-write file system. Otherwise a
    // full disk would have no effect until etcd's preallocated log is used up.
    this.#throwIfFaulty('write', true);
    this.#resumeIfDue();
    const { inode, flags, offset } = file;
    const isDurable = (flags & (O_DSYNC | O_SYNC)) !== 0;
    const onSuccess = (written: unknown): void => {
      if (position === undefined) file.offset += written as number;
    };
    const isAppend = (flags & O_APPEND) !== 0;
    // Assume that an append or a write without a position may touch the whole file, because concurrent writes
    // can complete in any order.
    const extent: Range =
      isAppend || position === undefined ? wholeFile : [position, position + length];
    if (isDurable && this.syncDelayMs === 0 && !this.#log.isTracked(inode))
      return { onSuccess, onEnd: this.#startWrite({ inode, extent }) };
    const toRange = (size: number): Range => {
      if (isAppend) return [size, size + length];
      if (position !== undefined) return extent;
      // If the file is also open for reading, extend the range past the file's end, because reads may have
      // moved the file offset that far.
      return [offset, ((flags & O_RDWR) === 0 ? offset : Math.max(offset, size)) + length];
    };
    const onEnd = this.#startDataChange(file, toRange, { extent });
    return { onSuccess, onEnd, onSynced: isDurable ? this.#prepareSync(inode) : undefined };
  }

  truncate(target: number | string, length: number): Operation | undefined {
    const file = typeof target === 'number' ? this.#files.get(target) : this.#findFile(target);
    if (file === undefined) return undefined;
    this.#throwIfFaulty('ftruncate', false);
    const toRange = (size: number) => [Math.min(size, length), Math.max(size, length)] as const;
    return { onEnd: this.#startDataChange(file, toRange) };
  }

  copy(source: string, target: string): Operation | undefined {
    const file = this.#findFile(target);
    if (file !== undefined) {
      this.#throwIfFaulty('copyfile', true);
      const length = Number(statEntry(source)?.size ?? 0);
      return { onEnd: this.#startDataChange(file, (size) => [0, Math.max(size, length)]) };
    }
    const creation = this.create('copyfile', target);
    const onSuccess = (): void => {
      creation?.onSuccess?.(undefined);
      const copy = this.#findFile(target);
      if (copy !== undefined) this.#startDataChange(copy, (size) => [0, size], { isNew: true })();
    };
    return creation && { onSuccess, onEnd: creation.onEnd };
  }

  sync(fd: number): Operation | undefined {
    const stats = tryOrUndefined(() => fstatSync(fd, { bigint: true }));
    if (stats === undefined || !(stats.isFile() || stats.isDirectory())) return undefined;
    this.#throwIfFaulty('fsync', false);
    this.#tryUpdateLog(() => this.#log.refresh());
    return { onSynced: this.#prepareSync(String(stats.ino)) };
  }

  /**
   * Prepares the creation of a file, directory or link. The undo record is written afterwards, when the inode
   * is known. If the process dies before that, the creation counts as durable. For `mkdtemp`, pass the chosen
   * path to `onSuccess`. For a hard link, `source` is the existing file.
   */
  create(syscall: string, name: string, source?: string): Operation | undefined {
    const path = this.#resolve(name, false);
    if (path === undefined || (syscall !== 'mkdtemp' && statEntry(path) !== undefined))
      return undefined;
    this.#throwIfFaulty(syscall, true);
    const newPaths = [path];
    let dir = dirname(path);
    for (; statEntry(dir) === undefined; dir = dirname(dir)) newPaths.unshift(dir);
    const linkSource = source === undefined ? undefined : this.#resolve(source, false);
    const onEnd = this.#startChange(linkSource === undefined ? [dir] : [dir, linkSource]);
    const onSuccess = (result: unknown): void => {
      const paths = syscall === 'mkdtemp' ? [join(dir, basename(String(result)))] : newPaths;
      for (const to of paths) this.#tryUpdateLog(() => this.#recordCreation(to));
    };
    return { onSuccess, onEnd };
  }

  remove(syscall: string, name: string): Operation | undefined {
    const from = this.#resolve(name, false);
    if (from === undefined || statEntry(from) === undefined) return undefined;
    if ([...this.#removedPaths].some((path) => isWithin(from, path))) return undefined;
    this.#throwIfFaulty(syscall, false);
    // The undo log saves a backup of the removed entry. Track the entry's inode only for a regular file,
    // because only a file's backup (a hard link) has the same inode.
    const paths = statEntry(from)?.isFile() === true ? [dirname(from), from] : [dirname(from)];
    const endChange = this.#startChange(paths, ([owner = '', subject = owner]) => {
      const record = { owners: [owner], subjects: [subject], deleted: from };
      return [this.#log.keptPath(this.#log.add({ change: { kind: 'entry', from }, ...record }))];
    });
    this.#removedPaths.add(from);
    const onEnd = (): void => {
      this.#removedPaths.delete(from);
      endChange?.();
    };
    return { onEnd };
  }

  rename(oldName: string, newName: string): Operation | undefined {
    const [from, to] = [this.#resolve(oldName, false), this.#resolve(newName, false)];
    if (from === undefined || to === undefined || from === to) return undefined;
    if (statEntry(from) === undefined || statEntry(dirname(to)) === undefined) return undefined;
    this.#throwIfFaulty('rename', false);
    const replaced = statEntry(to);
    const paths = [dirname(from), dirname(to), from, ...(replaced?.isFile() === true ? [to] : [])];
    const onEnd = this.#startChange(paths, (inodes) => {
      const sequence = this.#log.add({
        change: { kind: 'entry', from, to },
        owners: inodes.slice(0, 2),
        subjects: inodes.slice(2),
        deleted: replaced && to,
      });
      return [to, this.#log.keptPath(sequence)];
    });
    const onSuccess = (): void => {
      for (const file of this.#files.values())
        if (isWithin(file.path, from)) file.path = to + file.path.slice(from.length);
      this.#tryUpdateLog(() => this.#log.moveStamps(from, to));
    };
    return { onSuccess, onEnd };
  }

  /**
   * Stops recording changes for a while, and deletes all undo records to free their space. Call this when the
   * real disk is full.
   */
  suspendRecording(): void {
    this.#suspendedUntil = this.#now() + suspensionMs;
    tryOrUndefined(() => this.#log.refresh());
    tryOrUndefined(() => this.#log.clear());
    tryOrUndefined(() => closeSync(openSync(this.#suspensionFile, 'w', 0o600)));
  }

  #resumeIfDue(): void {
    if (this.#suspendedUntil === undefined || this.#now() < this.#suspendedUntil) return;
    this.#suspendedUntil = undefined;
    tryOrUndefined(() => unlinkSync(this.#suspensionFile));
  }

  /** Returns the real path, or undefined if it is not on the node's disk. */
  #resolve(name: string, followsLink: boolean): string | undefined {
    const absolute = resolve(name);
    const path = followsLink
      ? toRealPath(absolute)
      : join(toRealPath(dirname(absolute)), basename(absolute));
    const isExcluded = this.#excludedDirs.some((dir) => isWithin(path, dir));
    return isWithin(path, this.#root) && !isExcluded ? path : undefined;
  }

  #isLog(path: string): boolean {
    return path.endsWith('.log') || logDirs.some((dir) => isWithin(path, join(this.#root, dir)));
  }

  #findFile(name: string): Pick<OpenFile, 'inode' | 'path'> | undefined {
    const path = this.#resolve(name, true);
    const stats = path === undefined ? undefined : statEntry(path);
    if (path === undefined || stats?.isFile() !== true) return undefined;
    return { inode: String(stats.ino), path };
  }

  #throwIfFaulty(syscall: string, needsSpace: boolean): void {
    const code = this.#getRule().diskError;
    if (code === undefined || (code === 'ENOSPC' && !needsSpace)) return;
    const error = new Error(`${code}: ${errorTexts[code]}, ${syscall}`);
    throw Object.assign(error, { errno: -osConstants.errno[code], code, syscall });
  }

  #recordCreation(to: string): void {
    const [owner, subject] = [readInode(dirname(to)), readInode(to)];
    for (const inode of [owner, subject]) this.#log.startChange(inode);
    this.#log.add({ change: { kind: 'entry', to }, owners: [owner], subjects: [subject] });
    this.#log.endChange(owner, [dirname(to)]);
    this.#log.endChange(subject, [to]);
  }

  /**
   * Returns a function that marks the inode's changes as durable. It covers only the changes that started
   * before this call, as a real sync does.
   */
  #prepareSync(inode: string): () => void {
    const { lastSequence } = this.#log;
    return () => this.#tryUpdateLog(() => this.#log.markDurable(inode, lastSequence));
  }

  /** Registers a write as in flight. Returns a function that unregisters it. */
  #startWrite(write: WriteInFlight): () => void {
    this.#writesInFlight.add(write);
    return () => void this.#writesInFlight.delete(write);
  }

  /**
   * Records how to undo a write or truncation, and returns a function to call when the change has ended.
   * `toRange` computes the changed range from the file's size. With `isNew`, the file counts as empty before
   * the change. `extent` covers all bytes that the change may touch.
   */
  #startDataChange(
    file: Pick<OpenFile, 'inode' | 'path'>,
    toRange: (size: number) => Range,
    { isNew = false, extent = wholeFile } = {},
  ): () => void {
    const { inode } = file;
    // Count the earlier writes that are still in flight toward the file's size, and record no undo for this
    // change if it may overlap one of them. Otherwise undoing this change could undo those writes too.
    const pending = [...this.#writesInFlight].filter((write) => write.inode === inode);
    const mayOverlap = pending.some(({ extent: [from, to] }) => from < extent[1] && extent[0] < to);
    const pendingEnd = mayOverlap ? 0 : Math.max(0, ...pending.map((write) => write.extent[1]));
    const endWrite = this.#startWrite({ inode, extent });
    const endChange = this.#tryUpdateLog(() => {
      this.#log.startChange(inode, file.path);
      const stats = statEntry(file.path);
      const size = Math.max(Number(stats?.size ?? 0), pendingEnd);
      const [position, end] = toRange(size);
      const sizeBefore = isNew ? 0 : size;
      const replacedBytes = Math.max(0, Math.min(end, sizeBefore) - position);
      if (String(stats?.ino) !== inode || replacedBytes > undoLimits.bytes) this.#log.forget(inode);
      else if (end > position && !mayOverlap) {
        this.#log.add({
          change: { kind: 'data', position, length: end - position, sizeBefore },
          owners: [inode],
          subjects: [],
          before: readRange(file.path, position, replacedBytes),
        });
      }
      return () => this.#tryUpdateLog(() => this.#log.endChange(inode, [file.path]));
    });
    return () => {
      endWrite();
      endChange?.();
    };
  }

  /**
   * Starts a change to the inodes at `paths`, and returns the function that ends it. `addRecords`
   * returns the paths to which the change may move them.
   */
  #startChange(
    paths: readonly string[],
    addRecords?: (inodes: readonly string[]) => readonly string[],
  ): (() => void) | undefined {
    return this.#tryUpdateLog(() => {
      const entries = paths.map((path) => ({ path, inode: readInode(path) }));
      for (const { inode, path } of entries) this.#log.startChange(inode, addRecords && path);
      const newPaths = addRecords?.(entries.map(({ inode }) => inode)) ?? [];
      return () =>
        this.#tryUpdateLog(() => {
          for (const { inode, path } of entries) this.#log.endChange(inode, [path, ...newPaths]);
        });
    });
  }

  /**
   * Runs an update of the undo log, unless recording is suspended. A failure must not affect the program, so
   * it only suspends recording. All changes then count as durable.
   */
  #tryUpdateLog<T>(update: () => T): T | undefined {
    this.#resumeIfDue();
    if (this.#suspendedUntil !== undefined) return undefined;
    try {
      return update();
    } catch {
      this.suspendRecording();
      return undefined;
    }
  }
}

function readInode(path: string): string {
  return String(statEntry(path)?.ino ?? 0);
}

/** Resolves the symlinks in a path, even if its last components do not exist. */
function toRealPath(path: string): string {
  const realPath = existsSync(path) ? tryOrUndefined(() => realpathSync.native(path)) : undefined;
  return realPath ?? (path === '/' ? path : join(toRealPath(dirname(path)), basename(path)));
}

function readRange(path: string, position: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  if (length === 0) return bytes;
  const fd = openSync(path, 'r');
  try {
    readSync(fd, bytes, 0, length, position);
    return bytes;
  } finally {
    closeSync(fd);
  }
}

/**
 * A copy of `tryOrUndefined` from @corral/kit. Importing it would add much of that package to the preloaded
 * bundle.
 */
function tryOrUndefined<T>(action: () => T): T | undefined {
  try {
    return action();
  } catch {
    return undefined;
  }
}
