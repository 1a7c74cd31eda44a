// Computes the encoded size of a message without encoding it.
import type { Fields, Layout, Slot } from './codec.js';
import { wireValue } from './codec.js';
import { lengthOfId, lengthOfInt } from './writer.js';

const listSlotsCache = new WeakMap<Layout, readonly Slot[]>();

/** Returns the fields that are repeated or contain a repeated field at any depth. */
export function getListSlots(layout: Layout): readonly Slot[] {
  const cached = listSlotsCache.get(layout);
  if (cached !== undefined) return cached;
  const listSlots: Slot[] = [];
  // Cache the list before filling it, because a message may contain itself.
  listSlotsCache.set(layout, listSlots);
  for (const slot of layout.slots) {
    if (slot.field.repeated || (slot.inner !== undefined && hasLists(slot.inner)))
      listSlots.push(slot);
  }
  return listSlots;
}

export function hasLists(layout: Layout): boolean {
  return getListSlots(layout).length > 0;
}

/** The encoded size of the fields from index `start` up to `end`. */
export function sizeOfFields(
  { slots }: Layout,
  message: Fields,
  start = 0,
  end = slots.length,
): number {
  let size = 0;
  for (let index = start; index < end; index++) {
    const slot = slots[index] as Slot;
    if (slot.field.repeated) {
      size += sizeOfList(slot, (message[slot.name] ?? []) as readonly unknown[]);
    } else {
      const value = wireValue(slot, message);
      if (value !== undefined) size += lengthOfInt(slot.tag) + sizeOfValue(slot, value);
    }
  }
  return size;
}

function sizeOfList(slot: Slot, elements: readonly unknown[]): number {
  let size = 0;
  for (const element of elements) size += sizeOfValue(slot, element);
  if (slot.wireType === 2) return size + elements.length * lengthOfInt(slot.tag);
  return size === 0 ? 0 : lengthOfInt(slot.tag + 2) + lengthOfInt(size) + size;
}

/** The size of a value without its tag. */
export function sizeOfValue({ field, inner }: Slot, value: unknown): number {
  switch (field.kind) {
    case 'int':
    case 'uint':
    case 'uint32':
    case 'enum':
      return lengthOfInt(value as number);
    case 'id':
    case 'uid':
      return lengthOfId(value as bigint);
    case 'bool':
      return 1;
    case 'bytes':
      return sizeWithPrefix((value as string).length);
    case 'text':
      return sizeWithPrefix(Buffer.byteLength(value as string));
    case 'message':
      return sizeWithPrefix(sizeOfFields(inner as Layout, value as Fields));
  }
}

/** Adds the size of a length prefix to `size`. */
export function sizeWithPrefix(size: number): number {
  return lengthOfInt(size) + size;
}
