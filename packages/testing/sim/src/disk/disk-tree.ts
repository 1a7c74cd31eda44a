// Simulated files and directories that track which of their contents are durable. Unsynced changes
// are kept in an undo log, so that a crash can revert any part of them.
import type { Prng } from '@corral/kit';

const sectorBytes = 512;
/** The unit in which the page cache writes back to disk. */
const pageBytes = 4096;

export const damageKinds = ['flip', 'zero', 'misdirect', 'swap', 'cut'] as const;
export type DamageKind = (typeof damageKinds)[number];

/** `before` holds the bytes that a write replaced. */
type UndoRecord = { readonly position: number; readonly length: number; readonly before: Buffer };

export class FileNode {
  readonly kind = 'file';
  #bytes: Buffer;
  #size: number;
  /** Undo records for the writes since the last sync, oldest first. */
  #unsynced: UndoRecord[] = [];
  /**
   * The real on-disk content of each page whose sync failed. The page cache still shows the new
   * data and considers the page clean. Writing to the page marks it dirty again, so that all of it
   * may still be persisted.
   */
  #failedPages = new Map<number, Buffer>();
  #durableSize: number;
  /** The file offset at which the last synced write started. */
  #lastWriteOffset = 0;

  constructor(bytes: Buffer = Buffer.alloc(0)) {
    this.#bytes = bytes;
    this.#size = bytes.length;
    this.#durableSize = bytes.length;
  }

  get size(): number {
    return this.#size;
  }

  /** The number of unsynced writes, which a sync that starts now makes durable. */
  get unsyncedCount(): number {
    return this.#unsynced.length;
  }

  read(position = 0, length = this.#size): Buffer {
    const end = Math.min(this.#size, position + length);
    return Buffer.from(this.#bytes.subarray(Math.min(position, end), end));
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    if (end > this.#bytes.length) {
      const grown = Buffer.alloc(Math.max(end, 2 * this.#size));
      this.#bytes.copy(grown, 0, 0, this.#size);
      this.#bytes = grown;
    }
    for (const page of this.#failedPages.size === 0 ? [] : listPages(position, bytes.length)) {
      const before = this.#failedPages.get(page);
      if (before === undefined) continue;
      this.#unsynced.push({ position: page * pageBytes, length: before.length, before });
      this.#failedPages.delete(page);
    }
    const before = Buffer.from(this.#bytes.subarray(position, Math.min(end, this.#size)));
    this.#unsynced.push({ position, length: bytes.length, before });
    this.#bytes.set(bytes, position);
    this.#size = Math.max(this.#size, end);
  }

  markSynced(count: number): void {
    const written = this.#unsynced.splice(0, count);
    this.#lastWriteOffset = written.at(-1)?.position ?? this.#lastWriteOffset;
    const isFullySynced = this.#unsynced.length === 0;
    this.#durableSize = isFullySynced ? this.#size : Math.max(this.#durableSize, 0);
  }

  /** Records a failed sync. The unsynced data is lost in the next crash, even if later syncs succeed. */
  markSyncFailed(): void {
    const cached = this.read();
    const lostWrites = this.#unsynced.splice(0).reverse();
    for (const { position, length, before } of lostWrites) {
      this.#restore(before, position, position, position + length);
    }
    for (const { position, length } of lostWrites) {
      for (const page of listPages(position, length)) {
        const offset = page * pageBytes;
        this.#failedPages.set(page, Buffer.from(this.#bytes.subarray(offset, offset + pageBytes)));
      }
    }
    this.#bytes.set(cached);
  }

  /**
   * Simulates a power failure. Any subset of the unsynced sectors may survive, regardless of write
   * order, and some may be torn.
   */
  crash(prng: Prng): void {
    for (const [page, before] of this.#failedPages) this.#bytes.set(before, page * pageBytes);
    this.#failedPages.clear();
    if (this.#unsynced.length === 0) return;
    const crashMode = prng.next();
    for (const { position, length, before } of this.#unsynced.reverse()) {
      const end = position + length;
      for (let offset = position; offset < end;) {
        const next = Math.min(end, (Math.floor(offset / sectorBytes) + 1) * sectorBytes);
        const isLost = crashMode < 0.2 || (crashMode < 0.8 && prng.next() < 0.5);
        // Occasionally tear a sector, so that its first part keeps the new data.
        const from = isLost && prng.next() < 0.05 ? offset + prng.below(next - offset) : offset;
        if (isLost) this.#restore(before, position, from, next);
        offset = next;
      }
    }
    this.#unsynced = [];
    if (prng.next() < 0.5)
      this.#size = Math.max(this.#durableSize, this.#sizeWithoutTrailingZeros());
    this.#durableSize = this.#size;
  }

  /**
   * Corrupts data that is already on disk, and returns a description. It flips a bit, truncates the
   * file, or zeroes, overwrites or swaps a sector.
   *
   * The damage always starts before the last write, because damage to a log's last record is
   * indistinguishable from a write torn by a crash.
   */
  damage(prng: Prng, requestedKind?: DamageKind): string {
    const kind = requestedKind ?? damageKinds[prng.below(damageKinds.length)] ?? 'flip';
    const end = this.#lastWriteOffset;
    if (end === 0) return 'nothing';
    const offset = prng.below(end);
    const otherOffset = sectorBytes * prng.below(Math.ceil(end / sectorBytes));
    if (kind === 'cut') {
      this.#bytes.fill(0, offset);
      this.#size = this.#durableSize = offset;
      return `truncated at byte ${offset}`;
    }
    const sectorAt = (from: number): Buffer =>
      this.#bytes.subarray(from, Math.min(end, from + sectorBytes));
    const [sector, otherSector] = [
      sectorAt(offset - (offset % sectorBytes)),
      sectorAt(otherOffset),
    ];
    const before = Buffer.from(sector);
    if (kind === 'flip') this.#bytes[offset] = (this.#bytes[offset] ?? 0) ^ (1 << prng.below(8));
    else if (kind === 'zero') sector.fill(0);
    else otherSector.copy(sector);
    if (kind === 'swap') before.copy(otherSector);
    return `${kind} at byte ${offset}`;
  }

  copy(): FileNode {
    const copied = new FileNode(this.read());
    copied.#unsynced = [...this.#unsynced];
    copied.#failedPages = new Map(this.#failedPages);
    copied.#durableSize = this.#durableSize;
    copied.#lastWriteOffset = this.#lastWriteOffset;
    return copied;
  }

  #restore(before: Buffer, position: number, from: number, to: number): void {
    this.#bytes.fill(0, from, to);
    const old = before.subarray(from - position, to - position);
    this.#bytes.set(old, from);
  }

  #sizeWithoutTrailingZeros(): number {
    let end = this.#size;
    while (end > 0 && this.#bytes[end - 1] === 0) end -= 1;
    return end;
  }
}

function listPages(position: number, length: number): number[] {
  const first = Math.floor(position / pageBytes);
  const last = Math.floor((position + length - 1) / pageBytes);
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

export type DiskNode = FileNode | DirectoryNode;

/** Each name that an unsynced directory change affected, with the node that the name referred to before. */
type DirectoryUndoRecord = readonly (readonly [string, DiskNode | undefined])[];

export class DirectoryNode {
  readonly kind = 'directory';
  readonly entries = new Map<string, DiskNode>();
  #unsynced: DirectoryUndoRecord[] = [];

  get unsyncedCount(): number {
    return this.#unsynced.length;
  }

  /** Sets or removes several entries as one atomic change. */
  change(names: readonly (readonly [string, DiskNode | undefined])[]): void {
    this.#unsynced.push(names.map(([name]) => [name, this.entries.get(name)]));
    for (const [name, node] of names) this.#set(name, node);
  }

  markSynced(count: number): void {
    this.#unsynced.splice(0, count);
  }

  /**
   * Simulates a power failure. File systems persist directory changes in order, so only the most
   * recent ones can be lost.
   */
  crash(prng: Prng): void {
    const lostCount = prng.below(this.#unsynced.length + 1);
    for (const change of this.#unsynced.splice(0).reverse().slice(0, lostCount)) {
      for (const [name, node] of change) this.#set(name, node);
    }
    for (const node of this.entries.values()) node.crash(prng);
  }

  copy(): DirectoryNode {
    const copied = new DirectoryNode();
    const nodes = new Map<DiskNode, DiskNode>();
    const copyNode = (node: DiskNode): DiskNode => {
      const nodeCopy = nodes.get(node) ?? node.copy();
      nodes.set(node, nodeCopy);
      return nodeCopy;
    };
    for (const [name, node] of this.entries) copied.entries.set(name, copyNode(node));
    copied.#unsynced = this.#unsynced.map((change) =>
      change.map(
        ([name, node]) => [name, node === undefined ? undefined : copyNode(node)] as const,
      ),
    );
    return copied;
  }

  #set(name: string, node: DiskNode | undefined): void {
    if (node === undefined) this.entries.delete(name);
    else this.entries.set(name, node);
  }
}
