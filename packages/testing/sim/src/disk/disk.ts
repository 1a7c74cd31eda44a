// A machine's simulated disk. Each process mounts it to get the `DiskFs` that the storage code
// uses. Operations take virtual time and can fail, and unsynced data may be lost in a crash.
import { basename, dirname } from 'node:path';
import type { Prng } from '@corral/kit';
import { toFileContent } from '@corral/kv-raft/parts';
import type { DiskFile, DiskFs } from '@corral/kv-raft/parts';
import type { SimProcess } from '../time/process.js';
import { FileNode, DirectoryNode } from './disk-tree.js';
import type { DamageKind, DiskNode } from './disk-tree.js';

type OperationKind = 'create' | 'write' | 'sync' | 'rename' | 'remove' | 'mkdir' | 'syncDirectory';

type Operation = { readonly kind: OperationKind; readonly path: string };

export type DiskConfig = {
  readonly writeMs: number;
  readonly syncMs: number;
  /**
   * Simulates a copy-on-write file system, such as Btrfs or ZFS. Overwriting data also needs free
   * space, and the next sync frees the old blocks.
   */
  readonly copiesOnWrite?: boolean;
};

export class SimDisk {
  #root = new DirectoryNode();
  readonly #prng: Prng;
  readonly #config: DiskConfig;
  /** Space that the next sync frees. */
  #reclaimableBytes = 0;
  /** Extra latency for every sync. */
  slowMs = 0;
  /** The number of bytes that can still be written, or undefined for unlimited space. */
  freeBytes: number | undefined;
  /** Called before each modifying operation. Returning an errno name makes the operation fail. */
  fault: (operation: Operation) => string | undefined = () => undefined;
  /** Called before each modifying operation takes effect. */
  onOperation: (operation: Operation) => void = () => undefined;
  /**
   * Whether an injected I/O error has occurred since the process started. If so, the process is
   * allowed to exit.
   */
  hadIoError = false;
  /**
   * Whether a write has failed with ENOSPC. A process may then fail to start, but a running process
   * must not exit.
   */
  ranOutOfSpace = false;
  /** The number of modifying operations so far. */
  operationCount = 0;

  constructor(prng: Prng, config: DiskConfig) {
    this.#prng = prng;
    this.#config = config;
  }

  /** Makes the next operation of this kind fail with EIO. Its data is lost. */
  failOnce(kind: 'sync' | 'write'): void {
    this.fault = (operation) => {
      if (operation.kind !== kind) return undefined;
      this.fault = () => undefined;
      return 'EIO';
    };
  }

  heal(): void {
    this.slowMs = 0;
    this.freeBytes = undefined;
    this.fault = () => undefined;
  }

  /** Corrupts one of the member's files at random, and returns a description of the damage. */
  damage(prng: Prng, kind?: DamageKind): string {
    // The marker of the log's end is empty, so it has nothing to corrupt.
    const paths = this.files('/data/member').filter((path) => !/\.tmp$|\/log-end-/.test(path));
    const path = paths[prng.below(paths.length)];
    const file = path === undefined ? undefined : this.node(path);
    if (path === undefined || file?.kind !== 'file') return 'no file to corrupt';
    return `${file.damage(prng, kind)} in ${path}`;
  }

  /** Includes the unsynced state, so that the copy can be crashed and recovered separately. */
  copy(prng: Prng): SimDisk {
    const copied = new SimDisk(prng, this.#config);
    copied.#root = this.#root.copy();
    return copied;
  }

  /** Simulates a power failure. */
  crash(): void {
    this.#root.crash(this.#prng);
  }

  wipe(): void {
    this.#root = new DirectoryNode();
  }

  node(path: string): DiskNode | undefined {
    let current: DiskNode | undefined = this.#root;
    for (const name of splitPath(path))
      current = current?.kind === 'directory' ? current.entries.get(name) : undefined;
    return current;
  }

  files(path: string): string[] {
    const node = this.node(path);
    if (node?.kind === 'file') return [path];
    return [...(node?.entries.keys() ?? [])]
      .sort()
      .flatMap((name) => this.files(`${path}/${name}`));
  }

  /** Returns the file system for one process. Pending operations never complete once the process has died. */
  mount(process: SimProcess): DiskFs {
    const mutate = <T>(kind: OperationKind, path: string, perform: () => T): Promise<T> =>
      this.#mutate(process, { kind, path }, perform);
    const read = <T>(perform: () => T): Promise<T> =>
      runAfter(process, this.#config.writeMs, () => perform());
    return {
      open: (path, mode) => {
        if (mode === 'existing')
          return read(() => this.#openFile(process, path, this.#getFile(path)));
        if (mode === 'durable')
          return read(() => this.#openDurableFile(process, path, this.#getFile(path)));
        return mutate('create', path, () => {
          const directory = this.#getDirectory(dirname(path));
          if (directory.entries.has(basename(path))) throw systemError('EEXIST', 'create', path);
          const file = new FileNode();
          directory.change([[basename(path), file]]);
          return this.#openFile(process, path, file);
        });
      },
      readFile: (path) => read(() => toFileContent(this.#getFile(path).read())),
      readNow: (path, length, position) => this.#getFile(path).read(position, length),
      list: (path) => read(() => [...this.#getDirectory(path).entries.keys()]),
      exists: (path) => read(() => this.node(path) !== undefined),
      rename: (from, to) => mutate('rename', from, () => this.#rename(from, to)),
      remove: (path) =>
        mutate('remove', path, () => {
          const node = this.node(path);
          if (node === undefined) return;
          if (node.kind === 'file') this.#reclaimableBytes += node.size;
          if (this.#config.copiesOnWrite !== true) this.#reclaimSpace();
          this.#getDirectory(dirname(path)).change([[basename(path), undefined]]);
        }),
      makeDirectory: (path) => mutate('mkdir', path, () => this.#makeDirectory(path)),
      copy: (from, to) =>
        mutate('create', to, () => {
          const copied = new FileNode();
          copied.write(this.#getFile(from).read(), 0);
          this.#getDirectory(dirname(to)).change([[basename(to), copied]]);
        }),
      syncDirectory: (path) => {
        const directory = this.#getDirectory(path);
        const count = directory.unsyncedCount;
        return mutate('syncDirectory', path, () => directory.markSynced(count));
      },
    };
  }

  #openFile(process: SimProcess, path: string, file: FileNode): DiskFile {
    return {
      writeAt: (bytes, position) =>
        this.#mutate(process, { kind: 'write', path }, () => {
          this.#allocate(path, position + bytes.length - file.size, bytes.length);
          file.write(bytes, position);
        }),
      readAt: (length, position) =>
        runAfter(process, this.#config.writeMs, () => file.read(position, length)),
      sync: () => {
        const count = file.unsyncedCount;
        return this.#mutate(process, { kind: 'sync', path }, () => file.markSynced(count));
      },
      size: () => runAfter(process, 0, () => file.size),
      close: () => Promise.resolve(),
    };
  }

  /**
   * Opens a file for synchronous writes, like O_DSYNC. A write reaches the page cache immediately,
   * but is durable only after the sync delay. A crash in between can keep any part of it.
   */
  #openDurableFile(process: SimProcess, path: string, file: FileNode): DiskFile {
    const handle = this.#openFile(process, path, file);
    return {
      ...handle,
      writeAt: async (bytes, position) => {
        if (!process.alive) return new Promise(() => undefined);
        this.#throwIfFaulty({ kind: 'write', path });
        this.#allocate(path, position + bytes.length - file.size, bytes.length);
        file.write(bytes, position);
        return handle.sync();
      },
    };
  }

  #mutate<T>(process: SimProcess, operation: Operation, perform: () => T): Promise<T> {
    const { kind } = operation;
    const isSync = kind === 'sync' || kind === 'syncDirectory';
    const { syncMs, writeMs } = this.#config;
    const delay = isSync ? syncMs * (0.5 + this.#prng.next()) + this.slowMs : writeMs;
    return runAfter(process, delay, () => {
      this.operationCount += 1;
      this.onOperation(operation);
      this.#throwIfFaulty(operation);
      if (isSync) this.#reclaimSpace();
      return perform();
    });
  }

  #throwIfFaulty(operation: Operation): void {
    const errno = this.fault(operation);
    if (errno === undefined) return;
    const { kind, path } = operation;
    this.hadIoError = true;
    const file = this.node(path);
    // After a failed sync the OS marks the pages clean anyway, so the next sync reports success.
    if (kind === 'sync' && file?.kind === 'file') file.markSyncFailed();
    throw systemError(errno, kind, path);
  }

  /**
   * Deducts a write from the free space, or throws ENOSPC. `writtenBytes` is the length of the
   * write, and `addedBytes` is how much the file grows.
   */
  #allocate(path: string, addedBytes: number, writtenBytes: number): void {
    if (this.freeBytes === undefined) return;
    const bytes = this.#config.copiesOnWrite === true ? writtenBytes : Math.max(0, addedBytes);
    if (bytes > this.freeBytes) {
      this.ranOutOfSpace = true;
      throw systemError('ENOSPC', 'write', path);
    }
    this.freeBytes -= bytes;
    this.#reclaimableBytes += bytes - Math.max(0, addedBytes);
  }

  #reclaimSpace(): void {
    if (this.freeBytes !== undefined) this.freeBytes += this.#reclaimableBytes;
    this.#reclaimableBytes = 0;
  }

  #rename(from: string, to: string): void {
    const node = this.node(from);
    if (node === undefined) throw systemError('ENOENT', 'rename', from);
    const [source, target] = [this.#getDirectory(dirname(from)), this.#getDirectory(dirname(to))];
    if (source === target) {
      source.change([
        [basename(from), undefined],
        [basename(to), node],
      ]);
      return;
    }
    target.change([[basename(to), node]]);
    source.change([[basename(from), undefined]]);
  }

  #makeDirectory(path: string): void {
    let current = this.#root;
    for (const name of splitPath(path)) {
      const child = current.entries.get(name) ?? new DirectoryNode();
      if (child.kind === 'file') throw systemError('ENOTDIR', 'mkdir', path);
      if (!current.entries.has(name)) current.change([[name, child]]);
      current = child;
    }
  }

  #getFile(path: string): FileNode {
    const node = this.node(path);
    if (node?.kind === 'file') return node;
    throw systemError('ENOENT', 'open', path);
  }

  #getDirectory(path: string): DirectoryNode {
    const node = this.node(path);
    if (node?.kind === 'directory') return node;
    throw systemError('ENOENT', 'open', path);
  }
}

function runAfter<T>(process: SimProcess, delayMs: number, perform: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    process.after(delayMs, () => {
      try {
        resolve(perform());
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    });
  });
}

function systemError(errno: string, operation: string, path: string): Error {
  return Object.assign(new Error(`${errno}: ${operation} '${path}'`), { code: errno });
}

function splitPath(path: string): string[] {
  return path.split('/').filter((name) => name !== '');
}
