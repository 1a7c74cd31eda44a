// The semantics of write commands, following etcd 2.3 (Documentation/api.md and the server's actual
// behavior). Each function takes the tree and the next index, and returns a change or a rejection.
// A rejected command leaves the tree unchanged.
import type { Command } from './commands.js';
import type { StoreErrorCode } from './errors.js';
import type { Action, Event, NodeView } from '../tree/event.js';
import type { TreeNode } from '../tree/node.js';
import { fullKeyOf } from '../tree/node.js';
import { childKey, cleanPath, baseName, parentPath } from '../tree/path.js';
import type { RemovedNames } from '../tree/removed-names.js';
import type { Tree } from '../tree/tree.js';
import { toRemovedNodeView, toNodeView } from '../tree/node-views.js';

export type WriteCommand = Exclude<Command, { readonly kind: 'expire' }>;
type CommandOf<Kind extends WriteCommand['kind']> = Extract<WriteCommand, { readonly kind: Kind }>;

export type Change = {
  readonly kind: 'change';
  readonly event: Event;
  /** The directory that was removed, if watchers below it must be notified. */
  readonly removedDirectory: TreeNode | undefined;
  /** The names of the removed directory's descendants. */
  readonly removedNames: RemovedNames | undefined;
};
type Rejection = {
  readonly kind: 'rejection';
  readonly code: StoreErrorCode;
  readonly cause: string;
};
type WriteOutcome = Change | Rejection;

/** Applies one command, which takes `index` if it succeeds. */
export function write(tree: Tree, index: number, command: WriteCommand): WriteOutcome {
  switch (command.kind) {
    case 'set':
      return set(tree, index, command);
    case 'create':
      return create(tree, index, command);
    case 'update':
      return update(tree, index, command);
    case 'compareAndSwap':
      return compareAndSwap(tree, index, command);
    case 'delete':
      return remove(tree, index, command);
    case 'compareAndDelete':
      return compareAndDelete(tree, index, command);
    default:
      return command satisfies never;
  }
}

/** Removes an expired node. A directory is removed with its whole subtree, in one event. */
export function expireNode(tree: Tree, index: number, node: TreeNode): Change {
  return removeNode(tree, index, node, fullKeyOf(node), 'expire');
}

/** Replaces a file or creates a node. A refresh keeps the value, and requires the node to exist. */
function set(tree: Tree, index: number, command: CommandOf<'set'>): WriteOutcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) {
    const { code, cause } = tree.explainMissing(key);
    if (code === 104 || command.refresh) return reject(code, cause);
    return createNode(tree, index, key, 'set', command);
  }
  if (tree.isReadOnly(node)) return reject(107, key);
  if (node.value === undefined) return reject(102, key);
  const prevNode = toNodeView(node, key);
  const value = command.refresh ? node.value : command.value;
  tree.replace(node, command.dir ? undefined : value, index);
  tree.setExpiration(node, command.expiration);
  return createChange('set', toNodeView(node, key), prevNode, index, command.refresh, false);
}

function create(tree: Tree, index: number, command: CommandOf<'create'>): WriteOutcome {
  let key = cleanPath(command.path);
  if (command.unique) {
    key = childKey(key, String(index).padStart(20, '0'));
  }
  const node = tree.find(key);
  if (node !== undefined) return reject(tree.isReadOnly(node) ? 107 : 105, key);
  return createNode(tree, index, key, 'create', command);
}

/**
 * Updates the value and expiration of a file, or the expiration of a directory. As in etcd, the
 * stored directory keeps its `modifiedIndex` even though the response shows a new one.
 */
function update(tree: Tree, index: number, command: CommandOf<'update'>): WriteOutcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return rejectMissing(tree, key);
  if (tree.isReadOnly(node)) return reject(107, key);
  const prevNode = toNodeView(node, key);
  if (node.value === undefined) {
    if (command.value !== '') return reject(102, key);
    tree.setExpiration(node, command.expiration);
    const nodeView = { ...toNodeView(node, key), modifiedIndex: index };
    return createChange('update', nodeView, prevNode, index, command.refresh, false);
  }
  tree.write(node, command.refresh ? node.value : command.value, index);
  tree.setExpiration(node, command.expiration);
  return createChange('update', toNodeView(node, key), prevNode, index, command.refresh, false);
}

function compareAndSwap(
  tree: Tree,
  index: number,
  command: CommandOf<'compareAndSwap'>,
): WriteOutcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return rejectMissing(tree, key);
  if (tree.isReadOnly(node)) return reject(107, key);
  if (node.value === undefined) return reject(102, key);
  const mismatch = describeMismatch(node, command);
  if (mismatch !== undefined) return reject(101, mismatch);
  const prevNode = toNodeView(node, key);
  tree.write(node, command.refresh ? node.value : command.value, index);
  tree.setExpiration(node, command.expiration);
  return createChange(
    'compareAndSwap',
    toNodeView(node, key),
    prevNode,
    index,
    command.refresh,
    false,
  );
}

function remove(tree: Tree, index: number, command: CommandOf<'delete'>): WriteOutcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return rejectMissing(tree, key);
  if (tree.isReadOnly(node)) return reject(107, key);
  if (node.children !== undefined) {
    if (!command.dir && !command.recursive) return reject(102, key);
    if (node.children.size > 0 && !command.recursive) return reject(108, key);
  }
  return removeNode(tree, index, node, key, 'delete');
}

function compareAndDelete(
  tree: Tree,
  index: number,
  command: CommandOf<'compareAndDelete'>,
): WriteOutcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return rejectMissing(tree, key);
  // Like etcd, report an empty cause for a namespace root. etcd strips the namespace prefix from
  // the key, which leaves nothing.
  if (node.value === undefined) return reject(102, tree.isReadOnly(node) ? '' : key);
  const mismatch = describeMismatch(node, command);
  if (mismatch !== undefined) return reject(101, mismatch);
  return removeNode(tree, index, node, key, 'compareAndDelete');
}

/** Creates a node and any missing parent directories. The parents share its index and get no events. */
function createNode(
  tree: Tree,
  index: number,
  key: string,
  action: 'set' | 'create',
  command: CommandOf<'set'> | CommandOf<'create'>,
): WriteOutcome {
  const parent = tree.makeDirectories(parentPath(key), index);
  if (parent === undefined) return rejectMissing(tree, key);
  const node = tree.add(parent, baseName(key), command.dir ? undefined : command.value, index);
  tree.setExpiration(node, command.expiration);
  return createChange(action, toNodeView(node, key), undefined, index, false, true);
}

function removeNode(
  tree: Tree,
  index: number,
  node: TreeNode,
  key: string,
  action: 'delete' | 'compareAndDelete' | 'expire',
): Change {
  const prevNode = toNodeView(node, key);
  const removedNames = tree.detach(node);
  const nodeView = toRemovedNodeView(key, prevNode.dir, index, prevNode.createdIndex);
  return {
    kind: 'change',
    event: createEvent(action, nodeView, prevNode, index, false, false),
    removedDirectory: prevNode.dir ? node : undefined,
    removedNames,
  };
}

/**
 * Formats the failed comparisons as in etcd's "Compare failed" cause, such as "[a != b] [1 != 2]".
 * Returns undefined if all comparisons hold.
 */
function describeMismatch(
  node: TreeNode,
  expected: { readonly prevValue: string | undefined; readonly prevIndex: number },
): string | undefined {
  const parts: string[] = [];
  if (expected.prevValue !== undefined && expected.prevValue !== node.value) {
    parts.push(`[${expected.prevValue} != ${node.value ?? ''}]`);
  }
  if (expected.prevIndex !== 0 && expected.prevIndex !== node.modifiedIndex) {
    parts.push(`[${expected.prevIndex} != ${node.modifiedIndex}]`);
  }
  return parts.length === 0 ? undefined : parts.join(' ');
}

function rejectMissing(tree: Tree, key: string): Rejection {
  const { code, cause } = tree.explainMissing(key);
  return reject(code, cause);
}

function reject(code: StoreErrorCode, cause: string): Rejection {
  return { kind: 'rejection', code, cause };
}

function createChange(
  action: Action,
  node: NodeView,
  prevNode: NodeView | undefined,
  index: number,
  refresh: boolean,
  created: boolean,
): Change {
  return {
    kind: 'change',
    event: createEvent(action, node, prevNode, index, refresh, created),
    removedDirectory: undefined,
    removedNames: undefined,
  };
}

function createEvent(
  action: Action,
  node: NodeView,
  prevNode: NodeView | undefined,
  storeIndex: number,
  refresh: boolean,
  created: boolean,
): Event {
  return { action, node, prevNode, storeIndex, refresh, created };
}
