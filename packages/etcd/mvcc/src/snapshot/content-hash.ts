// Hashes everything that is readable up to a revision, to detect diverged members. The hashes of
// the versions are summed, so the order in which they are visited does not matter.
import { ByteWriter } from '@corral/v2-store/bytes';
import { VersionWalker } from './version-walker.js';
import { hash32 } from './hash32.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { writeHeader, writeVersion } from './snapshot-format.js';
import type { Version } from '../keyspace/version.js';

/**
 * Hashes all readable versions up to `revision`. Yields every `versionsMax` versions so that other
 * work can run, and holds back compaction meanwhile.
 */
export function* contentHash(
  keyspace: Keyspace,
  revision: number,
  versionsMax: number,
): Generator<undefined, number> {
  const record = new ByteWriter();
  const walk = new VersionWalker(keyspace, revision);
  writeHeader(record, walk);
  let sum = hash32(record.written());
  let remaining = versionsMax;
  const addVersion = (version?: Version): boolean => {
    remaining -= 1;
    if (version === undefined) return remaining > 0;
    record.clear();
    writeVersion(record, version);
    sum = (sum + hash32(record.written())) >>> 0;
    return remaining > 0;
  };
  const release = keyspace.holdCompaction();
  try {
    while (walk.resume(addVersion)) {
      yield;
      remaining = versionsMax;
    }
  } finally {
    release();
  }
  return sum;
}
