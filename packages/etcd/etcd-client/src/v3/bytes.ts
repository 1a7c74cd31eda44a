// Converts keys and values between the application's form (UTF-8 text or bytes) and the form in
// messages (one character per byte).
import type { MessageOf, keyValue } from '@corral/v3-protocol';

type KeyValueMessage = MessageOf<typeof keyValue>;

export type Bytes = string | Uint8Array;

/** A single key, all keys that start with `prefix`, or the keys from `from` (inclusive) to `to` (exclusive). */
export type Range =
  | Bytes
  | { readonly prefix: Bytes }
  | { readonly from: Bytes; readonly to?: Bytes };

export type KeyValue = {
  readonly key: string;
  readonly value: string;
  /** The raw bytes of the key and the value, for data that is not text. */
  readonly keyBytes: Buffer;
  readonly valueBytes: Buffer;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of writes to the key since it was created. */
  readonly version: number;
  /** The lease ID, or 0n if the key has no lease. */
  readonly lease: bigint;
};

export function toByteString(value: Bytes): string {
  if (typeof value !== 'string' && !(value instanceof Uint8Array)) {
    throw new TypeError(`keys and values must be strings or bytes, not ${String(value)}`);
  }
  return Buffer.from(value as string).toString('latin1');
}

/** The range end that means "no upper bound". */
const openRangeEnd = '\0';

export function toKeyRange(range: Range): { readonly key: string; readonly rangeEnd?: string } {
  if (typeof range === 'string' || range instanceof Uint8Array) return { key: toByteString(range) };
  if ('prefix' in range) {
    const prefix = toByteString(range.prefix);
    return { key: prefix === '' ? openRangeEnd : prefix, rangeEnd: endOfPrefix(prefix) };
  }
  const from = toByteString(range.from);
  const rangeEnd = range.to === undefined ? openRangeEnd : toByteString(range.to);
  return { key: from === '' ? openRangeEnd : from, rangeEnd };
}

/** Returns the smallest key that is greater than all keys starting with `prefix`. */
export function endOfPrefix(prefix: string): string {
  const trimmed = prefix.replace(/\u00ff+$/, '');
  if (trimmed === '') return openRangeEnd;
  return trimmed.slice(0, -1) + String.fromCharCode(trimmed.charCodeAt(trimmed.length - 1) + 1);
}

export function toKeyValue({ key, value, ...rest }: KeyValueMessage): KeyValue {
  const keyBytes = Buffer.from(key, 'latin1');
  const valueBytes = Buffer.from(value, 'latin1');
  return { key: keyBytes.toString(), value: valueBytes.toString(), keyBytes, valueBytes, ...rest };
}

export function toOptionalKeyValue(message: KeyValueMessage | undefined): KeyValue | undefined {
  return message === undefined ? undefined : toKeyValue(message);
}
