// Imports content from another program. Converts plain nodes and events into the store's data
// structures, preserving their indexes and expirations.
import type { Event } from './tree/event.js';
import { EventHistory } from './watch/event-history.js';
import { fullKeyOf } from './tree/node.js';
import type { NodeContent, TreeNode } from './tree/node.js';
import { cleanPath, baseName, parentPath } from './tree/path.js';
import type { ContentOptions, StoreContent } from './snapshot-reader.js';
import { newCounters } from './store-stats.js';
import type { Counters } from './store-stats.js';
import { Tree } from './tree/tree.js';

export type PlainNode = NodeContent & { readonly path: string };

export type PlainContent = {
  readonly index: number;
  /** Each directory must precede its children. */
  readonly nodes: Iterable<PlainNode>;
  /** Oldest first. Only the consecutive events that end at `index` are imported. */
  readonly events: readonly Event[];
  /** Missing counters default to zero. */
  readonly counters?: Partial<Counters>;
};

/**
 * Builds the store's tree and history from plain content. Throws a `RangeError` if a node has no
 * parent directory or appears twice.
 */
export function importContent(content: PlainContent, options: ContentOptions): StoreContent {
  const { index } = content;
  const tree = new Tree(options.namespaces);
  for (const node of content.nodes) addNode(tree, node);
  const history = new EventHistory(options.historyMax);
  // Leave `removedNames` unset, because imported events do not list the children of a removed directory. A
  // watch on such a child therefore misses the removal when it replays the history.
  for (const event of trailingEvents(content.events, index))
    history.add({ event, removedNames: undefined });
  return { index, counters: { ...newCounters(), ...content.counters }, tree, history };
}

/** Yields the nodes below `root`, each directory before its children. */
export function* exportNodes(root: TreeNode): Generator<PlainNode> {
  const stack = [...(root.children?.values() ?? [])];
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    const { value, createdIndex, modifiedIndex, ttl } = node;
    yield {
      path: fullKeyOf(node),
      value,
      createdIndex,
      modifiedIndex,
      expiration: ttl?.expiration,
    };
    for (const child of node.children?.values() ?? []) stack.push(child);
  }
}

function addNode(tree: Tree, node: PlainNode): void {
  const path = cleanPath(node.path);
  const existing = tree.find(path);
  if (existing !== undefined && tree.isReadOnly(existing)) return;
  const parent = tree.find(parentPath(path));
  if (existing !== undefined || parent?.children === undefined) {
    throw new RangeError(
      existing === undefined ? `${path} has no parent directory` : `${path} appears twice`,
    );
  }
  tree.setMetadata(tree.add(parent, baseName(path), node.value, node.createdIndex), node);
}

/**
 * Returns the trailing consecutive events that end at `index`. If there are none and `index` is not
 * 0, returns a placeholder event, because the history must end at the store index.
 */
function trailingEvents(events: readonly Event[], index: number): readonly Event[] {
  let first = events.length;
  while (first > 0 && events[first - 1]?.storeIndex === index - (events.length - first)) first -= 1;
  if (index === 0 || first < events.length) return events.slice(first);
  const key = '/';
  const node = { key, value: undefined, dir: true, expiration: undefined, nodes: undefined };
  const placeholder: Event = {
    action: 'set',
    node: { ...node, modifiedIndex: index, createdIndex: 0 },
    prevNode: undefined,
    storeIndex: index,
    // Mark the placeholder as a refresh, because refresh events are not delivered to watchers.
    refresh: true,
    created: false,
  };
  return [placeholder];
}
