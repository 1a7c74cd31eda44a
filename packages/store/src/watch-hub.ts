// Indexes active watchers by path segment, so that the cost of an event is the depth of its key
// plus the number of matching watchers. The same rule applies to live and past events.
//
// An event at key K matches a watcher at path P as follows:
//   K = P               always, even if K is hidden
//   K is below P        if the watcher is recursive and no segment of K after P starts with "_"
//   K is above P        if the event removed a directory that contained a node P
// Refreshes never match. Each watcher receives an event at most once.
import type { Event } from './event.js';
import type { HistoryRecord } from './event-history.js';
import type { TreeNode } from './node.js';
import { isHiddenName, segmentsOf } from './path.js';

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

type Place = {
  readonly name: string;
  readonly parent: Place | undefined;
  readonly children: Map<string, Place>;
  readonly exact: Set<HubWatcher>;
  readonly recursive: Set<HubWatcher>;
};

export class WatchHub {
  readonly #root: Place = newPlace('', undefined);
  #count = 0;

  get count(): number {
    return this.#count;
  }

  /** Number of indexed path segments. Must be 0 when there are no watchers. */
  get indexedSegments(): number {
    let count = 0;
    const open = [this.#root];
    for (let place = open.pop(); place !== undefined; place = open.pop()) {
      count += place.children.size;
      for (const child of place.children.values()) open.push(child);
    }
    return count;
  }

  add(watcher: HubWatcher): void {
    let place = this.#root;
    for (const name of segmentsOf(watcher.path)) {
      let next = place.children.get(name);
      if (next === undefined) {
        next = newPlace(name, place);
        place.children.set(name, next);
      }
      place = next;
    }
    (watcher.recursive ? place.recursive : place.exact).add(watcher);
    this.#count += 1;
  }

  /** Closes a watcher, even if it was never added to the hub. */
  close(watcher: HubWatcher): void {
    if (watcher.closed) return;
    watcher.closed = true;
    const place = this.#placeOf(watcher.path);
    if (place === undefined) return;
    if (!(watcher.recursive ? place.recursive : place.exact).delete(watcher)) return;
    this.#count -= 1;
    prune(place);
  }

  /** Returns all active watchers. */
  all(): readonly HubWatcher[] {
    const found: HubWatcher[] = [];
    const open = [this.#root];
    for (let place = open.pop(); place !== undefined; place = open.pop()) {
      for (const watcher of place.exact) found.push(watcher);
      for (const watcher of place.recursive) found.push(watcher);
      for (const child of place.children.values()) open.push(child);
    }
    return found;
  }

  /** Delivers an event to all matching watchers. `detached` is the directory that the event removed, if any. */
  notify(event: Event, detached: TreeNode | undefined): void {
    if (this.#count === 0 || event.refresh) return;
    const names = segmentsOf(event.node.key);
    const hiddenAt = names.findLastIndex(isHiddenName);
    let place: Place | undefined = this.#root;
    for (const [depth, name] of names.entries()) {
      if (depth > hiddenAt) this.#tellAll(place.recursive, event);
      place = place.children.get(name);
      if (place === undefined) return;
    }
    this.#tellAll(place.exact, event);
    this.#tellAll(place.recursive, event);
    if (detached !== undefined) this.#notifyBelow(place, detached, event);
  }

  /** Walks the watcher trie and the removed subtree together, along the paths that they share. */
  #notifyBelow(top: Place, detached: TreeNode, event: Event): void {
    const open: { readonly place: Place; readonly node: TreeNode }[] = [
      { place: top, node: detached },
    ];
    for (let pair = open.pop(); pair !== undefined; pair = open.pop()) {
      for (const place of pair.place.children.values()) {
        const node = pair.node.children?.get(place.name);
        if (node === undefined) continue;
        this.#tellAll(place.exact, event);
        this.#tellAll(place.recursive, event);
        open.push({ place, node });
      }
    }
  }

  #tellAll(watchers: ReadonlySet<HubWatcher>, event: Event): void {
    for (const watcher of watchers) {
      if (event.storeIndex < watcher.sinceIndex) continue;
      if (!watcher.stream) this.close(watcher);
      watcher.listener(event);
    }
  }

  #placeOf(path: string): Place | undefined {
    let place: Place | undefined = this.#root;
    for (const name of segmentsOf(path)) place = place?.children.get(name);
    return place;
  }
}

/** Applies the matching rule from the top of this file to a past event. */
export function sees(
  watcher: { readonly path: string; readonly recursive: boolean },
  record: HistoryRecord,
): boolean {
  const { event, vanished } = record;
  if (event.refresh) return false;
  const { path } = watcher;
  const { key } = event.node;
  if (key === path) return true;
  const below = path === '/' ? key.slice(1) : restBelow(key, path);
  if (below !== undefined) return watcher.recursive && !below.split('/').some(isHiddenName);
  if (vanished === undefined) return false;
  const inside = restBelow(path, key);
  return inside !== undefined && vanished.include(inside);
}

/** Returns `path` relative to `ancestor`, or undefined if it is not below `ancestor`. */
function restBelow(path: string, top: string): string | undefined {
  if (path.length <= top.length || path.charCodeAt(top.length) !== 47) return undefined;
  return path.startsWith(top) ? path.slice(top.length + 1) : undefined;
}

function newPlace(name: string, parent: Place | undefined): Place {
  return { name, parent, children: new Map(), exact: new Set(), recursive: new Set() };
}

/** Removes trie nodes that have no watchers at or below them. */
function prune(from: Place): void {
  let place = from;
  while (place.children.size + place.exact.size + place.recursive.size === 0) {
    const { parent } = place;
    if (parent === undefined) return;
    parent.children.delete(place.name);
    place = parent;
  }
}
