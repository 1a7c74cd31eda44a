// Writes the WAL of a real etcd. The records follow FORMAT.md, and each carries a running checksum
// of all data so far.
import { extendCrc32c } from '@corral/kit';
import { recordType } from './log-reader.js';

type Field = number | bigint | string | Buffer | undefined;

/** Encodes a protobuf message from values keyed by field number. Undefined values are omitted. */
export function encodeMessage(fields: Readonly<Record<number, Field>>): Buffer {
  const parts = Object.entries(fields).flatMap(([field, value]) => {
    if (value === undefined) return [];
    const key = Number(field) * 8;
    if (typeof value === 'number' || typeof value === 'bigint')
      return [encodeVarint(key), encodeVarint(value)];
    const bytes = Buffer.from(value);
    return [encodeVarint(key + 2), encodeVarint(bytes.length), bytes];
  });
  return Buffer.concat(parts);
}

function encodeVarint(value: number | bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, BigInt(value));
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

/** Prefixes a record with its length. Since etcd 3, records are padded to a multiple of 8 bytes. */
export function frameRecord(record: Buffer, isPadded = true): Buffer {
  const padding = isPadded ? (8 - (record.length % 8)) % 8 : 0;
  const length = Buffer.alloc(8);
  length.writeUInt32LE(record.length);
  if (padding > 0) length.writeUInt8(0x80 | padding, 7);
  return Buffer.concat([length, record, Buffer.alloc(padding)]);
}

type LogRecord = { readonly type: number; readonly data: Buffer };

export function encodeWalFile(records: readonly LogRecord[]): Buffer {
  let crc = 0;
  const frames = records.map(({ type, data }) => {
    crc = extendCrc32c(crc, data);
    return frameRecord(encodeMessage({ 1: type, 2: crc, 3: data }));
  });
  return Buffer.concat([frameRecord(encodeMessage({ 1: recordType.crc, 2: 0 })), ...frames]);
}
