// Incremental CRC-32. zlib's `crc32` can continue from a previous value, but returns 0 for an empty
// buffer with no backing memory. This wrapper leaves the checksum unchanged for empty input.
import { crc32 } from 'node:zlib';

/** Extends the checksum `crc` with `bytes`. Start with a `crc` of 0. */
export function extendCrc(crc: number, bytes: Uint8Array): number {
  return bytes.length === 0 ? crc : crc32(bytes, crc);
}
