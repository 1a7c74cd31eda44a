// Writes a snapshot of the store incrementally while commands continue to run. Every node that
// existed at the start is written exactly once. A read view (see read-views.ts) hides later
// changes.
import { ByteWriter } from './bytes.js';
import { crc32 } from './encoding/crc32.js';
import type { HistoryRecord } from './watch/event-history.js';
import type { TreeNode } from './tree/node.js';
import { depthOf } from './tree/node.js';
import type { DirectoryMove, HeaderRecord } from './snapshot-format.js';
import {
  frameHeaderBytes,
  preamble,
  writeEnd,
  writeEvent,
  writeHeader,
  writeMove,
  writeNode,
} from './snapshot-format.js';
import type { ReadView } from './tree/read-views.js';
import type { Tree } from './tree/tree.js';

/** A step that writes nothing, such as skipping a node, counts as this many bytes toward `maxBytes`. */
const bytesPerSkip = 8;
/**
 * Maximum number of names that one step collects from a removed directory for its event record.
 * Keeps a step under about a millisecond.
 */
const namesPerStep = 1_000;

export class SnapshotWriter {
  readonly #tree: Tree;
  readonly #readView: ReadView;
  readonly #writer = new ByteWriter();
  #events: readonly HistoryRecord[];
  /** The directories being traversed, each with the position of its next child. */
  readonly #stack: { readonly nodes: readonly TreeNode[]; next: number }[] = [];
  #eventsWritten = 0;
  #nodesWritten = 0;
  /** The directory that subsequent node records belong to. */
  #directory: TreeNode;
  #started = false;
  #finished = false;

  constructor(tree: Tree, head: HeaderRecord, events: readonly HistoryRecord[]) {
    this.#tree = tree;
    this.#readView = tree.readViews.open();
    this.#events = events;
    this.#directory = tree.root;
    this.#enterDirectory(tree.root);
    writeHeader(this.#writer, head);
  }

  get isFinished(): boolean {
    return this.#finished;
  }

  /** Does about `maxBytes` of work and returns the next chunk, or undefined when finished. */
  next(maxBytes: number): Uint8Array | undefined {
    if (this.#finished) return undefined;
    let skipped = 0;
    for (let hasBudget = true; hasBudget;) {
      const lengthBefore = this.#writer.length;
      const isDone = this.#step();
      if (this.#writer.length === lengthBefore) skipped += 1;
      hasBudget = !isDone && this.#writer.length + skipped * bytesPerSkip < maxBytes;
    }
    return this.#takeFrame();
  }

  /** Abandons the snapshot. Safe to call after it has finished. */
  cancel(): void {
    this.#finished = true;
    this.#readView.close();
    this.#stack.length = 0;
    this.#events = [];
  }

  /** Does one small unit of work. Returns true if the snapshot is complete. */
  #step(): boolean {
    const record = this.#events[this.#eventsWritten];
    if (record !== undefined) {
      if (record.removedNames?.step(namesPerStep) === false) return false;
      writeEvent(this.#writer, record);
      this.#eventsWritten += 1;
      return false;
    }
    const directory = this.#stack.at(-1);
    if (directory !== undefined) {
      const node = directory.nodes[directory.next++];
      if (node === undefined) this.#stack.pop();
      else if (this.#readView.has(node)) this.#write(node);
      return false;
    }
    writeEnd(this.#writer, { nodes: this.#nodesWritten, events: this.#eventsWritten });
    this.cancel();
    return true;
  }

  #enterDirectory(directory: TreeNode): void {
    this.#stack.push({ nodes: this.#readView.childrenOf(directory), next: 0 });
  }

  #write(node: TreeNode): void {
    const content = this.#readView.contentOf(node);
    if (content.value === undefined) this.#enterDirectory(node);
    if (this.#tree.isReadOnly(node)) return;
    if (node.parent !== undefined && node.parent !== this.#directory) {
      writeMove(this.#writer, relativeMove(this.#directory, node.parent));
      this.#directory = node.parent;
    }
    writeNode(this.#writer, node.name, content);
    this.#nodesWritten += 1;
  }

  /** Returns the buffered payload as one frame. The first frame is preceded by the preamble. */
  #takeFrame(): Uint8Array {
    const payload = this.#writer.written();
    const head = this.#started ? [] : preamble;
    const frame = new Uint8Array(head.length + frameHeaderBytes + payload.length);
    const view = new DataView(frame.buffer, head.length);
    frame.set(head);
    view.setUint32(0, payload.length, true);
    view.setUint32(4, crc32(payload, 0, payload.length), true);
    frame.set(payload, head.length + frameHeaderBytes);
    this.#started = true;
    this.#writer.clear();
    return frame;
  }
}

/**
 * Computes the relative path between two directories. Also works for removed directories, which
 * keep their `parent`.
 */
function relativeMove(from: TreeNode, to: TreeNode): DirectoryMove {
  const names: string[] = [];
  let source: TreeNode | undefined = from;
  let target: TreeNode | undefined = to;
  let up = 0;
  // Fast path: a move to a child or a sibling does not need the depths.
  if (to.parent === from || (to.parent === from.parent && from.parent !== undefined)) {
    return { up: to.parent === from ? 0 : 1, names: [to.name] };
  }
  let depthDifference = depthOf(from) - depthOf(to);
  while (source !== target) {
    if (depthDifference >= 0) {
      source = source?.parent;
      up += 1;
    }
    if (depthDifference <= 0) {
      names.push(target?.name ?? '');
      target = target?.parent;
    }
    depthDifference -= Math.sign(depthDifference);
  }
  return { up, names: names.reverse() };
}
