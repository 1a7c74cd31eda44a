// A slow but obviously correct model of the store: a flat map from path to node, a list of events
// and a list of watchers. Every lookup is a linear scan.
import type { Event, NodeView, WriteCommand } from '@corral/v2-store';

type NaiveNode = {
  value: string | undefined;
  expiration: number | undefined;
  created: number;
  modified: number;
};
type HistoryEntry = { readonly event: Event; readonly removed: ReadonlySet<string> };
export type NaiveWatcher = {
  readonly path: string;
  readonly recursive: boolean;
  readonly stream: boolean;
  readonly since: number;
  readonly received: Event[];
  open: boolean;
};
type Rejection = { readonly code: number; readonly cause: string };
export type NaiveResult =
  | { readonly ok: true; readonly event: Event }
  | { readonly ok: false; readonly error: Rejection & { readonly index: number } };

const roots = ['/', '/0', '/1'];

export class NaiveStore {
  index = 0;
  nodes = new Map<string, NaiveNode>(roots.map((path) => [path, emptyDirectory(0)]));
  history: HistoryEntry[] = [];
  watchers: NaiveWatcher[] = [];
  readonly #historyMax: number;

  constructor(historyMax: number) {
    this.#historyMax = historyMax;
  }

  apply(command: WriteCommand): NaiveResult {
    const outcome = this.#write(command);
    if ('code' in outcome) return { ok: false, error: { ...outcome, index: this.index } };
    this.#publish(outcome);
    return { ok: true, event: outcome.event };
  }

  expire(now: number): Event[] {
    const events: Event[] = [];
    for (;;) {
      const due = [...this.nodes]
        .filter(([, node]) => node.expiration !== undefined && node.expiration <= now)
        .sort(([leftPath, left], [rightPath, right]) => {
          const byTime = (left.expiration ?? 0) - (right.expiration ?? 0);
          return byTime || left.created - right.created || leftPath.length - rightPath.length;
        });
      const first = due[0];
      if (first === undefined) return events;
      const entry = this.#remove(first[0], 'expire');
      this.#publish(entry);
      events.push(entry.event);
    }
  }

  get(path: string, recursive: boolean): NaiveResult {
    const node = this.nodes.get(path);
    if (node === undefined) {
      return { ok: false, error: { ...this.#explainMissing(path), index: this.index } };
    }
    const event: Event = {
      action: 'get',
      node: this.#list(path, recursive, true),
      prevNode: undefined,
      storeIndex: this.index,
      refresh: false,
      created: false,
    };
    return { ok: true, event };
  }

  watch(path: string, options: { recursive: boolean; stream: boolean; since: number }) {
    const since = options.since === 0 ? this.index + 1 : options.since;
    const oldest = Math.max(1, this.index - this.#historyMax + 1);
    if (since < oldest) return `the requested history has been cleared [${oldest}/${since}]`;
    const watcher: NaiveWatcher = { path, ...options, since, received: [], open: true };
    for (const entry of this.history) deliver(watcher, entry);
    this.watchers.push(watcher);
    return watcher;
  }

  copy(): NaiveStore {
    const copy = new NaiveStore(this.#historyMax);
    copy.index = this.index;
    copy.nodes = new Map([...this.nodes].map(([path, node]) => [path, { ...node }]));
    copy.history = [...this.history];
    return copy;
  }

  #write(command: WriteCommand): HistoryEntry | Rejection {
    const index = this.index + 1;
    const unique = command.kind === 'create' && command.unique;
    const name = unique ? `/${String(index).padStart(20, '0')}` : '';
    const path = `${command.path}${name}`.replace('//', '/');
    const node = this.nodes.get(path);
    const isRoot = roots.includes(path);
    switch (command.kind) {
      case 'create':
        if (node !== undefined) return { code: isRoot ? 107 : 105, cause: path };
        return this.#create(command, path);
      case 'set':
        if (node === undefined) {
          if (command.refresh) return this.#explainMissing(path);
          return this.#create(command, path);
        }
        if (isRoot) return { code: 107, cause: path };
        if (node.value === undefined) return { code: 102, cause: path };
        return this.#modify(path, node, command, index);
      case 'update':
        if (node === undefined) return this.#explainMissing(path);
        if (isRoot) return { code: 107, cause: path };
        if (node.value === undefined && command.value !== '') return { code: 102, cause: path };
        return this.#modify(path, node, command, node.created);
      case 'compareAndSwap':
        if (node === undefined) return this.#explainMissing(path);
        if (isRoot) return { code: 107, cause: path };
        if (node.value === undefined) return { code: 102, cause: path };
        return findMismatch(node, command) ?? this.#modify(path, node, command, node.created);
      case 'delete': {
        if (node === undefined) return this.#explainMissing(path);
        if (isRoot) return { code: 107, cause: path };
        const allowsDirectory = command.dir || command.recursive;
        if (node.value === undefined && !allowsDirectory) return { code: 102, cause: path };
        if (this.#descendants(path).length > 0 && !command.recursive)
          return { code: 108, cause: path };
        return this.#remove(path, 'delete');
      }
      case 'compareAndDelete':
        if (node === undefined) return this.#explainMissing(path);
        if (node.value === undefined) return { code: 102, cause: isRoot ? '' : path };
        return findMismatch(node, command) ?? this.#remove(path, 'compareAndDelete');
      default:
        return command satisfies never;
    }
  }

  #create(
    command: Extract<WriteCommand, { kind: 'set' | 'create' }>,
    path: string,
  ): HistoryEntry | Rejection {
    const error = this.#explainMissing(path);
    if (error.code === 104) return error;
    const index = this.index + 1;
    for (const ancestor of ancestors(path)) {
      if (!this.nodes.has(ancestor)) this.nodes.set(ancestor, emptyDirectory(index));
    }
    this.nodes.set(path, {
      value: command.dir ? undefined : command.value,
      expiration: command.expiration,
      created: index,
      modified: index,
    });
    return this.#createEntry(command.kind, this.#toView(path), undefined, false, true);
  }

  #modify(
    path: string,
    node: NaiveNode,
    command: Extract<WriteCommand, { kind: 'set' | 'update' | 'compareAndSwap' }>,
    created: number,
  ): HistoryEntry {
    const index = this.index + 1;
    const prevNode = this.#toView(path);
    const isDirectory = node.value === undefined;
    if (!isDirectory) {
      if (!command.refresh) node.value = command.value;
      if (command.kind === 'set' && command.dir) node.value = undefined;
      node.modified = index;
      node.created = created;
    }
    node.expiration = command.expiration;
    const nodeView = { ...this.#toView(path), modifiedIndex: index };
    return this.#createEntry(command.kind, nodeView, prevNode, command.refresh, false);
  }

  #remove(path: string, action: 'delete' | 'compareAndDelete' | 'expire'): HistoryEntry {
    const prevNode = this.#toView(path);
    const removed = new Set(this.#descendants(path));
    for (const descendant of removed) this.nodes.delete(descendant);
    this.nodes.delete(path);
    const nodeView = {
      ...prevNode,
      value: undefined,
      expiration: undefined,
      modifiedIndex: this.index + 1,
    };
    return { event: this.#createEntry(action, nodeView, prevNode, false, false).event, removed };
  }

  #publish(entry: HistoryEntry): void {
    this.index += 1;
    this.history = [...this.history, entry].slice(-this.#historyMax);
    for (const watcher of this.watchers) deliver(watcher, entry);
  }

  #explainMissing(path: string): Rejection {
    for (const ancestor of [...ancestors(path), path]) {
      const node = this.nodes.get(ancestor);
      if (node === undefined) return { code: 100, cause: ancestor };
      if (node.value !== undefined) return { code: 104, cause: ancestor };
    }
    return { code: 100, cause: path };
  }

  #descendants(path: string): string[] {
    const prefix = path === '/' ? '/' : `${path}/`;
    return [...this.nodes.keys()].filter(
      (candidate) => candidate !== path && candidate.startsWith(prefix),
    );
  }

  #toView(path: string): NodeView {
    const node = this.nodes.get(path);
    if (node === undefined) throw new Error(`the model has no ${path}`);
    return {
      key: path,
      value: node.value,
      dir: node.value === undefined,
      expiration: node.expiration,
      nodes: undefined,
      modifiedIndex: node.modified,
      createdIndex: node.created,
    };
  }

  #list(path: string, recursive: boolean, isTopLevel: boolean): NodeView {
    const view = this.#toView(path);
    if (!view.dir || !(isTopLevel || recursive)) return view;
    const nodes = this.#descendants(path)
      .filter((candidate) => parentPath(candidate) === path && !baseName(candidate).startsWith('_'))
      .sort()
      .map((child) => this.#list(child, recursive, false));
    return { ...view, nodes };
  }

  #createEntry(
    action: Event['action'],
    node: NodeView,
    prevNode: NodeView | undefined,
    refresh: boolean,
    created: boolean,
  ): HistoryEntry {
    const event = { action, node, prevNode, storeIndex: this.index + 1, refresh, created };
    return { event, removed: new Set() };
  }
}

function deliver(watcher: NaiveWatcher, { event, removed }: HistoryEntry): void {
  if (!watcher.open || event.refresh || event.storeIndex < watcher.since) return;
  const watchPath = watcher.path;
  const { key } = event.node;
  const prefix = watchPath === '/' ? '/' : `${watchPath}/`;
  const isBelow = key.startsWith(prefix) && key !== watchPath;
  const hidden = isBelow && `/${key.slice(prefix.length)}`.includes('/_');
  if (key !== watchPath && !(isBelow && watcher.recursive && !hidden) && !removed.has(watchPath))
    return;
  watcher.received.push(event);
  if (!watcher.stream) watcher.open = false;
}

function findMismatch(
  node: NaiveNode,
  expected: { readonly prevValue: string | undefined; readonly prevIndex: number },
): Rejection | undefined {
  const causes: string[] = [];
  const { prevValue, prevIndex } = expected;
  if (prevValue !== undefined && prevValue !== node.value) {
    causes.push(`[${prevValue} != ${node.value ?? ''}]`);
  }
  if (prevIndex > 0 && prevIndex !== node.modified) {
    causes.push(`[${prevIndex} != ${node.modified}]`);
  }
  return causes.length > 0 ? { code: 101, cause: causes.join(' ') } : undefined;
}

function emptyDirectory(index: number): NaiveNode {
  return { value: undefined, expiration: undefined, created: index, modified: index };
}

function parentPath(path: string): string {
  return path.slice(0, Math.max(1, path.lastIndexOf('/')));
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf('/') + 1);
}

/** Returns the ancestors of `path`, starting at the root. */
function ancestors(path: string): string[] {
  if (path === '/') return [];
  return [...ancestors(parentPath(path)), parentPath(path)];
}
