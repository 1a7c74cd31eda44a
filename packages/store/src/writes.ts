// The semantics of write commands, following etcd 2.3 (Documentation/api.md and the server's actual
// behavior). Each function takes the tree and the next index, and returns a change or a rejection.
// A rejected command leaves the tree unchanged.
import type { Command } from './commands.js';
import type { StoreErrorCode } from './errors.js';
import type { Action, Event, NodeView } from './event.js';
import type { TreeNode } from './node.js';
import { keyOf } from './node.js';
import { childKey, cleanPath, lastName, parentPath } from './path.js';
import type { RemovedNames } from './removed-names.js';
import type { Tree } from './tree.js';
import { goneView, viewOf } from './views.js';

/** A command that a client sends, which is any command except `expire`. */
export type WriteCommand = Exclude<Command, { readonly kind: 'expire' }>;
type Of<Kind extends WriteCommand['kind']> = Extract<WriteCommand, { readonly kind: Kind }>;

export type Change = {
  readonly kind: 'change';
  readonly event: Event;
  /** The directory that was removed, if watchers below it must be notified. */
  readonly detached: TreeNode | undefined;
  /** The names that were below the removed directory. */
  readonly vanished: RemovedNames | undefined;
};
export type Refusal = {
  readonly kind: 'refusal';
  readonly code: StoreErrorCode;
  readonly cause: string;
};
export type Outcome = Change | Refusal;

/** Applies one command, which takes `index` if it succeeds. */
export function write(tree: Tree, index: number, command: WriteCommand): Outcome {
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
  return takeAway(tree, index, node, keyOf(node), 'expire');
}

/** Replaces a file or creates a node. A refresh keeps the value, and requires the node to exist. */
function set(tree: Tree, index: number, command: Of<'set'>): Outcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) {
    const { code, cause } = tree.blockage(key);
    if (code === 104 || command.refresh) return refusal(code, cause);
    return make(tree, index, key, 'set', command);
  }
  if (tree.isReadOnly(node)) return refusal(107, key);
  if (node.value === undefined) return refusal(102, key);
  const before = viewOf(node, key);
  const kept = command.refresh ? node.value : command.value;
  tree.replace(node, command.dir ? undefined : kept, index);
  tree.setExpiration(node, command.expiration);
  return change('set', viewOf(node, key), before, index, command.refresh, false);
}

function create(tree: Tree, index: number, command: Of<'create'>): Outcome {
  let key = cleanPath(command.path);
  if (command.unique) {
    key = childKey(key, String(index).padStart(20, '0'));
  }
  const node = tree.find(key);
  if (node !== undefined) return refusal(tree.isReadOnly(node) ? 107 : 105, key);
  return make(tree, index, key, 'create', command);
}

/**
 * Updates the value and expiration of a file, or the expiration of a directory. As in etcd, the
 * stored directory keeps its `modifiedIndex` even though the response shows a new one.
 */
function update(tree: Tree, index: number, command: Of<'update'>): Outcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return missing(tree, key);
  if (tree.isReadOnly(node)) return refusal(107, key);
  const before = viewOf(node, key);
  if (node.value === undefined) {
    if (command.value !== '') return refusal(102, key);
    tree.setExpiration(node, command.expiration);
    const after = { ...viewOf(node, key), modifiedIndex: index };
    return change('update', after, before, index, command.refresh, false);
  }
  tree.write(node, command.refresh ? node.value : command.value, index);
  tree.setExpiration(node, command.expiration);
  return change('update', viewOf(node, key), before, index, command.refresh, false);
}

function compareAndSwap(tree: Tree, index: number, command: Of<'compareAndSwap'>): Outcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return missing(tree, key);
  if (tree.isReadOnly(node)) return refusal(107, key);
  if (node.value === undefined) return refusal(102, key);
  const difference = differenceTo(node, command);
  if (difference !== undefined) return refusal(101, difference);
  const before = viewOf(node, key);
  tree.write(node, command.refresh ? node.value : command.value, index);
  tree.setExpiration(node, command.expiration);
  return change('compareAndSwap', viewOf(node, key), before, index, command.refresh, false);
}

function remove(tree: Tree, index: number, command: Of<'delete'>): Outcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return missing(tree, key);
  if (tree.isReadOnly(node)) return refusal(107, key);
  if (node.children !== undefined) {
    if (!command.dir && !command.recursive) return refusal(102, key);
    if (node.children.size > 0 && !command.recursive) return refusal(108, key);
  }
  return takeAway(tree, index, node, key, 'delete');
}

function compareAndDelete(tree: Tree, index: number, command: Of<'compareAndDelete'>): Outcome {
  const key = cleanPath(command.path);
  const node = tree.find(key);
  if (node === undefined) return missing(tree, key);
  // etcd reports an empty cause for its root here, because the key is empty once its prefix is
  // stripped.
  if (node.value === undefined) return refusal(102, tree.isReadOnly(node) ? '' : key);
  const difference = differenceTo(node, command);
  if (difference !== undefined) return refusal(101, difference);
  return takeAway(tree, index, node, key, 'compareAndDelete');
}

/** Creates a node and any missing parent directories. The parents share its index and get no events. */
function make(
  tree: Tree,
  index: number,
  key: string,
  action: 'set' | 'create',
  command: Of<'set'> | Of<'create'>,
): Outcome {
  const parent = tree.makeDirectories(parentPath(key), index);
  if (parent === undefined) return missing(tree, key);
  const node = tree.add(parent, lastName(key), command.dir ? undefined : command.value, index);
  tree.setExpiration(node, command.expiration);
  return change(action, viewOf(node, key), undefined, index, false, true);
}

function takeAway(
  tree: Tree,
  index: number,
  node: TreeNode,
  key: string,
  action: 'delete' | 'compareAndDelete' | 'expire',
): Change {
  const before = viewOf(node, key);
  const vanished = tree.detach(node);
  const after = goneView(key, before.dir, index, before.createdIndex);
  return {
    kind: 'change',
    event: eventOf(action, after, before, index, false, false),
    detached: before.dir ? node : undefined,
    vanished,
  };
}

/** Describes the failed comparisons, value first. Returns undefined if all of them hold. */
function differenceTo(
  node: TreeNode,
  wanted: { readonly prevValue: string | undefined; readonly prevIndex: number },
): string | undefined {
  const parts: string[] = [];
  if (wanted.prevValue !== undefined && wanted.prevValue !== node.value) {
    parts.push(`[${wanted.prevValue} != ${node.value ?? ''}]`);
  }
  if (wanted.prevIndex !== 0 && wanted.prevIndex !== node.modifiedIndex) {
    parts.push(`[${wanted.prevIndex} != ${node.modifiedIndex}]`);
  }
  return parts.length === 0 ? undefined : parts.join(' ');
}

function missing(tree: Tree, key: string): Refusal {
  const { code, cause } = tree.blockage(key);
  return refusal(code, cause);
}

function refusal(code: StoreErrorCode, cause: string): Refusal {
  return { kind: 'refusal', code, cause };
}

function change(
  action: Action,
  node: NodeView,
  prevNode: NodeView | undefined,
  index: number,
  refresh: boolean,
  created: boolean,
): Change {
  return {
    kind: 'change',
    event: eventOf(action, node, prevNode, index, refresh, created),
    detached: undefined,
    vanished: undefined,
  };
}

function eventOf(
  action: Action,
  node: NodeView,
  prevNode: NodeView | undefined,
  storeIndex: number,
  refresh: boolean,
  created: boolean,
): Event {
  return { action, node, prevNode, storeIndex, refresh, created };
}
