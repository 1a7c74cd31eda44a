// The bbolt file format, which etcd uses for its data and snapshots. Pages have 4,096 bytes, and
// all numbers are little-endian. Each bucket is a tree of pages sorted by key, and the root tree
// lists the buckets. A page header holds the page's ID, kind, element count and number of overflow
// pages.
import { CodedError } from '@corral/kit';

export const pageSize = 4096;
export const pageHeaderSize = 16;
export const elementHeaderSize = 16;
export const metaSize = 64;

export const pageKinds = { branch: 1, leaf: 2, meta: 4, freelist: 16 } as const;

/** Marks a leaf element whose value is the root of a bucket. */
export const bucketFlag = 1;
export const magic = 0xed0cdaed;
export const formatVersion = 2;

/**
 * The content of a meta page. On disk: magic, version, page size and flags, then six 64-bit
 * numbers, the last of which is a checksum.
 */
export type Meta = {
  readonly root: number;
  readonly freelist: number;
  readonly pages: number;
  readonly transaction: number;
};

export type KeyValuePair = { readonly key: Buffer; readonly value: Buffer };

/** The file is damaged or is not an etcd database. */
export class DatabaseError extends CodedError<'E_DATABASE_DAMAGED'> {}

/** 64-bit FNV-1a. */
export function checksum(bytes: Uint8Array): bigint {
  let sum = 0xcbf2_9ce4_8422_2325n;
  for (const byte of bytes) sum = BigInt.asUintN(64, (sum ^ BigInt(byte)) * 0x100_0000_01b3n);
  return sum;
}
