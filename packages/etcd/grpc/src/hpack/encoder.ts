// Encodes HPACK header blocks. The dynamic table is not used: response headers are few and short,
// and without it an encoded block can be reused on every connection.
import { staticTable } from './static-table.js';

/** Names must be lowercase, and characters beyond latin1 lose their upper bits. */
export function encodeFields(fields: Iterable<readonly [name: string, value: string]>): Buffer {
  const bytes: number[] = [];
  for (const [name, value] of fields) {
    const fieldIndex = staticTable.findIndex(
      (field) => field?.name === name && field.value === value,
    );
    if (fieldIndex > 0) {
      pushInteger(bytes, 0x80, 0x7f, fieldIndex);
      continue;
    }
    const nameIndex = staticTable.findIndex((field) => field?.name === name);
    pushInteger(bytes, 0, 0x0f, Math.max(nameIndex, 0));
    if (nameIndex < 0) pushString(bytes, name);
    pushString(bytes, value);
  }
  return Buffer.from(bytes);
}

function pushString(bytes: number[], text: string): void {
  pushInteger(bytes, 0, 0x7f, text.length);
  for (const byte of Buffer.from(text, 'latin1')) bytes.push(byte);
}

function pushInteger(bytes: number[], flags: number, mask: number, value: number): void {
  if (value < mask) {
    bytes.push(flags | value);
    return;
  }
  bytes.push(flags | mask);
  let rest = value - mask;
  while (rest >= 0x80) {
    bytes.push((rest & 0x7f) | 0x80);
    rest >>>= 7;
  }
  bytes.push(rest);
}
