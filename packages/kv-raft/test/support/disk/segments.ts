// Helpers for inspecting a member's WAL segments on an in-memory disk.
import { readRecord } from '../../../src/disk/record.js';
import { segmentHeaderBytes } from '../../../src/disk/segment.js';
import type { MemoryDisk } from './memory-disk.js';
import { walDir } from './storage-helpers.js';

/** Returns the segment names, oldest first. */
export async function listSegments(disk: MemoryDisk): Promise<string[]> {
  return (await disk.list(walDir)).filter((name) => name.endsWith('.wal')).sort();
}

export async function lastSegment(disk: MemoryDisk): Promise<string> {
  return (await listSegments(disk)).at(-1) ?? '';
}

export type RecordLocation = {
  readonly path: string;
  readonly offset: number;
  readonly end: number;
};

export function findRecords(disk: MemoryDisk, name: string): RecordLocation[] {
  const path = `${walDir}/${name}`;
  const bytes = disk.bytes(path);
  const locations: RecordLocation[] = [];
  let offset = segmentHeaderBytes;
  for (;;) {
    const record = readRecord(bytes, offset);
    if (record === undefined) return locations;
    locations.push({ path, offset, end: offset + record.length });
    offset += record.length;
  }
}

/**
 * Returns the size of the largest entry text that still fits in the segment. The last record must
 * have no text, because its size is taken as the overhead per record.
 */
export function maxTextBytes(disk: MemoryDisk, name: string): number {
  const { path = '', offset = 0, end = 0 } = findRecords(disk, name).at(-1) ?? {};
  return disk.bytes(path).length - end - (end - offset);
}
