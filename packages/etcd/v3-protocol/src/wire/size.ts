// Computes the encoded size of a message without encoding it.
import type { FieldValues, MessageLayout, FieldLayout } from './codec.js';
import { wireValue } from './codec.js';
import { lengthOfId, lengthOfInt } from './writer.js';

const listFieldsCache = new WeakMap<MessageLayout, readonly FieldLayout[]>();

/** Returns the fields that are repeated or contain a repeated field at any depth. */
export function getListFields(layout: MessageLayout): readonly FieldLayout[] {
  const cached = listFieldsCache.get(layout);
  if (cached !== undefined) return cached;
  const listFields: FieldLayout[] = [];
  // Cache the list before filling it, because a message may contain itself.
  listFieldsCache.set(layout, listFields);
  for (const fieldLayout of layout.fieldLayouts) {
    if (
      fieldLayout.field.repeated ||
      (fieldLayout.inner !== undefined && hasLists(fieldLayout.inner))
    )
      listFields.push(fieldLayout);
  }
  return listFields;
}

export function hasLists(layout: MessageLayout): boolean {
  return getListFields(layout).length > 0;
}

export function sizeOfFields(
  { fieldLayouts }: MessageLayout,
  message: FieldValues,
  start = 0,
  end = fieldLayouts.length,
): number {
  let size = 0;
  for (let index = start; index < end; index++) {
    const fieldLayout = fieldLayouts[index] as FieldLayout;
    if (fieldLayout.field.repeated) {
      size += sizeOfList(fieldLayout, (message[fieldLayout.name] ?? []) as readonly unknown[]);
    } else {
      const value = wireValue(fieldLayout, message);
      if (value !== undefined)
        size += lengthOfInt(fieldLayout.tag) + sizeOfValue(fieldLayout, value);
    }
  }
  return size;
}

function sizeOfList(fieldLayout: FieldLayout, elements: readonly unknown[]): number {
  let size = 0;
  for (const element of elements) size += sizeOfValue(fieldLayout, element);
  if (fieldLayout.wireType === 2) return size + elements.length * lengthOfInt(fieldLayout.tag);
  return size === 0 ? 0 : lengthOfInt(fieldLayout.tag + 2) + lengthOfInt(size) + size;
}

/** The size of a value without its tag. */
export function sizeOfValue({ field, inner }: FieldLayout, value: unknown): number {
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
      return sizeWithPrefix(sizeOfFields(inner as MessageLayout, value as FieldValues));
  }
}

/** Adds the size of a length prefix to `size`. */
export function sizeWithPrefix(size: number): number {
  return lengthOfInt(size) + size;
}
