// Reads a snapshot into new data structures and validates it: preamble, version, lengths,
// checksums, tree structure, history continuity, and the end record with its counts. Any problem
// throws a `StoreSnapshotError` and leaves the existing store untouched.
import { ByteReader } from './bytes.js';
import { ChunkSource } from './encoding/chunk-source.js';
import { crc32 } from './encoding/crc32.js';
import { StoreSnapshotError } from './commands/errors.js';
import type { HistoryRecord } from './watch/event-history.js';
import { EventHistory } from './watch/event-history.js';
import type { TreeNode } from './tree/node.js';
import type { DirectoryMove, HeaderRecord } from './snapshot-format.js';
import {
  frameHeaderBytes,
  preamble,
  readEnd,
  readEvent,
  readHeader,
  readMove,
  readNode,
  recordTag,
} from './snapshot-format.js';
import type { Counters } from './store-stats.js';
import { Tree } from './tree/tree.js';

export type StoreContent = {
  readonly index: number;
  readonly counters: Counters;
  readonly tree: Tree;
  readonly history: EventHistory;
};

export type ContentOptions = {
  readonly namespaces: readonly string[];
  readonly historyMax: number;
};

/** Parses a snapshot whose chunks may be split at any position. Yields after each frame. */
export function* readSnapshot(
  chunks: Iterable<Uint8Array>,
  options: ContentOptions,
): Generator<undefined, StoreContent> {
  const source = new ChunkSource(chunks);
  const preambleBytes = source.take(preamble.length);
  if (preambleBytes === undefined) return throwDamaged('it is truncated within its header');
  const magicLength = preamble.length - 1;
  if (preamble.some((byte, i) => i < magicLength && preambleBytes[i] !== byte)) {
    return throwDamaged('it has no valid snapshot header');
  }
  if (preambleBytes[magicLength] !== preamble[magicLength]) {
    return throwDamaged(`version ${preambleBytes[magicLength] ?? 0} is not supported`);
  }
  const builder = new ContentBuilder(options);
  while (!builder.isComplete) {
    const header = source.take(frameHeaderBytes);
    if (header === undefined) return throwDamaged('its final record is missing');
    const view = new DataView(header.buffer, header.byteOffset, header.byteLength);
    const payload = source.take(view.getUint32(0, true));
    if (payload === undefined) return throwDamaged('a frame is truncated');
    if (crc32(payload, 0, payload.length) !== view.getUint32(4, true)) {
      return throwDamaged('the checksum of a frame does not match');
    }
    const reader = new ByteReader(payload, throwDamaged);
    while (!reader.isAtEnd) builder.read(reader);
    yield;
  }
  if (source.take(1) !== undefined) return throwDamaged('there is data after its end');
  return builder.content();
}

class ContentBuilder {
  readonly #tree: Tree;
  readonly #history: EventHistory;
  #header: HeaderRecord | undefined;
  #directory: TreeNode;
  /**
   * Directories that were created early because a child's record came first. Each is removed from
   * this set when its own record is read.
   */
  readonly #placeholders = new Set<TreeNode>();
  #nodes = 0;
  #events = 0;
  #isComplete = false;

  constructor(options: ContentOptions) {
    this.#tree = new Tree(options.namespaces);
    this.#history = new EventHistory(options.historyMax);
    this.#directory = this.#tree.root;
  }

  get isComplete(): boolean {
    return this.#isComplete;
  }

  read(reader: ByteReader): void {
    const tag = reader.byte();
    if (this.#isComplete) return throwDamaged('there is a record after its end');
    if ((tag === recordTag.head) !== (this.#header === undefined)) {
      return throwDamaged('its header is misplaced');
    }
    switch (tag) {
      case recordTag.head:
        this.#header = readHeader(reader);
        return;
      case recordTag.event:
        this.#addEvent(readEvent(reader));
        return;
      case recordTag.move:
        this.#move(readMove(reader));
        return;
      case recordTag.node:
        this.#addNode(reader);
        return;
      case recordTag.end:
        this.#readEnd(reader);
        return;
      default:
        return throwDamaged(`it contains a record of unknown kind ${tag}`);
    }
  }

  content(): StoreContent {
    if (this.#header === undefined) return throwDamaged('its header is missing');
    const { index, counters } = this.#header;
    return { index, counters, tree: this.#tree, history: this.#history };
  }

  #addEvent(record: HistoryRecord | undefined): void {
    if (record === undefined) return throwDamaged('an event has an unknown action');
    const isConsecutive = record.event.storeIndex === this.#history.lastIndex + 1;
    if (!isConsecutive && !this.#history.isEmpty) return throwDamaged('its history has a gap');
    this.#history.add(record);
    this.#events += 1;
  }

  #move({ up, names }: DirectoryMove): void {
    let directory = this.#directory;
    for (let level = 0; level < up; level += 1) {
      if (directory.parent === undefined) return throwDamaged('a path leads above the root');
      directory = directory.parent;
    }
    for (const name of names) {
      directory = directory.children?.get(name) ?? this.#addPlaceholder(directory, name);
      if (directory.children === undefined) return throwDamaged(`a file has children: ${name}`);
    }
    this.#directory = directory;
  }

  #addPlaceholder(parent: TreeNode, name: string): TreeNode {
    checkName(name);
    const node = this.#tree.add(parent, name, undefined, 0);
    this.#placeholders.add(node);
    return node;
  }

  #addNode(reader: ByteReader): void {
    const { name, content } = readNode(reader);
    checkName(name);
    this.#nodes += 1;
    const directory = this.#directory;
    const existing = content.value === undefined ? directory.children?.get(name) : undefined;
    if (existing !== undefined) {
      if (!this.#placeholders.delete(existing))
        return throwDamaged(`a node appears twice: ${name}`);
      this.#tree.setMetadata(existing, content);
      return;
    }
    // To save a lookup per file, insert the node without checking first. If the child count did not
    // change, the name was a duplicate.
    const sizeBefore = directory.children?.size;
    this.#tree.load(directory, name, content);
    if (directory.children?.size !== sizeBefore) return;
    const isPlaceholder = [...this.#placeholders].some(
      (placeholder) => placeholder.parent === directory && placeholder.name === name,
    );
    throwDamaged(isPlaceholder ? `a file has children: ${name}` : `a node appears twice: ${name}`);
  }

  #readEnd(reader: ByteReader): void {
    const { nodes, events } = readEnd(reader);
    if (nodes !== this.#nodes || events !== this.#events)
      return throwDamaged('its counts are wrong');
    if (this.#placeholders.size > 0) return throwDamaged('directories are missing');
    if (this.#history.lastIndex !== this.#header?.index) {
      return throwDamaged('its history does not end at its index');
    }
    this.#isComplete = true;
  }
}

function checkName(name: string): void {
  if (name === '' || name.includes('/')) throwDamaged('a node has an invalid name');
}

function throwDamaged(reason: string): never {
  throw new StoreSnapshotError(
    'E_SNAPSHOT_DAMAGED',
    `cannot restore the store from a snapshot: ${reason}; take another snapshot`,
    { reason },
  );
}
