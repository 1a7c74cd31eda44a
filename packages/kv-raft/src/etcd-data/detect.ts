// Detects whether a data directory belongs to a real etcd. This runs at every startup, so it only
// reads a few bytes. The rest is left to startup-import.ts, which is loaded only when needed.
import { closeSync, existsSync, openSync, readSync, readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { parseSegmentName } from '../disk/segment.js';
import type { MemberDirs } from '../disk/data-dir.js';

/** Every etcd WAL starts with a CRC record (type 4), whose length is in the first byte. */
const firstRecord = { lengthMax: 8, offset: 8, bytes: Buffer.from([0x08, 0x04, 0x10]) } as const;

export function isEtcdData({ dataDir, walDir }: MemberDirs): boolean {
  const logDir = walDir ?? join(dataDir, 'member', 'wal');
  if (!existsSync(join(dataDir, 'member'))) return false;
  try {
    const firstSegment = readdirSync(logDir)
      .sort()
      .find((name) => parseSegmentName(name) !== undefined);
    return firstSegment !== undefined && hasEtcdWalPrefix(join(logDir, firstSegment));
  } catch {
    // The error is reported later, when the directory is opened.
    return false;
  }
}

/**
 * Returns the directories that a real etcd's data is imported into. They are siblings of the
 * originals, which are left unchanged.
 */
export function importTargetDirs({ dataDir, walDir }: MemberDirs): MemberDirs {
  const siblingPath = (path: string): string => `${resolve(path)}.corral`;
  return {
    dataDir: siblingPath(dataDir),
    walDir: walDir === undefined ? undefined : siblingPath(walDir),
  };
}

function hasEtcdWalPrefix(path: string): boolean {
  const { lengthMax, offset, bytes } = firstRecord;
  const prefix = Buffer.alloc(offset + bytes.length);
  const fd = openSync(path, 'r');
  try {
    readSync(fd, prefix, 0, prefix.length, 0);
  } finally {
    closeSync(fd);
  }
  return prefix.readUInt8() <= lengthMax && prefix.subarray(offset).equals(bytes);
}
