// An in-memory disk that tracks what is durable. Writes and directory changes become durable only
// when their file or directory is synced. A crash keeps or loses the rest sector by sector, as on a
// real disk.
// Every mutating operation calls `intercept`. A test can throw from it to stop the machine at the
// nth operation, or to fail one call with an errno.
import { basename, dirname } from 'node:path';
import type { Prng } from '@corral/kit';
import { contentOf } from '../../src/disk/disk-fs.js';
import type { DiskFile, DiskFs, FileContent, Opening } from '../../src/disk/disk-fs.js';

export const sectorBytes = 512;

export type Operation = {
  readonly kind: 'create' | 'write' | 'sync' | 'rename' | 'remove' | 'mkdir' | 'syncDirectory';
  readonly path: string;
  /** The size of a write. */
  readonly bytes?: number;
};

/** After a process crash, unsynced data survives in the page cache. After a power failure, it is lost. */
export type CrashKind =
  | { readonly kind: 'process' }
  /** All unsynced data is lost. */
  | { readonly kind: 'power' }
  /** A random subset of the unsynced sectors survives. */
  | { readonly kind: 'torn'; readonly prng: Prng };

type Inode = {
  readonly kind: 'file';
  cached: Buffer;
  durable: Buffer;
  /** The byte ranges that the next sync makes durable. A failed sync clears them. */
  dirty: (readonly [number, number])[];
};
type Names = Map<string, Inode | Directory>;
type Directory = { readonly kind: 'directory'; cached: Names; durable: Names };

export class MachineStopped extends Error {}

export class MemoryDisk implements DiskFs {
  intercept: (operation: Operation) => void = () => undefined;
  /** Like `intercept`, but called when a file is read or an existing file is opened. */
  interceptRead: (path: string) => void = () => undefined;
  readonly operations: Operation[] = [];
  readonly opened = new Set<DiskFile>();
  readonly #root: Directory;

  constructor(root: Directory = directory()) {
    this.#root = root;
  }

  /** Throws `MachineStopped` from operation `operationNumber` on, counting from 1. */
  stopAt(number: number): void {
    let seen = 0;
    this.intercept = () => {
      seen += 1;
      if (seen >= number) throw new MachineStopped(`stopped at operation ${number}`);
    };
  }

  /** Makes matching operations fail with `errno` from now on. */
  failWith(errno: string, matches: (operation: Operation) => boolean): void {
    this.intercept = (operation) => {
      if (matches(operation)) throw systemError(errno, operation);
    };
  }

  /** Returns the disk as a restarted process would find it. */
  crash(how: CrashKind): MemoryDisk {
    const kept = how.kind === 'process' || (how.kind === 'torn' && how.prng.next() < 0.5);
    const copies = new Map<Inode | Directory, Inode | Directory>();
    const copy = (node: Inode | Directory): Inode | Directory => {
      const known = copies.get(node);
      if (known !== undefined) return known;
      const made = node.kind === 'file' ? fileAfter(node, how) : directory();
      copies.set(node, made);
      if (node.kind === 'file' || made.kind === 'file') return made;
      for (const [name, child] of kept ? node.cached : node.durable) {
        made.cached.set(name, copy(child));
      }
      // After a process crash, a power failure can still lose the names that were never synced.
      for (const [name, child] of how.kind === 'process' ? node.durable : made.cached) {
        made.durable.set(name, how.kind === 'process' ? copy(child) : child);
      }
      return made;
    };
    return new MemoryDisk(copy(this.#root) as Directory);
  }

  has(path: string): boolean {
    return this.#node(path) !== undefined;
  }

  /** Returns a file's live buffer, for inspection or corruption. */
  bytes(path: string): Buffer {
    return this.#file(path).cached;
  }

  /** Replaces a file's content durably, bypassing `intercept` and the operation log. */
  overwrite(path: string, bytes: Buffer): void {
    const inode = this.#file(path);
    inode.cached = Buffer.from(bytes);
    inode.durable = Buffer.from(bytes);
  }

  async open(path: string, how: Opening): Promise<DiskFile> {
    await Promise.resolve();
    if (how === 'create') {
      this.#announce('create', path);
      const parent = this.#directory(dirname(path));
      if (parent.cached.has(basename(path))) throw systemError('EEXIST', { kind: 'create', path });
      parent.cached.set(basename(path), file(Buffer.alloc(0)));
    }
    if (how !== 'create') this.interceptRead(path);
    const inode = this.#file(path);
    /** Makes all dirty bytes durable, or only those in `range`. */
    const flush = async (only?: readonly [number, number]): Promise<void> => {
      await Promise.resolve();
      try {
        this.#announce('sync', path);
      } catch (error) {
        if (!(error instanceof MachineStopped)) inode.dirty = [];
        throw error;
      }
      const synced = Buffer.alloc(inode.cached.length);
      inode.durable.copy(synced);
      for (const [begin, end] of only === undefined ? inode.dirty : [only]) {
        inode.cached.copy(synced, begin, begin, end);
      }
      inode.durable = synced;
      if (only === undefined) inode.dirty = [];
    };
    const opened: DiskFile = {
      writeAt: async (bytes, position) => {
        await Promise.resolve();
        this.#announce('write', path, bytes.length);
        const length = Math.max(inode.cached.length, position + bytes.length);
        const grown = Buffer.alloc(length);
        inode.cached.copy(grown);
        grown.set(bytes, position);
        inode.cached = grown;
        inode.dirty.push([position, position + bytes.length]);
        if (how === 'durable') await flush([position, position + bytes.length]);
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
        this.opened.delete(opened);
      },
    };
    this.opened.add(opened);
    return opened;
  }

  async readFile(path: string): Promise<FileContent> {
    await Promise.resolve();
    this.interceptRead(path);
    return contentOf(Buffer.from(this.#file(path).cached));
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
    this.#announce('rename', from);
    const node = this.#node(from);
    if (node === undefined) throw systemError('ENOENT', { kind: 'rename', path: from });
    this.#directory(dirname(from)).cached.delete(basename(from));
    this.#directory(dirname(to)).cached.set(basename(to), node);
  }

  async remove(path: string): Promise<void> {
    await Promise.resolve();
    if (this.#node(path) === undefined) return;
    this.#announce('remove', path);
    this.#directory(dirname(path)).cached.delete(basename(path));
  }

  async makeDirectory(path: string): Promise<void> {
    await Promise.resolve();
    this.#announce('mkdir', path);
    let at = this.#root;
    for (const name of namesOf(path)) {
      const child = at.cached.get(name) ?? directory();
      if (child.kind === 'file') throw systemError('ENOTDIR', { kind: 'mkdir', path });
      at.cached.set(name, child);
      at = child;
    }
  }

  async copy(from: string, to: string): Promise<void> {
    await Promise.resolve();
    this.#announce('create', to);
    const copied = file(Buffer.alloc(0));
    copied.cached = Buffer.from(this.#file(from).cached);
    copied.dirty = [[0, copied.cached.length]];
    this.#directory(dirname(to)).cached.set(basename(to), copied);
  }

  async syncDirectory(path: string): Promise<void> {
    await Promise.resolve();
    this.#announce('syncDirectory', path);
    const synced = this.#directory(path);
    synced.durable = new Map(synced.cached);
  }

  async exists(path: string): Promise<boolean> {
    await Promise.resolve();
    return this.#node(path) !== undefined;
  }

  #announce(kind: Operation['kind'], path: string, bytes = 0): void {
    const operation = { kind, path, bytes };
    this.operations.push(operation);
    this.intercept(operation);
  }

  #node(path: string): Inode | Directory | undefined {
    let at: Inode | Directory | undefined = this.#root;
    for (const name of namesOf(path)) {
      at = at?.kind === 'directory' ? at.cached.get(name) : undefined;
    }
    return at;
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

function namesOf(path: string): string[] {
  return path.split('/').filter((name) => name !== '');
}

function directory(): Directory {
  return { kind: 'directory', cached: new Map(), durable: new Map() };
}

function file(bytes: Buffer): Inode {
  return { kind: 'file', cached: bytes, durable: Buffer.from(bytes), dirty: [] };
}

export function systemError(errno: string, operation: Operation): Error {
  const text = `${errno}: injected, ${operation.kind} '${operation.path}'`;
  return Object.assign(new Error(text), { code: errno });
}

function fileAfter({ cached, durable, dirty }: Inode, how: CrashKind): Inode {
  if (how.kind === 'process') {
    return { ...file(Buffer.from(cached)), durable: Buffer.from(durable), dirty: [...dirty] };
  }
  if (how.kind === 'power') return file(Buffer.from(durable));
  const bytes = Buffer.alloc(how.prng.next() < 0.5 ? cached.length : durable.length);
  durable.copy(bytes);
  for (let offset = 0; offset < bytes.length; offset += sectorBytes) {
    if (how.prng.next() < 0.5) cached.subarray(offset, offset + sectorBytes).copy(bytes, offset);
  }
  return file(bytes);
}
