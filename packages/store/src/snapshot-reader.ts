// Reads a snapshot into new data structures and validates it: preamble, version, lengths,
// checksums, tree structure, history continuity, and the end record with its counts. Any problem
// throws a `StoreSnapshotError` and leaves the existing store untouched.
import { ByteReader } from './bytes.js';
import { ChunkSource } from './chunk-source.js';
import { crc32 } from './crc32.js';
import { StoreSnapshotError } from './errors.js';
import type { HistoryRecord } from './event-history.js';
import { EventHistory } from './event-history.js';
import type { TreeNode } from './node.js';
import type { DirectoryMove, HeadRecord } from './snapshot-format.js';
import {
  frameHeaderBytes,
  preamble,
  readEnd,
  readEvent,
  readHead,
  readMove,
  readNode,
  recordTag,
} from './snapshot-format.js';
import type { Counters } from './store-stats.js';
import { Tree } from './tree.js';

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
  const start = source.take(preamble.length);
  if (start === undefined) return damaged('it is truncated within its header');
  const magicBytes = preamble.length - 1;
  if (preamble.some((byte, at) => at < magicBytes && start[at] !== byte)) {
    return damaged('it has no valid snapshot header');
  }
  if (start[magicBytes] !== preamble[magicBytes]) {
    return damaged(`version ${start[magicBytes] ?? 0} is not supported`);
  }
  const builder = new ContentBuilder(options);
  while (!builder.ended) {
    const header = source.take(frameHeaderBytes);
    if (header === undefined) return damaged('its final record is missing');
    const view = new DataView(header.buffer, header.byteOffset, header.byteLength);
    const payload = source.take(view.getUint32(0, true));
    if (payload === undefined) return damaged('a frame is truncated');
    if (crc32(payload, 0, payload.length) !== view.getUint32(4, true)) {
      return damaged('the checksum of a frame does not match');
    }
    const reader = new ByteReader(payload, damaged);
    while (!reader.isAtEnd) builder.read(reader);
    yield;
  }
  if (source.take(1) !== undefined) return damaged('there is data after its end');
  return builder.content();
}

class ContentBuilder {
  readonly #tree: Tree;
  readonly #history: EventHistory;
  #head: HeadRecord | undefined;
  #directory: TreeNode;
  /** Directories that were created for their children and whose own record has not been read yet. */
  readonly #awaited = new Set<TreeNode>();
  #nodes = 0;
  #events = 0;
  #ended = false;

  constructor(options: ContentOptions) {
    this.#tree = new Tree(options.namespaces);
    this.#history = new EventHistory(options.historyMax);
    this.#directory = this.#tree.root;
  }

  get ended(): boolean {
    return this.#ended;
  }

  /** Reads one record. */
  read(from: ByteReader): void {
    const tag = from.byte();
    if (this.#ended) return damaged('there is a record after its end');
    if ((tag === recordTag.head) !== (this.#head === undefined)) {
      return damaged('its header is misplaced');
    }
    switch (tag) {
      case recordTag.head:
        this.#head = readHead(from);
        return;
      case recordTag.event:
        this.#addEvent(readEvent(from));
        return;
      case recordTag.move:
        this.#move(readMove(from));
        return;
      case recordTag.node:
        this.#addNode(from);
        return;
      case recordTag.end:
        this.#end(from);
        return;
      default:
        return damaged(`it contains a record of unknown kind ${tag}`);
    }
  }

  content(): StoreContent {
    if (this.#head === undefined) return damaged('its header is missing');
    const { index, counters } = this.#head;
    return { index, counters, tree: this.#tree, history: this.#history };
  }

  #addEvent(record: HistoryRecord | undefined): void {
    if (record === undefined) return damaged('an event has an unknown action');
    const follows = record.event.storeIndex === this.#history.lastIndex + 1;
    if (!follows && !this.#history.isEmpty) return damaged('its history has a gap');
    this.#history.add(record);
    this.#events += 1;
  }

  #move({ up, names }: DirectoryMove): void {
    let at = this.#directory;
    for (let level = 0; level < up; level += 1) {
      if (at.parent === undefined) return damaged('a path leads above the root');
      at = at.parent;
    }
    for (const name of names) {
      at = at.children?.get(name) ?? this.#awaitDirectory(at, name);
      if (at.children === undefined) return damaged(`a file has children: ${name}`);
    }
    this.#directory = at;
  }

  #awaitDirectory(parent: TreeNode, name: string): TreeNode {
    checkName(name);
    const node = this.#tree.add(parent, name, undefined, 0);
    this.#awaited.add(node);
    return node;
  }

  #addNode(from: ByteReader): void {
    const { name, content } = readNode(from);
    checkName(name);
    this.#nodes += 1;
    const directory = this.#directory;
    const present = content.value === undefined ? directory.children?.get(name) : undefined;
    if (present !== undefined) {
      if (!this.#awaited.delete(present)) return damaged(`a node appears twice: ${name}`);
      this.#tree.fill(present, content);
      return;
    }
    // For files, it is cheaper to detect a duplicate afterward, from the unchanged size.
    const before = directory.children?.size;
    this.#tree.load(directory, name, content);
    if (directory.children?.size !== before) return;
    const isAwaited = [...this.#awaited].some(
      (one) => one.parent === directory && one.name === name,
    );
    damaged(isAwaited ? `a file has children: ${name}` : `a node appears twice: ${name}`);
  }

  #end(from: ByteReader): void {
    const { nodes, events } = readEnd(from);
    if (nodes !== this.#nodes || events !== this.#events) return damaged('its counts are wrong');
    if (this.#awaited.size > 0) return damaged('directories are missing');
    if (this.#history.lastIndex !== this.#head?.index) {
      return damaged('its history does not end at its index');
    }
    this.#ended = true;
  }
}

function checkName(name: string): void {
  if (name === '' || name.includes('/')) damaged('a node has an invalid name');
}

function damaged(reason: string): never {
  throw new StoreSnapshotError(
    'E_SNAPSHOT_DAMAGED',
    `cannot restore the store from a snapshot: ${reason}; take another snapshot`,
    { reason },
  );
}
