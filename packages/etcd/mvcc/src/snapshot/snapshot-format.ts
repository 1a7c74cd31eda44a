// Encodes and decodes the records of a snapshot. ../FORMAT.md describes the layout. Any change to
// it requires a new version number.
import type { ByteReader, ByteWriter } from '@corral/v2-store/bytes';
import type { Lease } from '../keyspace/lease-table.js';
import type { KeyValue } from '../requests/requests.js';

/** The magic bytes "CORRALV3", followed by the version. */
export const preamble: readonly number[] = [0x43, 0x4f, 0x52, 0x52, 0x41, 0x4c, 0x56, 0x33, 1];
/** A frame header holds the payload's length and hash, each as four little-endian bytes. */
export const frameHeaderBytes = 8;

export const recordTag = { head: 1, lease: 2, version: 3, end: 4 } as const;

type HeaderRecord = { readonly revision: number; readonly compactRevision: number };
type LeaseRecord = Omit<Lease, 'keys'>;
export type EndRecord = { readonly versions: number; readonly bytes: number };

export function writeHeader(writer: ByteWriter, header: HeaderRecord): void {
  writer.byte(recordTag.head);
  writer.integer(header.revision);
  writer.integer(header.compactRevision + 1);
}

export function readHeader(reader: ByteReader): HeaderRecord {
  return { revision: reader.integer(), compactRevision: reader.integer() - 1 };
}

export function writeLease(writer: ByteWriter, lease: LeaseRecord): void {
  writer.byte(recordTag.lease);
  writer.id(lease.id);
  writer.float(lease.grantedTtl);
  writer.float(lease.renewedAt);
}

export function readLease(reader: ByteReader): LeaseRecord {
  return { id: reader.id(), grantedTtl: reader.float(), renewedAt: reader.float() };
}

export function writeVersion(writer: ByteWriter, kv: KeyValue): void {
  writer.byte(recordTag.version);
  writer.integer(kv.modRevision);
  writer.latin1(kv.key);
  writer.integer(kv.version);
  if (kv.version === 0) return;
  writer.integer(kv.createRevision);
  writer.byte(kv.lease === 0n ? 0 : 1);
  if (kv.lease !== 0n) writer.id(kv.lease);
  writer.latin1(kv.value);
}

export function readVersion(reader: ByteReader): KeyValue {
  const modRevision = reader.integer();
  const key = reader.latin1();
  const version = reader.integer();
  if (version === 0) return { key, createRevision: 0, modRevision, version, value: '', lease: 0n };
  const createRevision = reader.integer();
  const lease = reader.byte() === 0 ? 0n : reader.id();
  return { key, createRevision, modRevision, version, value: reader.latin1(), lease };
}

export function writeEnd(writer: ByteWriter, end: EndRecord): void {
  writer.byte(recordTag.end);
  writer.integer(end.versions);
  writer.integer(end.bytes);
}

export function readEnd(reader: ByteReader): EndRecord {
  return { versions: reader.integer(), bytes: reader.integer() };
}
