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

export type FieldValues = Record<string, unknown>;

/** A field of a message, with the precomputed data and functions for encoding and decoding it. */
export type FieldLayout = {
  readonly name: string;
  readonly field: Field;
  /** The field number and wire type, as they precede a value. */
  readonly tag: number;
  readonly wireType: number;
  readonly read: (reader: WireReader, existing: unknown) => unknown;
  readonly write: (value: unknown) => void;
  readonly inner?: MessageLayout;
  /** True for a nested message that is merged with its earlier value if the field occurs more than once. */
  readonly isMerged: boolean;
  /** The other fields of the same oneof, which are cleared when this one is decoded. */
  readonly oneofSiblings: readonly FieldLayout[];
};

export type MessageLayout = {
  readonly table: MessageTable;
  readonly fieldLayouts: readonly FieldLayout[];
  readonly byNumber: readonly (FieldLayout | undefined)[];
};

const layouts = new WeakMap<MessageTable, MessageLayout>();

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
      writeFields(layout, value as FieldValues);
      return writer.copy();
    },
  };
}

export function getLayout(table: MessageTable): MessageLayout {
  const cached = layouts.get(table);
  if (cached !== undefined) return cached;
  const fieldLayouts: FieldLayout[] = [];
  const byNumber: FieldLayout[] = [];
  const layout = { table, fieldLayouts, byNumber };
  // Register the layout before its fields, because a message may contain itself.
  layouts.set(table, layout);
  for (const [name, field] of Object.entries(table.fields)) {
    const wireType = ['bytes', 'text', 'message'].includes(field.kind) ? 2 : 0;
    const oneofSiblings: FieldLayout[] = [];
    const tag = field.number * 8 + wireType;
    const isMerged = field.kind === 'message' && field.oneof !== true;
    const fieldLayout = {
      name,
      field,
      tag,
      wireType,
      isMerged,
      oneofSiblings,
      ...valueCodec(field),
    };
    if (field.oneof === true) {
      for (const other of fieldLayouts.filter((candidate) => candidate.field.oneof === true)) {
        oneofSiblings.push(other);
        (other.oneofSiblings as FieldLayout[]).push(fieldLayout);
      }
    }
    fieldLayouts.push(fieldLayout);
    byNumber[field.number] = fieldLayout;
  }
  return layout;
}

function valueCodec(field: Field): Pick<FieldLayout, 'read' | 'write' | 'inner'> {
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

function messageCodec(field: Field): Pick<FieldLayout, 'read' | 'write' | 'inner'> {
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
      const message = (existing as FieldValues | undefined) ?? layout.table.blank();
      decodeInto(layout, reader, message);
      reader.depth--;
      reader.end = outerEnd;
      return message;
    },
    write: (value) => {
      const lengthBefore = writer.length;
      writeFields(layout, value as FieldValues);
      writer.int(writer.length - lengthBefore);
    },
  };
}

function decodeInto(layout: MessageLayout, reader: WireReader, message: FieldValues): void {
  while (reader.offset < reader.end) {
    const start = reader.offset;
    const tag = reader.tag();
    const wireType = tag & 7;
    const number = Math.floor(tag / 8) | 0;
    const fieldLayout = layout.byNumber[number];
    if (fieldLayout === undefined || wireType === 4) {
      if (wireType === 4 || number <= 0) {
        reader.offset = start;
        throw illegalTagError(layout, number, reader.uid());
      }
      reader.skip(wireType);
    } else if (fieldLayout.field.repeated) {
      readElements(fieldLayout, reader, wireType, message);
    } else {
      if (wireType !== fieldLayout.wireType) throw wrongWireTypeError(fieldLayout, wireType);
      if (fieldLayout.oneofSiblings.length > 0) {
        for (const sibling of fieldLayout.oneofSiblings) message[sibling.name] = sibling.field.zero;
      }
      message[fieldLayout.name] = fieldLayout.read(
        reader,
        fieldLayout.isMerged ? message[fieldLayout.name] : undefined,
      );
    }
  }
}

/** Decodes one occurrence of a repeated field, which is either a single element or a packed run of numbers. */
function readElements(
  fieldLayout: FieldLayout,
  reader: WireReader,
  wireType: number,
  message: FieldValues,
): void {
  let elements = message[fieldLayout.name] as unknown[];
  // Create a new array, because the default empty list is shared by all messages.
  if (elements.length === 0) message[fieldLayout.name] = elements = [];
  if (wireType === fieldLayout.wireType) {
    elements.push(fieldLayout.read(reader, undefined));
  } else if (wireType === 2) {
    const end = reader.length() + reader.offset;
    while (reader.offset < end) elements.push(fieldLayout.read(reader, undefined));
  } else {
    throw wrongWireTypeError(fieldLayout, wireType);
  }
}

function illegalTagError(layout: MessageLayout, number: number, tag: bigint): WireError {
  const { name } = layout.table;
  if ((tag & 7n) === 4n) return new WireError(`proto: ${name}: wiretype end group for non-group`);
  return new WireError(`proto: ${name}: illegal tag ${number} (wire type ${tag})`);
}

function wrongWireTypeError(fieldLayout: FieldLayout, wireType: number): WireError {
  const words = protoNameOf(fieldLayout.name, fieldLayout.field).split('_');
  const goName = words.map((word) => word.slice(0, 1).toUpperCase() + word.slice(1)).join('');
  return new WireError(`proto: wrong wireType = ${wireType} for field ${goName}`);
}

/** Returns the value of a non-repeated field, or undefined if it is omitted on the wire. */
export function wireValue({ name, field }: FieldLayout, message: FieldValues): unknown {
  const value = message[name];
  if (field.target === undefined) return value === field.zero ? undefined : value;
  return field.target === (message['target'] ?? 0) ? (value ?? field.zero) : undefined;
}

/**
 * Writes the fields from index `start` up to `end`. They are written in reverse order, because the
 * writer works backward.
 */
export function writeFields(
  { fieldLayouts }: MessageLayout,
  message: FieldValues,
  start = 0,
  end = fieldLayouts.length,
): void {
  for (let index = end - 1; index >= start; index--) {
    const fieldLayout = fieldLayouts[index] as FieldLayout;
    if (fieldLayout.field.repeated) {
      const elements = (message[fieldLayout.name] ?? []) as readonly unknown[];
      writeElements(fieldLayout, elements, 0, elements.length);
      continue;
    }
    const value = wireValue(fieldLayout, message);
    if (value === undefined) continue;
    fieldLayout.write(value);
    writer.int(fieldLayout.tag);
  }
}

export function writeElements(
  fieldLayout: FieldLayout,
  elements: readonly unknown[],
  start: number,
  end: number,
): void {
  const packed = fieldLayout.wireType === 0;
  const lengthBefore = writer.length;
  for (let index = end - 1; index >= start; index--) {
    fieldLayout.write(elements[index]);
    if (!packed) writer.int(fieldLayout.tag);
  }
  if (!packed || start === end) return;
  writer.int(writer.length - lengthBefore);
  writer.int(fieldLayout.tag + 2);
}
