// Encodes a large message in parts of about 64 KiB. A first pass computes the sizes, because
// protobuf puts each length before its data. Each part is then encoded on demand, so a list of a
// million keys needs little extra memory and does not block the event loop.
import type { FieldValues, MessageLayout, FieldLayout } from './codec.js';
import { getLayout, wireValue, writeElements, writeFields, writer } from './codec.js';
import type { MessageTable } from './field.js';
import { hasLists, getListFields, sizeOfFields, sizeOfValue, sizeWithPrefix } from './size.js';
import { lengthOfInt } from './writer.js';

export type LongMessage = {
  /** The total size in bytes. */
  readonly length: number;
  /**
   * Returns the next nonempty chunk. Call it until `length` bytes have been returned. Each call
   * overwrites the previous chunk's buffer.
   */
  readonly next: () => Uint8Array;
};

type Part = { readonly size: number; readonly write: () => void };

/**
 * A message with at most this many list elements is encoded in one go without checking its size.
 * The check would add a quarter to the encoding time.
 */
const smallElementsMax = 4;
/** Messages up to this size are encoded in one go. */
const smallBytesMax = 128 * 1024;
const defaultPartBytes = 64 * 1024;
/** Headroom in the reused buffer, because parts vary in size. */
const headroomBytes = 4 * 1024;
/** The number of elements that are measured between yields, which takes about a millisecond. */
const elementsPerStep = 10_000;

export function isSmallMessage(table: MessageTable, message: object): boolean {
  const layout = getLayout(table);
  return (
    countElements(layout, message as FieldValues) <= smallElementsMax ||
    remainingBudget(layout, message as FieldValues, smallBytesMax) >= 0
  );
}

/**
 * Computes a message's size in steps, and returns a `LongMessage` that encodes it on demand. The
 * message must not change until its last part has been read.
 */
export function* encodeInParts(
  table: MessageTable,
  message: object,
  partBytes = defaultPartBytes,
): Generator<undefined, LongMessage, undefined> {
  const parts: Part[] = [];
  const length = yield* new PartPlanner(partBytes).measureFields(
    getLayout(table),
    message as FieldValues,
    parts,
  );
  // Reuse one buffer for all parts. Many large allocations would trigger full garbage collections,
  // which scan the whole store.
  let buffer = Buffer.alloc(0);
  let nextPart = 0;
  const next = (): Uint8Array => {
    const start = nextPart;
    let size = 0;
    while (nextPart < parts.length && size < partBytes) size += (parts[nextPart++] as Part).size;
    if (buffer.length < size) buffer = Buffer.allocUnsafeSlow(size + headroomBytes);
    const bytes = buffer.subarray(0, size);
    writer.fill(bytes, () => {
      for (let index = nextPart - 1; index >= start; index--) (parts[index] as Part).write();
    });
    return bytes;
  };
  return { length, next };
}

/** Counts the elements of all lists, and stops early once there are more than `smallElementsMax`. */
function countElements(layout: MessageLayout, message: FieldValues): number {
  let count = 0;
  for (const { name, field, inner } of getListFields(layout)) {
    const value = message[name];
    if (value === undefined) continue;
    const elements = field.repeated ? (value as readonly unknown[]) : [value];
    if (field.repeated) count += elements.length;
    if (count > smallElementsMax) return count;
    if (inner === undefined || !hasLists(inner)) continue;
    for (const element of elements) count += countElements(inner, element as FieldValues);
  }
  return count;
}

/** Subtracts the message's approximate size from `budget`, and returns early once the result is negative. */
function remainingBudget(layout: MessageLayout, message: FieldValues, budget: number): number {
  const listFields = getListFields(layout);
  for (const [index, fieldLayout] of layout.fieldLayouts.entries()) {
    const { inner } = fieldLayout;
    if (inner === undefined || !listFields.includes(fieldLayout)) {
      budget -= sizeOfFields(layout, message, index, index + 1);
      continue;
    }
    const value = fieldLayout.field.repeated
      ? message[fieldLayout.name]
      : wireValue(fieldLayout, message);
    if (value === undefined) continue;
    const hasNestedLists = hasLists(inner);
    for (const element of fieldLayout.field.repeated
      ? (value as readonly FieldValues[])
      : [value as FieldValues]) {
      budget = hasNestedLists
        ? remainingBudget(inner, element, budget)
        : budget - sizeOfFields(inner, element);
      if (budget < 0) return budget;
    }
  }
  return budget;
}

class PartPlanner {
  readonly #partBytes: number;
  #elementCount = 0;

  constructor(partBytes: number) {
    this.#partBytes = partBytes;
  }

  /** Returns the size of the message's fields, and appends their parts to `parts`. */
  *measureFields(
    layout: MessageLayout,
    message: FieldValues,
    parts: Part[],
  ): Generator<undefined, number, undefined> {
    let total = 0;
    let start = 0;
    const addFieldsUntil = (end: number): void => {
      const [first, size] = [start, sizeOfFields(layout, message, start, end)];
      if (size > 0) parts.push({ size, write: () => writeFields(layout, message, first, end) });
      total += size;
      start = end + 1;
    };
    for (const fieldLayout of getListFields(layout)) {
      // Do not split a list of numbers, because its elements are packed under one length prefix.
      if (fieldLayout.wireType !== 2) continue;
      addFieldsUntil(layout.fieldLayouts.indexOf(fieldLayout));
      const value = fieldLayout.field.repeated
        ? message[fieldLayout.name]
        : wireValue(fieldLayout, message);
      if (value === undefined) continue;
      const elements = fieldLayout.field.repeated ? (value as readonly unknown[]) : [value];
      total += yield* this.#measureList(fieldLayout, elements, parts);
    }
    addFieldsUntil(layout.fieldLayouts.length);
    return total;
  }

  *#measureList(
    fieldLayout: FieldLayout,
    elements: readonly unknown[],
    parts: Part[],
  ): Generator<undefined, number, undefined> {
    const { inner } = fieldLayout;
    const tagSize = lengthOfInt(fieldLayout.tag);
    let total = 0;
    let start = 0;
    let size = 0;
    const addElementsUntil = (end: number): void => {
      const first = start;
      if (size > 0)
        parts.push({ size, write: () => writeElements(fieldLayout, elements, first, end) });
      total += size;
      start = end;
      size = 0;
    };
    for (let index = 0; index < elements.length; index++) {
      if (++this.#elementCount % elementsPerStep === 0) yield;
      const element = elements[index];
      if (inner === undefined || !hasLists(inner)) {
        size += tagSize + sizeOfValue(fieldLayout, element);
      } else {
        const nestedParts: Part[] = [];
        const innerSize = yield* this.measureFields(inner, element as FieldValues, nestedParts);
        if (innerSize >= this.#partBytes) {
          addElementsUntil(index);
          parts.push(nestedHeaderPart(fieldLayout, innerSize));
          for (const part of nestedParts) parts.push(part);
          total += tagSize + sizeWithPrefix(innerSize);
          start = index + 1;
          continue;
        }
        size += tagSize + sizeWithPrefix(innerSize);
      }
      if (size >= this.#partBytes) addElementsUntil(index + 1);
    }
    addElementsUntil(elements.length);
    return total;
  }
}

/** The tag and length that precede a nested message. */
function nestedHeaderPart(fieldLayout: FieldLayout, innerSize: number): Part {
  const write = (): void => {
    writer.int(innerSize);
    writer.int(fieldLayout.tag);
  };
  return { size: lengthOfInt(fieldLayout.tag) + lengthOfInt(innerSize), write };
}
