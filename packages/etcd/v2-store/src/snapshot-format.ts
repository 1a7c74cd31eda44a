// Encodes and decodes the records of a snapshot. ../FORMAT.md describes the layout. Any change to
// it requires a new version number.
import type { ByteReader, ByteWriter } from './bytes.js';
import type { Action, Event, NodeView } from './tree/event.js';
import type { HistoryRecord } from './watch/event-history.js';
import type { Counters } from './store-stats.js';
import { counterNames, newCounters } from './store-stats.js';
import type { NodeContent } from './tree/node.js';
import { RemovedNames } from './tree/removed-names.js';

/** The magic bytes "CORRALST", followed by the version. */
export const preamble: readonly number[] = [0x43, 0x4f, 0x52, 0x52, 0x41, 0x4c, 0x53, 0x54, 1];
/** A frame header holds the payload's length and CRC, each as four little-endian bytes. */
export const frameHeaderBytes = 8;

export const recordTag = { head: 1, event: 2, move: 3, node: 4, end: 5 } as const;

export type HeaderRecord = { readonly index: number; readonly counters: Counters };
type EndRecord = { readonly nodes: number; readonly events: number };
type NodeRecord = { readonly name: string; readonly content: NodeContent };

export function writeHeader(writer: ByteWriter, header: HeaderRecord): void {
  writer.byte(recordTag.head);
  writer.integer(header.index);
  writer.integer(counterNames.length);
  for (const name of counterNames) writer.integer(header.counters[name]);
}

/** Reads the head record. Counters that this version does not know are skipped, and missing ones are zero. */
export function readHeader(reader: ByteReader): HeaderRecord {
  const index = reader.integer();
  const counters = newCounters();
  const count = reader.integer();
  for (let i = 0; i < count; i += 1) {
    const value = reader.integer();
    const name = counterNames[i];
    if (name !== undefined) counters[name] = value;
  }
  return { index, counters };
}

/** A relative path, like `cd ../a/b`, from the previous node record's directory to the next one's. */
export type DirectoryMove = {
  /** Number of levels to go up first. */
  readonly up: number;
  /** The directories to descend through afterward. */
  readonly names: readonly string[];
};

export function writeMove(writer: ByteWriter, move: DirectoryMove): void {
  writer.byte(recordTag.move);
  writer.integer(move.up);
  writer.integer(move.names.length);
  for (const name of move.names) writer.utf8(name);
}

export function readMove(reader: ByteReader): DirectoryMove {
  const up = reader.integer();
  const count = reader.integer();
  const names: string[] = [];
  for (let i = 0; i < count; i += 1) names.push(reader.utf8());
  return { up, names };
}

export function writeNode(writer: ByteWriter, name: string, content: NodeContent): void {
  writer.byte(recordTag.node);
  writer.byte(encodeFlags(content.value, content.expiration));
  writer.utf8(name);
  writeContent(writer, content);
}

export function readNode(reader: ByteReader): NodeRecord {
  const flags = reader.byte();
  const name = reader.utf8();
  return { name, content: readContent(reader, flags) };
}

export function writeEvent(writer: ByteWriter, { event, removedNames }: HistoryRecord): void {
  writer.byte(recordTag.event);
  writer.byte(actions.indexOf(event.action));
  writer.byte(
    (event.refresh ? 1 : 0) |
      (event.created ? 2 : 0) |
      (event.prevNode === undefined ? 0 : 4) |
      (removedNames === undefined ? 0 : 8),
  );
  writer.integer(event.storeIndex);
  writeNodeView(writer, event.node);
  if (event.prevNode !== undefined) writeNodeView(writer, event.prevNode);
  if (removedNames !== undefined) writer.utf8(removedNames.pack());
}

/** Returns undefined if its action is unknown to this version. */
export function readEvent(reader: ByteReader): HistoryRecord | undefined {
  const action = actions[reader.byte()];
  if (action === undefined) return undefined;
  const flags = reader.byte();
  const storeIndex = reader.integer();
  const node = readNodeView(reader);
  const prevNode = (flags & 4) === 0 ? undefined : readNodeView(reader);
  const removedNames = (flags & 8) === 0 ? undefined : RemovedNames.fromPacked(reader.utf8());
  const event: Event = {
    action,
    node,
    prevNode,
    storeIndex,
    refresh: (flags & 1) !== 0,
    created: (flags & 2) !== 0,
  };
  return { event, removedNames };
}

export function writeEnd(writer: ByteWriter, end: EndRecord): void {
  writer.byte(recordTag.end);
  writer.integer(end.nodes);
  writer.integer(end.events);
}

export function readEnd(reader: ByteReader): EndRecord {
  const nodes = reader.integer();
  return { nodes, events: reader.integer() };
}

/** Snapshots store an action as its index in this list, so only append to it. */
const actions: readonly Action[] = [
  'get',
  'set',
  'create',
  'update',
  'compareAndSwap',
  'delete',
  'compareAndDelete',
  'expire',
];

const flag = { value: 1, expiration: 2, dir: 4 } as const;

function encodeFlags(value: string | undefined, expiration: number | undefined): number {
  return (value === undefined ? 0 : flag.value) | (expiration === undefined ? 0 : flag.expiration);
}

function writeContent(writer: ByteWriter, content: NodeContent): void {
  writer.integer(content.createdIndex);
  writer.integer(content.modifiedIndex);
  if (content.expiration !== undefined) writer.float(content.expiration);
  if (content.value !== undefined) writer.utf8(content.value);
}

function readContent(reader: ByteReader, flags: number): NodeContent {
  const createdIndex = reader.integer();
  const modifiedIndex = reader.integer();
  const expiration = (flags & flag.expiration) === 0 ? undefined : reader.float();
  const value = (flags & flag.value) === 0 ? undefined : reader.utf8();
  return { value, createdIndex, modifiedIndex, expiration };
}

function writeNodeView(writer: ByteWriter, view: NodeView): void {
  writer.byte(encodeFlags(view.value, view.expiration) | (view.dir ? flag.dir : 0));
  writer.utf8(view.key);
  writeContent(writer, view);
}

function readNodeView(reader: ByteReader): NodeView {
  const flags = reader.byte();
  const key = reader.utf8();
  const content = readContent(reader, flags);
  return {
    key,
    value: content.value,
    dir: (flags & flag.dir) !== 0,
    expiration: content.expiration,
    nodes: undefined,
    modifiedIndex: content.modifiedIndex,
    createdIndex: content.createdIndex,
  };
}
