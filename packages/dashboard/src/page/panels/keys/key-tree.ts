// A cache of the loaded part of the v2 key tree, updated from watch events. Directories are loaded
// one at a time while events keep arriving. Every listing and event carries an index, so that older
// data does not overwrite newer data. Does no I/O.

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
  readonly isFolder: boolean;
  readonly value: string;
  readonly created: number;
  readonly modified: number;
  /**
   * When the TTL expires, on the same clock as the `now` arguments of `KeyTree`. Undefined for a
   * key without a TTL.
   */
  readonly endsAt?: number;
};

type Folder = {
  /** The store's index when the directory was listed. */
  readonly readAt: number;
  readonly names: Set<string>;
  /** `names` in sorted order. Reset to undefined when a name is added or removed. */
  sorted: readonly string[] | undefined;
};

/** The size of the store's event history for watchers. */
const eventsMax = 1_000;

export class KeyTree {
  readonly #keys = new Map<string, Key>();
  readonly #folders = new Map<string, Folder>();
  /** Recent events, replayed on top of a directory listing that was in flight when they arrived. */
  #events: StoreEvent[] = [];

  keyAt(path: string): Key | undefined {
    return this.#keys.get(path);
  }

  /** Returns the sorted names of a directory's children, or undefined if the directory has not been loaded. */
  namesIn(path: string): readonly string[] | undefined {
    const folder = this.#folders.get(path);
    if (folder === undefined) return undefined;
    folder.sorted ??= [...folder.names].sort((a, b) => (a < b ? -1 : 1));
    return folder.sorted;
  }

  /** The paths of all loaded directories, parents first. */
  get folders(): readonly string[] {
    return [...this.#folders.keys()];
  }

  /**
   * Stores a node that was read at store index `index`. Known hidden keys are kept, because the
   * store never lists them. Returns false if the key has been deleted meanwhile.
   */
  read(node: StoreNode, index: number, now: number): boolean {
    const path = node.key ?? '/';
    const parent = this.#folders.get(parentOf(path));
    const name = nameOf(path);
    if (path !== '/' && parent?.names.has(name) === false && !name.startsWith('_')) return false;
    this.#put(node, now);
    if (node.dir !== true) return true;
    const listed = new Set((node.nodes ?? []).map(({ key = '' }) => nameOf(key)));
    for (const known of this.#folders.get(path)?.names ?? []) {
      if (known.startsWith('_')) listed.add(known);
      else if (!listed.has(known)) this.#forget(join(path, known));
    }
    this.#folders.set(path, { readAt: index, names: listed, sorted: undefined });
    for (const child of node.nodes ?? []) this.#put(child, now);
    for (const event of this.#events) {
      if (this.#ownerOf(event.node.key ?? '/') === path) this.#change(event, now);
    }
    return true;
  }

  /**
   * Applies a watch event. Returns the path of the row that shows the change, which is the key
   * itself or a directory above it.
   */
  apply(event: StoreEvent, now: number): string {
    this.#events.push(event);
    if (this.#events.length > 2 * eventsMax) this.#events = this.#events.slice(-eventsMax);
    return this.#change(event, now);
  }

  /**
   * Returns the directories that contain a key whose TTL has run out without an expire event. That
   * can happen because a TTL refresh does not notify watchers.
   */
  overdue(now: number): readonly string[] {
    const keys = [...this.#keys.values()].filter(({ endsAt = Infinity }) => endsAt < now);
    return [...new Set(keys.map(({ path }) => parentOf(path)))];
  }

  /** Removes a key and its subtree, for example when a read shows that it no longer exists. */
  remove(path: string): void {
    const parent = this.#folders.get(parentOf(path));
    if (parent?.names.delete(nameOf(path)) === true) parent.sorted = undefined;
    this.#forget(path);
  }

  #change(event: StoreEvent, now: number): string {
    const { key: path = '/', dir = false, modifiedIndex = 0 } = event.node;
    const owner = this.#ownerOf(path);
    const folder = this.#folders.get(owner);
    const isOld = modifiedIndex < (this.#keys.get(path)?.modified ?? 0);
    if (folder === undefined || modifiedIndex <= folder.readAt || isOld) return owner;
    if (isRemoval(event)) {
      this.remove(path);
      return owner;
    }
    const name = path.slice(owner === '/' ? 1 : owner.length + 1).replace(/\/.*/s, '');
    const shown = join(owner, name);
    if (!folder.names.has(name)) {
      folder.names.add(name);
      folder.sorted = undefined;
    }
    if (shown !== path) {
      // The store creates parent directories implicitly, and sends an event only for the key.
      const made = { key: shown, dir: true, createdIndex: modifiedIndex, modifiedIndex };
      if (!this.#keys.has(shown)) this.#put(made, now);
      return shown;
    }
    // Updating a directory's TTL keeps its contents.
    if (!dir || event.action !== 'update') this.#forget(path);
    this.#put(event.node, now);
    return path;
  }

  /** Returns the nearest ancestor of `path` that has been loaded, or the root. */
  #ownerOf(path: string): string {
    let folder = parentOf(path);
    while (folder !== '/' && !this.#folders.has(folder)) folder = parentOf(folder);
    return folder;
  }

  #put(node: StoreNode, now: number): void {
    const { key: path = '/', dir = false, value = '', ttl } = node;
    const { createdIndex: created = 0, modifiedIndex: modified = 0 } = node;
    const ends = ttl === undefined ? {} : { endsAt: now + ttl * 1_000 };
    this.#keys.set(path, { path, isFolder: dir, value, created, modified, ...ends });
    const parent = path === '/' ? undefined : this.#folders.get(parentOf(path));
    if (parent === undefined || parent.names.has(nameOf(path))) return;
    parent.names.add(nameOf(path));
    parent.sorted = undefined;
  }

  #forget(path: string): void {
    for (const name of this.#folders.get(path)?.names ?? []) this.#forget(join(path, name));
    this.#folders.delete(path);
    this.#keys.delete(path);
  }
}

export function isRemoval({ action }: StoreEvent): boolean {
  return ['delete', 'expire', 'compareAndDelete'].includes(action);
}

export function join(folder: string, name: string): string {
  return folder === '/' ? `/${name}` : `${folder}/${name}`;
}

export function parentOf(path: string): string {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

export function nameOf(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}
