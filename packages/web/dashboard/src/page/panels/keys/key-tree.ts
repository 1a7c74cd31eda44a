// Caches the loaded part of the v2 key tree, and updates it from watch events. Directory listings
// and events can arrive in any order, so their store indexes decide which is newer. Does no I/O.

/** A node in a v2 API response. */
export type StoreNode = {
  /** Absent for the root. */
  readonly key?: string;
  readonly dir?: boolean;
  readonly value?: string;
  readonly nodes?: readonly StoreNode[];
  readonly createdIndex?: number;
  readonly modifiedIndex?: number;
  /** The remaining TTL in seconds. */
  readonly ttl?: number;
};

export type StoreEvent = { readonly action: string; readonly node: StoreNode };

export type Key = {
  /** An absolute path such as `/a/b`. The root is `/`. */
  readonly path: string;
  readonly isDirectory: boolean;
  readonly value: string;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  /**
   * When the TTL expires, on the same clock as the `now` arguments of `KeyTree`. Undefined for a
   * key without a TTL.
   */
  readonly expiresAt?: number;
};

type Directory = {
  /** The store's index when the directory was listed. */
  readonly listedIndex: number;
  readonly names: Set<string>;
  /** `names` in sorted order. Reset to undefined when a name is added or removed. */
  sorted: readonly string[] | undefined;
};

/** Matches the size of the store's own watch history. */
const eventsMax = 1_000;

export class KeyTree {
  readonly #keys = new Map<string, Key>();
  readonly #directories = new Map<string, Directory>();
  /** Replayed after a directory is loaded, since its listing may predate them. */
  #recentEvents: StoreEvent[] = [];

  getKey(path: string): Key | undefined {
    return this.#keys.get(path);
  }

  /** Returns the names in sorted order, or undefined if the directory has not been loaded. */
  listNames(path: string): readonly string[] | undefined {
    const directory = this.#directories.get(path);
    if (directory === undefined) return undefined;
    directory.sorted ??= [...directory.names].sort((a, b) => (a < b ? -1 : 1));
    return directory.sorted;
  }

  /** The paths of all loaded directories, parents first. */
  get directories(): readonly string[] {
    return [...this.#directories.keys()];
  }

  /**
   * Caches a key or directory that was read at store index `index`. Returns false if the key has
   * been deleted since. Hidden keys that are already cached stay, because listings never include
   * them.
   */
  load(node: StoreNode, index: number, now: number): boolean {
    const path = node.key ?? '/';
    const parent = this.#directories.get(dirname(path));
    const name = basename(path);
    if (path !== '/' && parent?.names.has(name) === false && !name.startsWith('_')) return false;
    this.#put(node, now);
    if (node.dir !== true) return true;
    const names = new Set((node.nodes ?? []).map(({ key = '' }) => basename(key)));
    for (const childName of this.#directories.get(path)?.names ?? []) {
      if (childName.startsWith('_')) names.add(childName);
      else if (!names.has(childName)) this.#deleteSubtree(joinPath(path, childName));
    }
    this.#directories.set(path, { listedIndex: index, names, sorted: undefined });
    for (const child of node.nodes ?? []) this.#put(child, now);
    for (const event of this.#recentEvents) {
      if (this.#findLoadedAncestor(event.node.key ?? '/') === path) this.#applyEvent(event, now);
    }
    return true;
  }

  /**
   * Applies a watch event, and returns the path to highlight: the changed key, or the directory
   * above it that is visible in the tree.
   */
  apply(event: StoreEvent, now: number): string {
    this.#recentEvents.push(event);
    if (this.#recentEvents.length > 2 * eventsMax)
      this.#recentEvents = this.#recentEvents.slice(-eventsMax);
    return this.#applyEvent(event, now);
  }

  /**
   * Returns the directories that hold a key whose TTL seems to have expired, although no expire
   * event arrived. The TTL may have been refreshed, which does not notify watchers.
   */
  findOverdueDirectories(now: number): readonly string[] {
    const keys = [...this.#keys.values()].filter(({ expiresAt = Infinity }) => expiresAt < now);
    return [...new Set(keys.map(({ path }) => dirname(path)))];
  }

  /** Removes a key and its subtree, for example when a read shows that it no longer exists. */
  remove(path: string): void {
    const parent = this.#directories.get(dirname(path));
    if (parent?.names.delete(basename(path)) === true) parent.sorted = undefined;
    this.#deleteSubtree(path);
  }

  #applyEvent(event: StoreEvent, now: number): string {
    const { key: path = '/', dir = false, modifiedIndex = 0 } = event.node;
    const ancestor = this.#findLoadedAncestor(path);
    const directory = this.#directories.get(ancestor);
    const isStale = modifiedIndex < (this.#keys.get(path)?.modifiedIndex ?? 0);
    if (directory === undefined || modifiedIndex <= directory.listedIndex || isStale)
      return ancestor;
    if (isRemoval(event)) {
      this.remove(path);
      return ancestor;
    }
    const name = path.slice(ancestor === '/' ? 1 : ancestor.length + 1).replace(/\/.*/s, '');
    const childPath = joinPath(ancestor, name);
    if (!directory.names.has(name)) {
      directory.names.add(name);
      directory.sorted = undefined;
    }
    if (childPath !== path) {
      // Add the directory that leads to the key, if it is missing. The store creates parent directories
      // implicitly, and sends no events for them.
      const implicitDirectory = {
        key: childPath,
        dir: true,
        createdIndex: modifiedIndex,
        modifiedIndex,
      };
      if (!this.#keys.has(childPath)) this.#put(implicitDirectory, now);
      return childPath;
    }
    // Forget the old contents at this path, unless the event only updates a directory's TTL.
    if (!dir || event.action !== 'update') this.#deleteSubtree(path);
    this.#put(event.node, now);
    return path;
  }

  #findLoadedAncestor(path: string): string {
    let directory = dirname(path);
    while (directory !== '/' && !this.#directories.has(directory)) directory = dirname(directory);
    return directory;
  }

  #put(node: StoreNode, now: number): void {
    const { key: path = '/', dir = false, value = '', ttl } = node;
    const { createdIndex = 0, modifiedIndex = 0 } = node;
    const expiry = ttl === undefined ? {} : { expiresAt: now + ttl * 1_000 };
    this.#keys.set(path, { path, isDirectory: dir, value, createdIndex, modifiedIndex, ...expiry });
    const parent = path === '/' ? undefined : this.#directories.get(dirname(path));
    if (parent === undefined || parent.names.has(basename(path))) return;
    parent.names.add(basename(path));
    parent.sorted = undefined;
  }

  #deleteSubtree(path: string): void {
    for (const name of this.#directories.get(path)?.names ?? [])
      this.#deleteSubtree(joinPath(path, name));
    this.#directories.delete(path);
    this.#keys.delete(path);
  }
}

function isRemoval({ action }: StoreEvent): boolean {
  return ['delete', 'expire', 'compareAndDelete'].includes(action);
}

export function joinPath(directory: string, name: string): string {
  return directory === '/' ? `/${name}` : `${directory}/${name}`;
}

export function dirname(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

export function basename(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
