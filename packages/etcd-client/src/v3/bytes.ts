// Keys and values as programs have them: text in UTF-8, or bytes. Messages have one character for each byte.
import type { MessageOf, keyValue } from '@corral/etcd3';

type KeyValueMessage = MessageOf<typeof keyValue>;

export type Bytes = string | Uint8Array;

/** One key, all that begin with `prefix`, or all from `from` on, up to `to`, which is no longer one of them. */
export type Range =
  | Bytes
  | { readonly prefix: Bytes }
  | { readonly from: Bytes; readonly to?: Bytes };

export type KeyValue = {
  readonly key: string;
  readonly value: string;
  /** Where they are no text. */
  readonly keyBytes: Buffer;
  readonly valueBytes: Buffer;
  /** The revision of the store in which the key was created. */
  readonly createRevision: number;
  /** The revision of its last change. */
  readonly modRevision: number;
  /** How often it was written since it was created. */
  readonly version: number;
  /** 0n: none. */
  readonly lease: bigint;
};

export function bytesOf(value: Bytes): string {
  if (typeof value !== 'string' && !(value instanceof Uint8Array)) {
    throw new TypeError(`keys and values must be strings or bytes, not ${String(value)}`);
  }
  return Buffer.from(value as string).toString('latin1');
}

/** A range end that stands for the end of all keys. */
const openEnd = '\0';

export function rangeOf(range: Range): { readonly key: string; readonly rangeEnd?: string } {
  if (typeof range === 'string' || range instanceof Uint8Array) return { key: bytesOf(range) };
  if ('prefix' in range) {
    const prefix = bytesOf(range.prefix);
    return { key: prefix === '' ? openEnd : prefix, rangeEnd: endOfPrefix(prefix) };
  }
  const from = bytesOf(range.from);
  const rangeEnd = range.to === undefined ? openEnd : bytesOf(range.to);
  return { key: from === '' ? openEnd : from, rangeEnd };
}

/** The first key behind all that begin with `prefix`. */
export function endOfPrefix(prefix: string): string {
  const short = prefix.replace(/\u00ff+$/, '');
  if (short === '') return openEnd;
  return short.slice(0, -1) + String.fromCharCode(short.charCodeAt(short.length - 1) + 1);
}

export function keyValueOf({ key, value, ...rest }: KeyValueMessage): KeyValue {
  const keyBytes = Buffer.from(key, 'latin1');
  const valueBytes = Buffer.from(value, 'latin1');
  return { key: keyBytes.toString(), value: valueBytes.toString(), keyBytes, valueBytes, ...rest };
}

export function optionalKeyValue(message: KeyValueMessage | undefined): KeyValue | undefined {
  return message === undefined ? undefined : keyValueOf(message);
}
