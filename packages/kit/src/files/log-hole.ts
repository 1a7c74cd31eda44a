// Finds the hole in a log file. A program that opens its log without O_APPEND, as `>/dev/stdout` does,
// keeps its position when the file is truncated, so its next write leaves a hole that reads as NULs.
import { readSync } from 'node:fs';
import type { Stats } from 'node:fs';

export type Hole = { readonly start: number; readonly bytes: number };

/** Node.js lacks SEEK_HOLE, so the file is probed at fixed positions, which gives all readers the same result. */
const strideBytes = 64 * 1024;
const probeBytes = 512;

/** Several holes count as one, with the data between them, so that later writes to them shift no offsets. */
export function findHole(fd: number, { size, blocks }: Stats): Hole {
  const end = blocks * 512 < size ? findLastHoleEnd(fd, size) : 0;
  const start = findFirstNul(fd, end);
  return { start, bytes: end - start };
}

/** Returns 0 if there is no hole. */
function findLastHoleEnd(fd: number, size: number): number {
  const zeros = Buffer.alloc(probeBytes);
  for (let position = size - (size % strideBytes); position >= 0; position -= strideBytes) {
    if (!readAt(fd, position, Math.min(probeBytes, size - position)).equals(zeros)) continue;
    const data = readAt(fd, position, Math.min(strideBytes + probeBytes, size - position));
    const index = data.findIndex((byte) => byte !== 0);
    return position + (index === -1 ? data.length : index);
  }
  return 0;
}

/** Returns `end` if there is none before it. */
function findFirstNul(fd: number, end: number): number {
  for (let position = 0; position < end; position += strideBytes) {
    const index = readAt(fd, position, Math.min(strideBytes, end - position)).indexOf(0);
    if (index !== -1) return position + index;
  }
  return end;
}

function readAt(fd: number, position: number, length: number): Buffer {
  const buffer = Buffer.allocUnsafe(length);
  return buffer.subarray(0, readSync(fd, buffer, 0, length, position));
}
