// Encodes and decodes the records of a snapshot. ../FORMAT.md describes the layout. Any change to
// it requires a new version number.
import type { ByteReader, ByteWriter } from '@corral/store/bytes';
import type { Lease } from '../keyspace/lease-book.js';
import type { KeyValue } from '../requests/requests.js';

/** The magic bytes "CORRALV3", followed by the version. */
export const preamble: readonly number[] = [0x43, 0x4f, 0x52, 0x52, 0x41, 0x4c, 0x56, 0x33, 1];
/** A frame header holds the payload's length and hash, each as four little-endian bytes. */
export const frameHeaderBytes = 8;

export const recordTag = { head: 1, lease: 2, version: 3, end: 4 } as const;

export type HeadRecord = { readonly revision: number; readonly compactRevision: number };
export type LeaseRecord = Omit<Lease, 'keys'>;
export type EndRecord = { readonly versions: number; readonly bytes: number };

export function writeHead(to: ByteWriter, head: HeadRecord): void {
  to.byte(recordTag.head);
  to.integer(head.revision);
  to.integer(head.compactRevision + 1);
}

export function readHead(from: ByteReader): HeadRecord {
  return { revision: from.integer(), compactRevision: from.integer() - 1 };
}

export function writeLease(to: ByteWriter, lease: LeaseRecord): void {
  to.byte(recordTag.lease);
  to.id(lease.id);
  to.float(lease.grantedTtl);
  to.float(lease.renewedAt);
}

export function readLease(from: ByteReader): LeaseRecord {
  return { id: from.id(), grantedTtl: from.float(), renewedAt: from.float() };
}

export function writeVersion(to: ByteWriter, kv: KeyValue): void {
  to.byte(recordTag.version);
  to.integer(kv.modRevision);
  to.latin1(kv.key);
  to.integer(kv.version);
  if (kv.version === 0) return;
  to.integer(kv.createRevision);
  to.byte(kv.lease === 0n ? 0 : 1);
  if (kv.lease !== 0n) to.id(kv.lease);
  to.latin1(kv.value);
}

export function readVersion(from: ByteReader): KeyValue {
  const modRevision = from.integer();
  const key = from.latin1();
  const version = from.integer();
  if (version === 0) return { key, createRevision: 0, modRevision, version, value: '', lease: 0n };
  const createRevision = from.integer();
  const lease = from.byte() === 0 ? 0n : from.id();
  return { key, createRevision, modRevision, version, value: from.latin1(), lease };
}

export function writeEnd(to: ByteWriter, end: EndRecord): void {
  to.byte(recordTag.end);
  to.integer(end.versions);
  to.integer(end.bytes);
}

export function readEnd(from: ByteReader): EndRecord {
  return { versions: from.integer(), bytes: from.integer() };
}
