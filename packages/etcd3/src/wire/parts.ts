// Encodes a long message part by part. First it is measured, as the length of a message goes before its
// fields; that gives a list of parts, none of which is written before it is asked for. So a list of a million
// keys takes the memory of its parts, some 64 KiB each, and others get their turn all the while.
import type { Fields, Layout, Slot } from './codec.js';
import { layoutOf, sentValue, writeElements, writeFields, writer } from './codec.js';
import type { MessageTable } from './field.js';
import { hasLists, openSlotsOf, sizeOfFields, sizeOfValue, withLength } from './size.js';
import { lengthOfInt } from './writer.js';

/** A message whose bytes are made when they are asked for. */
export type LongMessage = {
  /** All its bytes. */
  readonly length: number;
  /** The next bytes, at least one, until `length` bytes were given. The next call uses their memory again. */
  readonly next: () => Uint8Array;
};

type Part = { readonly size: number; readonly write: () => void };

/** With so few elements no message is long, and measuring would take a quarter of the time of encoding. */
const fewElements = 4;
/** A shorter message is encoded in one go. */
const shortBytesMax = 128 * 1024;
const partBytesByDefault = 64 * 1024;
/** Parts differ in length, and the next one is to fit too. */
const spareBytes = 4 * 1024;
/** So many elements are measured in a turn, which takes about a millisecond. */
const turnElements = 10_000;

/** The message is so short that it needs no parts. */
export function isShort(table: MessageTable, message: object): boolean {
  const layout = layoutOf(table);
  return (
    countElements(layout, message as Fields) <= fewElements ||
    roomBehind(layout, message as Fields, shortBytesMax) >= 0
  );
}

/** Yields while it measures. The message may not change until its last part is there. */
export function* inParts(
  table: MessageTable,
  message: object,
  partBytes = partBytesByDefault,
): Generator<undefined, LongMessage, undefined> {
  const parts: Part[] = [];
  const length = yield* new Measure(partBytes).fields(layoutOf(table), message as Fields, parts);
  // New memory for each part would make the collector of garbage go through the whole store.
  let memory = Buffer.alloc(0);
  let at = 0;
  const next = (): Uint8Array => {
    const begin = at;
    let size = 0;
    while (at < parts.length && size < partBytes) size += (parts[at++] as Part).size;
    if (memory.length < size) memory = Buffer.allocUnsafeSlow(size + spareBytes);
    const bytes = memory.subarray(0, size);
    writer.fill(bytes, () => {
      for (let index = at - 1; index >= begin; index--) (parts[index] as Part).write();
    });
    return bytes;
  };
  return { length, next };
}

/** The elements of all lists; goes on to no further list when there are more than a few. */
function countElements(layout: Layout, message: Fields): number {
  let count = 0;
  for (const { name, field, inner } of openSlotsOf(layout)) {
    const value = message[name];
    if (value === undefined) continue;
    const elements = field.repeated ? (value as readonly unknown[]) : [value];
    if (field.repeated) count += elements.length;
    if (count > fewElements) return count;
    if (inner === undefined || !hasLists(inner)) continue;
    for (const element of elements) count += countElements(inner, element as Fields);
  }
  return count;
}

/** The rest of `budget` bytes behind a message; below 0 as soon as that is certain. */
function roomBehind(layout: Layout, message: Fields, room: number): number {
  const open = openSlotsOf(layout);
  for (const [index, slot] of layout.slots.entries()) {
    const { inner } = slot;
    if (inner === undefined || !open.includes(slot)) {
      room -= sizeOfFields(layout, message, index, index + 1);
      continue;
    }
    const value = slot.field.repeated ? message[slot.name] : sentValue(slot, message);
    if (value === undefined) continue;
    const within = hasLists(inner);
    for (const element of slot.field.repeated ? (value as readonly Fields[]) : [value as Fields]) {
      room = within ? roomBehind(inner, element, room) : room - sizeOfFields(inner, element);
      if (room < 0) return room;
    }
  }
  return room;
}

class Measure {
  readonly #partBytes: number;
  #elements = 0;

  constructor(partBytes: number) {
    this.#partBytes = partBytes;
  }

  /** The size of the fields; their parts go to the end of `parts`. */
  *fields(layout: Layout, message: Fields, parts: Part[]): Generator<undefined, number, undefined> {
    let total = 0;
    let begin = 0;
    const addFieldsUntil = (end: number): void => {
      const [first, size] = [begin, sizeOfFields(layout, message, begin, end)];
      if (size > 0) parts.push({ size, write: () => writeFields(layout, message, first, end) });
      total += size;
      begin = end + 1;
    };
    for (const slot of openSlotsOf(layout)) {
      // Numbers are packed, and have their length before them.
      if (slot.wireType !== 2) continue;
      addFieldsUntil(layout.slots.indexOf(slot));
      const value = slot.field.repeated ? message[slot.name] : sentValue(slot, message);
      if (value === undefined) continue;
      const elements = slot.field.repeated ? (value as readonly unknown[]) : [value];
      total += yield* this.#list(slot, elements, parts);
    }
    addFieldsUntil(layout.slots.length);
    return total;
  }

  *#list(
    slot: Slot,
    elements: readonly unknown[],
    parts: Part[],
  ): Generator<undefined, number, undefined> {
    const { inner } = slot;
    const tagSize = lengthOfInt(slot.tag);
    let total = 0;
    let begin = 0;
    let size = 0;
    const addElementsUntil = (end: number): void => {
      const first = begin;
      if (size > 0) parts.push({ size, write: () => writeElements(slot, elements, first, end) });
      total += size;
      begin = end;
      size = 0;
    };
    for (let index = 0; index < elements.length; index++) {
      if (++this.#elements % turnElements === 0) yield;
      const element = elements[index];
      if (inner === undefined || !hasLists(inner)) {
        size += tagSize + sizeOfValue(slot, element);
      } else {
        const within: Part[] = [];
        const innerSize = yield* this.fields(inner, element as Fields, within);
        if (innerSize >= this.#partBytes) {
          addElementsUntil(index);
          parts.push(headOf(slot, innerSize));
          for (const part of within) parts.push(part);
          total += tagSize + withLength(innerSize);
          begin = index + 1;
          continue;
        }
        size += tagSize + withLength(innerSize);
      }
      if (size >= this.#partBytes) addElementsUntil(index + 1);
    }
    addElementsUntil(elements.length);
    return total;
  }
}

/** Tag and length, which go before a message within the message. */
function headOf(slot: Slot, innerSize: number): Part {
  const write = (): void => {
    writer.int(innerSize);
    writer.int(slot.tag);
  };
  return { size: lengthOfInt(slot.tag) + lengthOfInt(innerSize), write };
}
