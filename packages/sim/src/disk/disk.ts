// The disk of one machine, as the storage code sees it (DiskFs). A life of the program mounts it;
// every operation takes time and may fail; what was not synced may be gone after a crash.
import { basename, dirname } from 'node:path';
import type { Prng } from '@corral/kit';
import { toFileContent } from '@corral/kv-raft/parts';
import type { DiskFile, DiskFs } from '@corral/kv-raft/parts';
import type { SimProcess } from '../time/process.js';
import { FileNode, FolderNode } from './disk-tree.js';
import type { DamageKind, Node } from './disk-tree.js';

export type OperationKind =
  | 'create'
  | 'write'
  | 'sync'
  | 'rename'
  | 'remove'
  | 'mkdir'
  | 'syncDirectory';

export type Operation = { readonly kind: OperationKind; readonly path: string };

export type DiskTimes = {
  readonly writeMs: number;
  readonly syncMs: number;
  /** What is overwritten needs new space, too; the old one is free after the next sync (Btrfs, ZFS). */
  readonly copiesOnWrite?: boolean;
};

export class SimDisk {
  #root = new FolderNode();
  readonly #prng: Prng;
  readonly #times: DiskTimes;
  /** Bytes that the next sync gives back. */
  #replaced = 0;
  /** Added to every sync. */
  slowMs = 0;
  /** Bytes that may be written before the disk is full; undefined: no end. */
  space: number | undefined;
  /** Asked before each change; an errno lets it fail. */
  fault: (operation: Operation) => string | undefined = () => undefined;
  /** Told of each change before it happens. */
  onOperation: (operation: Operation) => void = () => undefined;
  /** An operation has failed since the program began: it may end for that reason. */
  troubled = false;
  /** There was no space for something: a program may not begin then, but a running one goes on. */
  lackedSpace = false;
  /** Changes so far. */
  operations = 0;

  constructor(prng: Prng, times: DiskTimes) {
    this.#prng = prng;
    this.#times = times;
  }

  /** The next operation of this kind fails with EIO; what it was to save is lost. */
  failOnce(kind: 'sync' | 'write'): void {
    this.fault = (operation) => {
      if (operation.kind !== kind) return undefined;
      this.fault = () => undefined;
      return 'EIO';
    };
  }

  /** All faults end. */
  heal(): void {
    this.slowMs = 0;
    this.space = undefined;
    this.fault = () => undefined;
  }

  /** Something goes wrong with the bytes at rest; says what. */
  damage(prng: Prng, kind?: DamageKind): string {
    const paths = this.files('/data/member').filter((path) => !path.endsWith('.tmp'));
    const path = paths[prng.below(paths.length)];
    const file = path === undefined ? undefined : this.node(path);
    if (path === undefined || file?.kind !== 'file') return 'no file to corrupt';
    return `${file.damage(prng, kind)} in ${path}`;
  }

  /** The same bytes and the same uncertainty, for another life. */
  copy(prng: Prng): SimDisk {
    const copied = new SimDisk(prng, this.#times);
    copied.#root = this.#root.copy();
    return copied;
  }

  /** The power fails. */
  crash(): void {
    this.#root.crash(this.#prng);
  }

  wipe(): void {
    this.#root = new FolderNode();
  }

  node(path: string): Node | undefined {
    let at: Node | undefined = this.#root;
    for (const name of namesOf(path)) at = at?.kind === 'folder' ? at.names.get(name) : undefined;
    return at;
  }

  /** Paths of all files below `path`. */
  files(path: string): string[] {
    const node = this.node(path);
    if (node?.kind === 'file') return [path];
    return [...(node?.names.keys() ?? [])].sort().flatMap((name) => this.files(`${path}/${name}`));
  }

  /** The files for one life of a program. */
  mount(process: SimProcess): DiskFs {
    const change = <T>(kind: OperationKind, path: string, act: () => T): Promise<T> =>
      this.#change(process, { kind, path }, act);
    const look = <T>(act: () => T): Promise<T> => later(process, this.#times.writeMs, () => act());
    return {
      open: (path, how) => {
        if (how === 'existing') return look(() => this.#handle(process, path, this.#file(path)));
        if (how === 'durable') return look(() => this.#durable(process, path, this.#file(path)));
        return change('create', path, () => {
          const folder = this.#folder(dirname(path));
          if (folder.names.has(basename(path))) throw systemError('EEXIST', 'create', path);
          const file = new FileNode();
          folder.change([[basename(path), file]]);
          return this.#handle(process, path, file);
        });
      },
      readFile: (path) => look(() => toFileContent(this.#file(path).read())),
      readNow: (path, length, position) => this.#file(path).read(position, length),
      list: (path) => look(() => [...this.#folder(path).names.keys()]),
      exists: (path) => look(() => this.node(path) !== undefined),
      rename: (from, to) => change('rename', from, () => this.#rename(from, to)),
      remove: (path) =>
        change('remove', path, () => {
          const node = this.node(path);
          if (node === undefined) return;
          if (node.kind === 'file') this.#replaced += node.size;
          if (this.#times.copiesOnWrite !== true) this.#giveBack();
          this.#folder(dirname(path)).change([[basename(path), undefined]]);
        }),
      makeDirectory: (path) => change('mkdir', path, () => this.#makeFolder(path)),
      copy: (from, to) =>
        change('create', to, () => {
          const copied = new FileNode();
          copied.write(this.#file(from).read(), 0);
          this.#folder(dirname(to)).change([[basename(to), copied]]);
        }),
      syncDirectory: (path) => {
        const folder = this.#folder(path);
        const count = folder.unsynced;
        return change('syncDirectory', path, () => folder.synced(count));
      },
    };
  }

  #handle(process: SimProcess, path: string, file: FileNode): DiskFile {
    return {
      writeAt: (bytes, position) =>
        this.#change(process, { kind: 'write', path }, () => {
          this.#take(path, position + bytes.length - file.size, bytes.length);
          file.write(bytes, position);
        }),
      readAt: (length, position) =>
        later(process, this.#times.writeMs, () => file.read(position, length)),
      sync: () => {
        const count = file.unsynced;
        return this.#change(process, { kind: 'sync', path }, () => file.synced(count));
      },
      size: () => later(process, 0, () => file.size),
      close: () => Promise.resolve(),
    };
  }

  /**
   * The bytes are in the system's cache at once, and on the disk after the time of a sync. What a crash
   * leaves in between is any part of them.
   */
  #durable(process: SimProcess, path: string, file: FileNode): DiskFile {
    const handle = this.#handle(process, path, file);
    return {
      ...handle,
      writeAt: async (bytes, position) => {
        if (!process.alive) return new Promise(() => undefined);
        this.#refuse({ kind: 'write', path });
        this.#take(path, position + bytes.length - file.size, bytes.length);
        file.write(bytes, position);
        return handle.sync();
      },
    };
  }

  #change<T>(process: SimProcess, operation: Operation, act: () => T): Promise<T> {
    const { kind } = operation;
    const syncs = kind === 'sync' || kind === 'syncDirectory';
    const { syncMs, writeMs } = this.#times;
    const delay = syncs ? syncMs * (0.5 + this.#prng.next()) + this.slowMs : writeMs;
    return later(process, delay, () => {
      this.operations += 1;
      this.onOperation(operation);
      this.#refuse(operation);
      if (syncs) this.#giveBack();
      return act();
    });
  }

  /** Throws if the operation shall fail. */
  #refuse(operation: Operation): void {
    const errno = this.fault(operation);
    if (errno === undefined) return;
    const { kind, path } = operation;
    this.troubled = true;
    const file = this.node(path);
    // The system takes the pages for written all the same, and says so at the next sync.
    if (kind === 'sync' && file?.kind === 'file') file.syncFailed();
    throw systemError(errno, kind, path);
  }

  /** A write that makes a file `addedBytes` bytes longer, or none, in `writtenBytes` bytes. */
  #take(path: string, grown: number, written: number): void {
    if (this.space === undefined) return;
    const bytes = this.#times.copiesOnWrite === true ? written : Math.max(0, grown);
    if (bytes > this.space) {
      this.lackedSpace = true;
      throw systemError('ENOSPC', 'write', path);
    }
    this.space -= bytes;
    this.#replaced += bytes - Math.max(0, grown);
  }

  #giveBack(): void {
    if (this.space !== undefined) this.space += this.#replaced;
    this.#replaced = 0;
  }

  #rename(from: string, to: string): void {
    const node = this.node(from);
    if (node === undefined) throw systemError('ENOENT', 'rename', from);
    const [source, target] = [this.#folder(dirname(from)), this.#folder(dirname(to))];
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

  #makeFolder(path: string): void {
    let at = this.#root;
    for (const name of namesOf(path)) {
      const child = at.names.get(name) ?? new FolderNode();
      if (child.kind === 'file') throw systemError('ENOTDIR', 'mkdir', path);
      if (!at.names.has(name)) at.change([[name, child]]);
      at = child;
    }
  }

  #file(path: string): FileNode {
    const node = this.node(path);
    if (node?.kind === 'file') return node;
    throw systemError('ENOENT', 'open', path);
  }

  #folder(path: string): FolderNode {
    const node = this.node(path);
    if (node?.kind === 'folder') return node;
    throw systemError('ENOENT', 'open', path);
  }
}

function later<T>(process: SimProcess, delayMs: number, act: () => T): Promise<T> {
  return new Promise((resolve, reject) => {
    process.after(delayMs, () => {
      try {
        resolve(act());
      } catch (error) {
        reject(error instanceof Error ? error : new Error(String(error)));
      }
    });
  });
}

function systemError(errno: string, what: string, path: string): Error {
  return Object.assign(new Error(`${errno}: ${what} '${path}'`), { code: errno });
}

function namesOf(path: string): string[] {
  return path.split('/').filter((name) => name !== '');
}
