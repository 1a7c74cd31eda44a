// An in-memory disk that tracks what is durable. Writes and directory changes become durable only
// when their file or directory is synced. A crash keeps or loses the rest sector by sector, as on a
// real disk.
//
// Every mutating operation calls `intercept`. A test can throw from it to simulate a crash at the
// nth operation, or to fail one call with an errno.
import { basename, dirname } from 'node:path';
import type { Prng } from '@corral/kit';
import { toFileContent } from '../../../src/disk/disk-fs.js';
import type { DiskFile, DiskFs, FileContent, OpenMode } from '../../../src/disk/disk-fs.js';

export const sectorBytes = 512;

export type Operation = {
  readonly kind: 'create' | 'write' | 'sync' | 'rename' | 'remove' | 'mkdir' | 'syncDirectory';
  readonly path: string;
  readonly bytes?: number;
};

/** The kinds of crash. If only the process crashes, unsynced data survives in the page cache. */
export type CrashKind =
  | { readonly kind: 'process' }
  /** A power failure that loses all unsynced data. */
  | { readonly kind: 'power' }
  /** A power failure in which a random subset of the unsynced sectors survives. */
  | { readonly kind: 'torn'; readonly prng: Prng };

type Inode = {
  readonly kind: 'file';
  cached: Buffer;
  durable: Buffer;
  /** The byte ranges that the next sync makes durable. A failed sync clears them. */
  dirty: (readonly [number, number])[];
};
type DirectoryEntries = Map<string, Inode | Directory>;
type Directory = {
  readonly kind: 'directory';
  cached: DirectoryEntries;
  durable: DirectoryEntries;
};

export class MachineStoppedError extends Error {}

export class MemoryDisk implements DiskFs {
  intercept: (operation: Operation) => void = () => undefined;
  /** Like `intercept`, but called when a file is read or an existing file is opened. */
  interceptRead: (path: string) => void = () => undefined;
  readonly operations: Operation[] = [];
  readonly openFiles = new Set<DiskFile>();
  readonly #root: Directory;

  constructor(root: Directory = emptyDirectory()) {
    this.#root = root;
  }

  /**
   * Simulates a crash: operation number `operationNumber` (counting from 1) and all later ones
   * throw `MachineStoppedError`.
   */
  stopAt(operationNumber: number): void {
    let count = 0;
    this.intercept = () => {
      count += 1;
      if (count >= operationNumber)
        throw new MachineStoppedError(`stopped at operation ${operationNumber}`);
    };
  }

  /** Makes matching operations fail with `errno` from now on. */
  failWith(errno: string, matches: (operation: Operation) => boolean): void {
    this.intercept = (operation) => {
      if (matches(operation)) throw systemError(errno, operation);
    };
  }

  /** Simulates a crash, and returns a copy of the disk as the restarted process would find it. */
  crash(crash: CrashKind): MemoryDisk {
    const keepsUnsyncedNames =
      crash.kind === 'process' || (crash.kind === 'torn' && crash.prng.next() < 0.5);
    const copies = new Map<Inode | Directory, Inode | Directory>();
    const copy = (node: Inode | Directory): Inode | Directory => {
      const existingCopy = copies.get(node);
      if (existingCopy !== undefined) return existingCopy;
      const nodeCopy = node.kind === 'file' ? fileAfterCrash(node, crash) : emptyDirectory();
      copies.set(node, nodeCopy);
      if (node.kind === 'file' || nodeCopy.kind === 'file') return nodeCopy;
      for (const [name, child] of keepsUnsyncedNames ? node.cached : node.durable) {
        nodeCopy.cached.set(name, copy(child));
      }
      // A process crash makes nothing durable, so a later power failure can still lose unsynced
      // directory entries.
      for (const [name, child] of crash.kind === 'process' ? node.durable : nodeCopy.cached) {
        nodeCopy.durable.set(name, crash.kind === 'process' ? copy(child) : child);
      }
      return nodeCopy;
    };
    return new MemoryDisk(copy(this.#root) as Directory);
  }

  has(path: string): boolean {
    return this.#node(path) !== undefined;
  }

  /** Returns a file's buffer, not a copy, so that a test can inspect or corrupt it. */
  bytes(path: string): Buffer {
    return this.#file(path).cached;
  }

  /** Replaces a file's content durably, bypassing `intercept` and the operation log. */
  overwrite(path: string, bytes: Buffer): void {
    const inode = this.#file(path);
    inode.cached = Buffer.from(bytes);
    inode.durable = Buffer.from(bytes);
  }

  async open(path: string, mode: OpenMode): Promise<DiskFile> {
    await Promise.resolve();
    if (mode === 'create') {
      this.#recordOperation('create', path);
      const parent = this.#directory(dirname(path));
      if (parent.cached.has(basename(path))) throw systemError('EEXIST', { kind: 'create', path });
      parent.cached.set(basename(path), createInode(Buffer.alloc(0)));
    }
    if (mode !== 'create') this.interceptRead(path);
    const inode = this.#file(path);
    /** Makes all dirty bytes durable, or only those in `range`. */
    const flush = async (range?: readonly [number, number]): Promise<void> => {
      await Promise.resolve();
      try {
        this.#recordOperation('sync', path);
      } catch (error) {
        if (!(error instanceof MachineStoppedError)) inode.dirty = [];
        throw error;
      }
      const synced = Buffer.alloc(inode.cached.length);
      inode.durable.copy(synced);
      for (const [start, end] of range === undefined ? inode.dirty : [range]) {
        inode.cached.copy(synced, start, start, end);
      }
      inode.durable = synced;
      if (range === undefined) inode.dirty = [];
    };
    const handle: DiskFile = {
      writeAt: async (bytes, position) => {
        await Promise.resolve();
        this.#recordOperation('write', path, bytes.length);
        const length = Math.max(inode.cached.length, position + bytes.length);
        const grown = Buffer.alloc(length);
        inode.cached.copy(grown);
        grown.set(bytes, position);
        inode.cached = grown;
        inode.dirty.push([position, position + bytes.length]);
        if (mode === 'durable') await flush([position, position + bytes.length]);
      },
      readAt: async (length, position) => {
        await Promise.resolve();
        return Buffer.from(inode.cached.subarray(position, position + length));
      },
      sync: () => flush(),
      size: async () => {
        await Promise.resolve();
        return inode.cached.length;
      },
      close: async () => {
        await Promise.resolve();
        this.openFiles.delete(handle);
      },
    };
    this.openFiles.add(handle);
    return handle;
  }

  async readFile(path: string): Promise<FileContent> {
    await Promise.resolve();
    this.interceptRead(path);
    return toFileContent(Buffer.from(this.#file(path).cached));
  }

  readNow(path: string, length: number, position: number): Buffer {
    this.interceptRead(path);
    return Buffer.from(this.#file(path).cached.subarray(position, position + length));
  }

  async list(path: string): Promise<string[]> {
    await Promise.resolve();
    return [...this.#directory(path).cached.keys()];
  }

  async rename(from: string, to: string): Promise<void> {
    await Promise.resolve();
    this.#recordOperation('rename', from);
    const node = this.#node(from);
    if (node === undefined) throw systemError('ENOENT', { kind: 'rename', path: from });
    this.#directory(dirname(from)).cached.delete(basename(from));
    this.#directory(dirname(to)).cached.set(basename(to), node);
  }

  async remove(path: string): Promise<void> {
    await Promise.resolve();
    if (this.#node(path) === undefined) return;
    this.#recordOperation('remove', path);
    this.#directory(dirname(path)).cached.delete(basename(path));
  }

  async makeDirectory(path: string): Promise<void> {
    await Promise.resolve();
    this.#recordOperation('mkdir', path);
    let current = this.#root;
    for (const name of splitPath(path)) {
      const child = current.cached.get(name) ?? emptyDirectory();
      if (child.kind === 'file') throw systemError('ENOTDIR', { kind: 'mkdir', path });
      current.cached.set(name, child);
      current = child;
    }
  }

  async copy(from: string, to: string): Promise<void> {
    await Promise.resolve();
    this.#recordOperation('create', to);
    const copied = createInode(Buffer.alloc(0));
    copied.cached = Buffer.from(this.#file(from).cached);
    copied.dirty = [[0, copied.cached.length]];
    this.#directory(dirname(to)).cached.set(basename(to), copied);
  }

  async syncDirectory(path: string): Promise<void> {
    await Promise.resolve();
    this.#recordOperation('syncDirectory', path);
    const synced = this.#directory(path);
    synced.durable = new Map(synced.cached);
  }

  async exists(path: string): Promise<boolean> {
    await Promise.resolve();
    return this.#node(path) !== undefined;
  }

  #recordOperation(kind: Operation['kind'], path: string, bytes = 0): void {
    const operation = { kind, path, bytes };
    this.operations.push(operation);
    this.intercept(operation);
  }

  #node(path: string): Inode | Directory | undefined {
    let current: Inode | Directory | undefined = this.#root;
    for (const name of splitPath(path)) {
      current = current?.kind === 'directory' ? current.cached.get(name) : undefined;
    }
    return current;
  }

  #file(path: string): Inode {
    const node = this.#node(path);
    if (node?.kind === 'file') return node;
    throw systemError('ENOENT', { kind: 'create', path });
  }

  #directory(path: string): Directory {
    const node = this.#node(path);
    if (node?.kind === 'directory') return node;
    throw systemError('ENOENT', { kind: 'mkdir', path });
  }
}

function splitPath(path: string): string[] {
  return path.split('/').filter((name) => name !== '');
}

function emptyDirectory(): Directory {
  return { kind: 'directory', cached: new Map(), durable: new Map() };
}

function createInode(bytes: Buffer): Inode {
  return { kind: 'file', cached: bytes, durable: Buffer.from(bytes), dirty: [] };
}

export function systemError(errno: string, operation: Operation): Error {
  const text = `${errno}: injected, ${operation.kind} '${operation.path}'`;
  return Object.assign(new Error(text), { code: errno });
}

function fileAfterCrash({ cached, durable, dirty }: Inode, crash: CrashKind): Inode {
  if (crash.kind === 'process') {
    return {
      ...createInode(Buffer.from(cached)),
      durable: Buffer.from(durable),
      dirty: [...dirty],
    };
  }
  if (crash.kind === 'power') return createInode(Buffer.from(durable));
  const bytes = Buffer.alloc(crash.prng.next() < 0.5 ? cached.length : durable.length);
  durable.copy(bytes);
  for (let offset = 0; offset < bytes.length; offset += sectorBytes) {
    if (crash.prng.next() < 0.5) cached.subarray(offset, offset + sectorBytes).copy(bytes, offset);
  }
  return createInode(bytes);
}
