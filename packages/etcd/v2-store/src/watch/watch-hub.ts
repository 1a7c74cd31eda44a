// Indexes active watchers by path segment, so that the cost of an event is the depth of its key
// plus the number of matching watchers. The same rule applies to live and past events.
//
// An event at key K matches a watcher at path P as follows:
//   K = P               always, even if K is hidden
//   K is below P        if the watcher is recursive and no segment of K after P starts with "_"
//   K is above P        if the event removed a directory that contained a node P
// Refreshes never match. Each watcher receives an event at most once.
import type { Event } from '../tree/event.js';
import type { HistoryRecord } from './event-history.js';
import type { TreeNode } from '../tree/node.js';
import { isHiddenName, splitPath } from '../tree/path.js';

export type EventListener = (event: Event) => void;

/** A watcher registered with the hub. `path` must be clean. */
export class HubWatcher {
  readonly path: string;
  readonly recursive: boolean;
  readonly stream: boolean;
  /** The first index to deliver. */
  sinceIndex: number;
  readonly listener: EventListener;
  readonly onLost: (() => void) | undefined;
  closed: boolean;

  constructor(
    path: string,
    options: { readonly recursive: boolean; readonly stream: boolean; readonly sinceIndex: number },
    listener: EventListener,
    onLost: (() => void) | undefined,
  ) {
    this.path = path;
    this.recursive = options.recursive;
    this.stream = options.stream;
    this.sinceIndex = options.sinceIndex;
    this.listener = listener;
    this.onLost = onLost;
    this.closed = false;
  }
}

type TrieNode = {
  readonly name: string;
  readonly parent: TrieNode | undefined;
  readonly children: Map<string, TrieNode>;
  readonly exact: Set<HubWatcher>;
  readonly recursive: Set<HubWatcher>;
};

export class WatchHub {
  readonly #root: TrieNode = createTrieNode('', undefined);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Number of indexed path segments. Must be 0 when there are no watchers. */
  get indexedSegments(): number {
    let count = 0;
    const stack = [this.#root];
    for (let trieNode = stack.pop(); trieNode !== undefined; trieNode = stack.pop()) {
      count += trieNode.children.size;
      for (const child of trieNode.children.values()) stack.push(child);
    }
    return count;
  }

  add(watcher: HubWatcher): void {
    let trieNode = this.#root;
    for (const name of splitPath(watcher.path)) {
      let next = trieNode.children.get(name);
      if (next === undefined) {
        next = createTrieNode(name, trieNode);
        trieNode.children.set(name, next);
      }
      trieNode = next;
    }
    (watcher.recursive ? trieNode.recursive : trieNode.exact).add(watcher);
    this.#count += 1;
  }

  /** Closes a watcher, even if it was never added to the hub. */
  close(watcher: HubWatcher): void {
    if (watcher.closed) return;
    watcher.closed = true;
    const trieNode = this.#findTrieNode(watcher.path);
    if (trieNode === undefined) return;
    if (!(watcher.recursive ? trieNode.recursive : trieNode.exact).delete(watcher)) return;
    this.#count -= 1;
    prune(trieNode);
  }

  all(): readonly HubWatcher[] {
    const watchers: HubWatcher[] = [];
    const stack = [this.#root];
    for (let trieNode = stack.pop(); trieNode !== undefined; trieNode = stack.pop()) {
      for (const watcher of trieNode.exact) watchers.push(watcher);
      for (const watcher of trieNode.recursive) watchers.push(watcher);
      for (const child of trieNode.children.values()) stack.push(child);
    }
    return watchers;
  }

  /** Delivers an event to all matching watchers. `detached` is the directory that the event removed, if any. */
  notify(event: Event, detached: TreeNode | undefined): void {
    if (this.#count === 0 || event.refresh) return;
    const names = splitPath(event.node.key);
    const lastHiddenDepth = names.findLastIndex(isHiddenName);
    let trieNode: TrieNode | undefined = this.#root;
    for (const [depth, name] of names.entries()) {
      if (depth > lastHiddenDepth) this.#deliver(trieNode.recursive, event);
      trieNode = trieNode.children.get(name);
      if (trieNode === undefined) return;
    }
    this.#deliver(trieNode.exact, event);
    this.#deliver(trieNode.recursive, event);
    if (detached !== undefined) this.#notifyBelow(trieNode, detached, event);
  }

  /**
   * Notifies the watchers of nodes that were inside a removed directory, by walking the watcher
   * trie and the removed subtree together.
   */
  #notifyBelow(start: TrieNode, detached: TreeNode, event: Event): void {
    const stack: { readonly trieNode: TrieNode; readonly node: TreeNode }[] = [
      { trieNode: start, node: detached },
    ];
    for (let pair = stack.pop(); pair !== undefined; pair = stack.pop()) {
      for (const trieNode of pair.trieNode.children.values()) {
        const node = pair.node.children?.get(trieNode.name);
        if (node === undefined) continue;
        this.#deliver(trieNode.exact, event);
        this.#deliver(trieNode.recursive, event);
        stack.push({ trieNode, node });
      }
    }
  }

  #deliver(watchers: ReadonlySet<HubWatcher>, event: Event): void {
    for (const watcher of watchers) {
      if (event.storeIndex < watcher.sinceIndex) continue;
      if (!watcher.stream) this.close(watcher);
      watcher.listener(event);
    }
  }

  #findTrieNode(path: string): TrieNode | undefined {
    let trieNode: TrieNode | undefined = this.#root;
    for (const name of splitPath(path)) trieNode = trieNode?.children.get(name);
    return trieNode;
  }
}

/** True if a past event matches the watcher. The matching rule is described at the top of this file. */
export function matchesRecord(
  watcher: { readonly path: string; readonly recursive: boolean },
  record: HistoryRecord,
): boolean {
  const { event, removedNames } = record;
  if (event.refresh) return false;
  const { path } = watcher;
  const { key } = event.node;
  if (key === path) return true;
  const keyBelowPath = path === '/' ? key.slice(1) : relativePath(key, path);
  if (keyBelowPath !== undefined)
    return watcher.recursive && !keyBelowPath.split('/').some(isHiddenName);
  if (removedNames === undefined) return false;
  const pathBelowKey = relativePath(path, key);
  return pathBelowKey !== undefined && removedNames.includes(pathBelowKey);
}

/** Returns `path` relative to `ancestor`, or undefined if it is not below `ancestor`. */
function relativePath(path: string, ancestor: string): string | undefined {
  if (path.length <= ancestor.length || path.charCodeAt(ancestor.length) !== 47) return undefined;
  return path.startsWith(ancestor) ? path.slice(ancestor.length + 1) : undefined;
}

function createTrieNode(name: string, parent: TrieNode | undefined): TrieNode {
  return { name, parent, children: new Map(), exact: new Set(), recursive: new Set() };
}

/** Removes trie nodes that have no watchers at or below them. */
function prune(leaf: TrieNode): void {
  let trieNode = leaf;
  while (trieNode.children.size + trieNode.exact.size + trieNode.recursive.size === 0) {
    const { parent } = trieNode;
    if (parent === undefined) return;
    parent.children.delete(trieNode.name);
    trieNode = parent;
  }
}
