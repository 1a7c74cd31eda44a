// Encodes and decodes WAL records. The layout is in FORMAT.md. Each record includes the checksum of
// the previous one, so a moved, dropped or foreign record is detected. Each record can also be
// validated on its own, which distinguishes a torn tail from corruption in the middle of the log.
import { crc32 } from 'node:zlib';
import type { Entry, HardState, SnapshotMeta } from '@corral/raft';
import { encodeEntries, readUint64, writeUint64 } from './entry-codec.js';

/** length u32 · type u8 · sequence u64 · previous checksum u32 */
export const recordHeaderBytes = 17;
export const recordTrailerBytes = 4;

export const recordType = { batch: 1, snapshotMarker: 2 } as const;

export type WalRecord = {
  readonly type: number;
  readonly sequence: number;
  readonly previousCrc: number;
  readonly payload: Buffer;
  readonly crc: number;
  readonly length: number;
};

export type SnapshotMarker = { readonly index: number; readonly term: number };

type BatchContent = {
  readonly hardState: HardState | undefined;
  readonly installed: SnapshotMeta | undefined;
  readonly runs: readonly (readonly Entry[])[];
  /** The segment's minimum size in bytes. Only set in the first batch of a segment. */
  readonly segmentBytes?: number | undefined;
};

export type EncodedRecord = { readonly bytes: Buffer; readonly crc: number };

/** Encodes a record whose payload is the concatenation of `parts`. */
export function encodeRecord(
  type: number,
  sequence: number,
  previousCrc: number,
  parts: readonly Uint8Array[],
): EncodedRecord {
  let payloadBytes = 0;
  for (const part of parts) payloadBytes += part.length;
  const bytes = Buffer.allocUnsafe(recordHeaderBytes + payloadBytes + recordTrailerBytes);
  bytes.writeUInt32BE(payloadBytes, 0);
  bytes.writeUInt8(type, 4);
  writeUint64(bytes, sequence, 5);
  bytes.writeUInt32BE(previousCrc, 13);
  let offset = recordHeaderBytes;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  const crc = crc32(bytes.subarray(0, offset));
  bytes.writeUInt32BE(crc, offset);
  return { bytes, crc };
}

/** Returns the record at `offset`, whatever its type, or undefined if it is incomplete or fails its checksum. */
export function readRecord(bytes: Buffer, offset: number): WalRecord | undefined {
  if (offset + recordHeaderBytes > bytes.length) return undefined;
  const end = offset + recordHeaderBytes + bytes.readUInt32BE(offset);
  if (end + recordTrailerBytes > bytes.length) return undefined;
  const crc = crc32(bytes.subarray(offset, end));
  if (crc !== bytes.readUInt32BE(end)) return undefined;
  return {
    type: bytes.readUInt8(offset + 4),
    sequence: readUint64(bytes, offset + 5),
    previousCrc: bytes.readUInt32BE(offset + 13),
    payload: bytes.subarray(offset + recordHeaderBytes, end),
    crc,
    length: end + recordTrailerBytes - offset,
  };
}

/** Encodes the payload of a batch record, as parts for `encodeRecord`. */
export function encodeBatch(batch: BatchContent): readonly Uint8Array[] {
  const { hardState, installed, segmentBytes } = batch;
  const runs = batch.runs.map(encodeEntries);
  const header = Buffer.from(JSON.stringify({ hardState, installed, segmentBytes }));
  const sizes = Buffer.allocUnsafe(8 + 4 * runs.length);
  sizes.writeUInt32BE(header.length, 0);
  sizes.writeUInt32BE(runs.length, 4);
  for (const [i, run] of runs.entries()) sizes.writeUInt32BE(run.length, 8 + 4 * i);
  return [sizes, header, ...runs];
}

/** The runs are returned as encoded blocks (see entry-codec.ts), which are views into `payload`. */
export function decodeBatch(
  payload: Buffer,
): Omit<BatchContent, 'runs'> & { readonly blocks: readonly Buffer[] } {
  const headerBytes = payload.readUInt32BE(0);
  const count = payload.readUInt32BE(4);
  let offset = 8 + 4 * count;
  const header = JSON.parse(payload.toString('utf8', offset, offset + headerBytes)) as Partial<
    Omit<BatchContent, 'runs'>
  >;
  offset += headerBytes;
  const blocks: Buffer[] = [];
  for (let i = 0; i < count; i += 1) {
    const end = offset + payload.readUInt32BE(8 + 4 * i);
    blocks.push(payload.subarray(offset, end));
    offset = end;
  }
  const { hardState, installed, segmentBytes } = header;
  return {
    hardState: hardState === undefined ? undefined : { ...hardState, vote: hardState.vote },
    installed,
    blocks,
    segmentBytes,
  };
}

export function encodeMarker(marker: SnapshotMarker): readonly Uint8Array[] {
  const bytes = Buffer.allocUnsafe(16);
  writeUint64(bytes, marker.index, 0);
  writeUint64(bytes, marker.term, 8);
  return [bytes];
}

export function decodeMarker(payload: Buffer): SnapshotMarker {
  return { index: readUint64(payload, 0), term: readUint64(payload, 8) };
}
