// Finds the newest intact snapshot of a real etcd, and converts the v2 store in it to `PlainContent`.
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { MessageType, inner, readDelimitedFields, text, uint } from '@corral/v3-protocol';
import { extendCrc32c } from '@corral/kit';
import type { Logger } from '@corral/kit';
import type { Event, NodeView, PlainContent, PlainNode, StoreStats } from '@corral/v2-store';
import { parseSnapshotName } from '../disk/snapshot-file.js';
import { EtcdDataError, describeDecodeError } from './errors.js';
import { readMemberFile } from './member-file.js';

type EtcdSnapshot = {
  readonly index: number;
  readonly term: number;
  readonly content: PlainContent;
};

/**
 * Reads the newest intact snapshot in `snapDir`, or returns undefined if there is none. Like etcd,
 * skips corrupt snapshots.
 */
export async function readNewestEtcdSnapshot(
  snapDir: string,
  logger: Logger,
): Promise<EtcdSnapshot | undefined> {
  const names = (await readdir(snapDir)).filter((name) => parseSnapshotName(name) !== undefined);
  for (const name of names.sort().reverse()) {
    const path = join(snapDir, name);
    try {
      return readSnapshot(await readMemberFile(path));
    } catch (error) {
      // An EtcdDataError means that the file is too large, not corrupt. Falling back to an older
      // snapshot would only cause a misleading error about the log.
      if (error instanceof EtcdDataError) throw error;
      const message = 'an etcd snapshot is damaged; trying the previous one';
      logger.warn(message, { path, error: describeDecodeError(error) });
    }
  }
  return undefined;
}

const fileHeader = new MessageType('Snapshot', { crc: uint(1) });
const snapshotMetadata = new MessageType('SnapshotMetadata', { index: uint(2), term: uint(3) });
const snapshot = new MessageType('Snapshot', {
  data: text(1),
  metadata: inner(2, () => snapshotMetadata),
});

function readSnapshot(bytes: Buffer): EtcdSnapshot {
  const content = readDelimitedFields(bytes).get(2);
  if (content === undefined) throw new Error('it is empty');
  if (extendCrc32c(0, content) !== fileHeader.decode(bytes).crc) {
    throw new Error('the checksum does not match');
  }
  const { data, metadata = snapshotMetadata.decode(Buffer.alloc(0)) } = snapshot.decode(content);
  return { ...metadata, content: readStore(data) };
}

type StoreJson = {
  readonly Root: NodeJson;
  readonly CurrentIndex: number;
  readonly Stats?: Partial<StoreStats>;
  readonly WatcherHub?: { readonly EventHistory?: { readonly Queue?: QueueJson } };
};
type NodeJson = {
  readonly Path: string;
  readonly CreatedIndex: number;
  readonly ModifiedIndex: number;
  readonly ExpireTime: string;
  readonly Value: string;
  /** Null for files. */
  readonly Children: Readonly<Record<string, NodeJson>> | null;
};
/** A ring buffer with `Capacity` slots. */
type QueueJson = {
  readonly Events: readonly (EventJson | null)[];
  readonly Size: number;
  readonly Front: number;
  readonly Capacity: number;
};
type EventJson = {
  readonly action: Event['action'];
  readonly node: NodeViewJson;
  readonly prevNode?: NodeViewJson;
  readonly refresh?: boolean;
};
type NodeViewJson = {
  readonly key: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly expiration?: string;
  readonly modifiedIndex: number;
  readonly createdIndex: number;
};

function readStore(text: string): PlainContent {
  const store = JSON.parse(text) as StoreJson;
  return {
    index: store.CurrentIndex,
    nodes: [...walkNodes(store.Root)],
    events: toEvents(store.WatcherHub?.EventHistory?.Queue),
    counters: store.Stats ?? {},
  };
}

/** Yields all nodes of the tree, each directory before its children. */
function* walkNodes(root: NodeJson): Generator<PlainNode> {
  const stack = [root];
  for (let node = stack.pop(); node !== undefined; node = stack.pop()) {
    yield {
      path: node.Path,
      value: node.Children === null ? node.Value : undefined,
      createdIndex: node.CreatedIndex,
      modifiedIndex: node.ModifiedIndex,
      expiration: parseGoTime(node.ExpireTime),
    };
    for (const child of Object.values(node.Children ?? {})) stack.push(child);
  }
}

function toEvents(queue: QueueJson | undefined): readonly Event[] {
  if (queue === undefined) return [];
  const { Events: ring, Size: size, Front: front, Capacity: capacity } = queue;
  return Array.from({ length: size }, (_, i) => ring[(front + i) % capacity]).flatMap((event) =>
    event === null || event === undefined ? [] : [toEvent(event)],
  );
}

function toEvent({ action, node, prevNode, refresh = false }: EventJson): Event {
  return {
    action,
    node: toNodeView(node),
    prevNode: prevNode === undefined ? undefined : toNodeView(prevNode),
    storeIndex: node.modifiedIndex,
    refresh,
    created: action === 'create' || (action === 'set' && prevNode === undefined),
  };
}

function toNodeView(view: NodeViewJson): NodeView {
  const { key, value, dir = false, expiration, modifiedIndex, createdIndex } = view;
  const expirationMs = expiration === undefined ? undefined : parseGoTime(expiration);
  return {
    key,
    value,
    dir,
    expiration: expirationMs,
    nodes: undefined,
    modifiedIndex,
    createdIndex,
  };
}

/** Parses a Go timestamp to epoch milliseconds with microsecond precision. Go's zero time means unset. */
function parseGoTime(time: string): number | undefined {
  if (time.startsWith('0001-')) return undefined;
  const fraction = /\.\d+/.exec(time)?.[0] ?? '';
  return Date.parse(time.replace(fraction, '')) + Number(`0${fraction}`) * 1000;
}
