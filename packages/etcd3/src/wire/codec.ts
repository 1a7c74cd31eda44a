// Compiles a message's field table into a protobuf decoder and encoder. Each field gets a read and
// a write closure, which are created when the message type is first used.
//
// protobufjs is not used, because it lacks etcd's error messages, and returns Buffers and Longs
// where the store needs strings and numbers. Including that conversion, it takes 1.5 times as long
// to encode a put or a range of 1,000 keys, and 1.3 times as long to decode them
// (../../bench/protobuf-bench.js, Node 20).
import type { Field, MessageTable } from './field.js';
import { protoNameOf } from './field.js';
import { WireError, WireReader } from './reader.js';
import { WireWriter } from './writer.js';

export type Codec = {
  readonly decode: (bytes: Uint8Array) => unknown;
  readonly encode: (value: object) => Buffer;
};

/**
 * The maximum nesting depth of messages. etcd allows 128 operations per transaction, and a nested
 * transaction takes two levels, so this limit is never too low.
 */
const depthMax = 1_000;
/** One writer is shared by all messages, which is safe because encoding is synchronous. */
export const writer = new WireWriter();

export type Fields = Record<string, unknown>;

/** A field of a message, with the precomputed data and functions for encoding and decoding it. */
export type Slot = {
  readonly name: string;
  readonly field: Field;
  /** The field number and wire type, as they precede a value. */
  readonly tag: number;
  readonly wireType: number;
  readonly read: (reader: WireReader, existing: unknown) => unknown;
  readonly write: (value: unknown) => void;
  /** The layout of a nested message. */
  readonly inner?: Layout;
  /** True for a nested message that is merged with its earlier value if the field occurs more than once. */
  readonly isMerged: boolean;
  /** The other fields of the same oneof, which are cleared when this one is decoded. */
  readonly oneofSiblings: readonly Slot[];
};

export type Layout = {
  readonly table: MessageTable;
  readonly slots: readonly Slot[];
  readonly byNumber: readonly (Slot | undefined)[];
};

const layouts = new WeakMap<MessageTable, Layout>();

export function createCodec(table: MessageTable): Codec {
  const layout = getLayout(table);
  return {
    decode: (bytes) => {
      const message = table.blank();
      decodeInto(layout, new WireReader(bytes), message);
      return message;
    },
    encode: (value) => {
      writer.clear();
      writeFields(layout, value as Fields);
      return writer.copy();
    },
  };
}

export function getLayout(table: MessageTable): Layout {
  const cached = layouts.get(table);
  if (cached !== undefined) return cached;
  const slots: Slot[] = [];
  const byNumber: Slot[] = [];
  const layout = { table, slots, byNumber };
  // Register the layout before its fields, because a message may contain itself.
  layouts.set(table, layout);
  for (const [name, field] of Object.entries(table.fields)) {
    const wireType = ['bytes', 'text', 'message'].includes(field.kind) ? 2 : 0;
    const oneofSiblings: Slot[] = [];
    const tag = field.number * 8 + wireType;
    const isMerged = field.kind === 'message' && field.oneof !== true;
    const slot = { name, field, tag, wireType, isMerged, oneofSiblings, ...valueCodec(field) };
    if (field.oneof === true) {
      for (const other of slots.filter((candidate) => candidate.field.oneof === true)) {
        oneofSiblings.push(other);
        (other.oneofSiblings as Slot[]).push(slot);
      }
    }
    slots.push(slot);
    byNumber[field.number] = slot;
  }
  return layout;
}

function valueCodec(field: Field): Pick<Slot, 'read' | 'write' | 'inner'> {
  switch (field.kind) {
    case 'int':
      return { read: (reader) => reader.int(), write: (value) => writer.int(value as number) };
    case 'uint':
      return { read: (reader) => reader.uint(), write: (value) => writer.int(value as number) };
    case 'uint32':
      return { read: (reader) => reader.uint32(), write: (value) => writer.int(value as number) };
    case 'enum':
      return { read: (reader) => reader.int32(), write: (value) => writer.int(value as number) };
    case 'id':
      return { read: (reader) => reader.id(), write: (value) => writer.id(value as bigint) };
    case 'uid':
      return { read: (reader) => reader.uid(), write: (value) => writer.id(value as bigint) };
    case 'bool':
      return { read: (reader) => reader.bool(), write: () => writer.int(1) };
    case 'bytes':
      return {
        read: (reader) => reader.latin1(),
        write: (value) => writer.latin1(value as string),
      };
    case 'text':
      return { read: (reader) => reader.utf8(), write: (value) => writer.utf8(value as string) };
    case 'message':
      return messageCodec(field);
  }
}

function messageCodec(field: Field): Pick<Slot, 'read' | 'write' | 'inner'> {
  if (field.message === undefined) throw new Error(`Field ${field.number} has no message type.`);
  const layout = getLayout(field.message());
  return {
    inner: layout,
    read: (reader, existing) => {
      const length = reader.length();
      const outerEnd = reader.end;
      reader.end = reader.offset + length;
      if (++reader.depth > depthMax) throw new WireError('exceeded maximum recursion depth');
      // As protobuf requires, merge into the existing message if the field has occurred before.
      const message = (existing as Fields | undefined) ?? layout.table.blank();
      decodeInto(layout, reader, message);
      reader.depth--;
      reader.end = outerEnd;
      return message;
    },
    write: (value) => {
      const lengthBefore = writer.length;
      writeFields(layout, value as Fields);
      writer.int(writer.length - lengthBefore);
    },
  };
}

function decodeInto(layout: Layout, reader: WireReader, message: Fields): void {
  while (reader.offset < reader.end) {
    const start = reader.offset;
    const tag = reader.tag();
    const wireType = tag & 7;
    const number = Math.floor(tag / 8) | 0;
    const slot = layout.byNumber[number];
    if (slot === undefined || wireType === 4) {
      if (wireType === 4 || number <= 0) {
        reader.offset = start;
        throw illegalTagError(layout, number, reader.uid());
      }
      reader.skip(wireType);
    } else if (slot.field.repeated) {
      readElements(slot, reader, wireType, message);
    } else {
      if (wireType !== slot.wireType) throw wrongWireTypeError(slot, wireType);
      if (slot.oneofSiblings.length > 0) {
        for (const sibling of slot.oneofSiblings) message[sibling.name] = sibling.field.zero;
      }
      message[slot.name] = slot.read(reader, slot.isMerged ? message[slot.name] : undefined);
    }
  }
}

/** Decodes one occurrence of a repeated field, which is either a single element or a packed run of numbers. */
function readElements(slot: Slot, reader: WireReader, wireType: number, message: Fields): void {
  let elements = message[slot.name] as unknown[];
  // Create a new array, because the default empty list is shared by all messages.
  if (elements.length === 0) message[slot.name] = elements = [];
  if (wireType === slot.wireType) {
    elements.push(slot.read(reader, undefined));
  } else if (wireType === 2) {
    const end = reader.length() + reader.offset;
    while (reader.offset < end) elements.push(slot.read(reader, undefined));
  } else {
    throw wrongWireTypeError(slot, wireType);
  }
}

function illegalTagError(layout: Layout, number: number, tag: bigint): WireError {
  const { name } = layout.table;
  if ((tag & 7n) === 4n) return new WireError(`proto: ${name}: wiretype end group for non-group`);
  return new WireError(`proto: ${name}: illegal tag ${number} (wire type ${tag})`);
}

function wrongWireTypeError(slot: Slot, wireType: number): WireError {
  const words = protoNameOf(slot.name, slot.field).split('_');
  const goName = words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join('');
  return new WireError(`proto: wrong wireType = ${wireType} for field ${goName}`);
}

/** Returns the value of a non-repeated field, or undefined if it is omitted on the wire. */
export function wireValue({ name, field }: Slot, message: Fields): unknown {
  const value = message[name];
  if (field.target === undefined) return value === field.zero ? undefined : value;
  return field.target === (message['target'] ?? 0) ? (value ?? field.zero) : undefined;
}

/**
 * Writes the fields from index `start` up to `end`. They are written in reverse order, because the
 * writer works backward.
 */
export function writeFields(
  { slots }: Layout,
  message: Fields,
  start = 0,
  end = slots.length,
): void {
  for (let index = end - 1; index >= start; index--) {
    const slot = slots[index] as Slot;
    if (slot.field.repeated) {
      const elements = (message[slot.name] ?? []) as readonly unknown[];
      writeElements(slot, elements, 0, elements.length);
      continue;
    }
    const value = wireValue(slot, message);
    if (value === undefined) continue;
    slot.write(value);
    writer.int(slot.tag);
  }
}

export function writeElements(
  slot: Slot,
  elements: readonly unknown[],
  start: number,
  end: number,
): void {
  const packed = slot.wireType === 0;
  const lengthBefore = writer.length;
  for (let index = end - 1; index >= start; index--) {
    slot.write(elements[index]);
    if (!packed) writer.int(slot.tag);
  }
  if (!packed || start === end) return;
  writer.int(writer.length - lengthBefore);
  writer.int(slot.tag + 2);
}
