// The statistics and hashes that the snapshot commands report for a database, computed as in etcd.
import { CodedError, extendCrc32c } from '@corral/kit';
import type { DatabaseReader } from './read.js';
import { decodeRevision } from './records.js';

export type DatabaseSummary = {
  /** A hash of all buckets, keys and values. */
  readonly hash: number;
  /** The latest revision that changed a key. */
  readonly revision: number;
  /** The number of entries in all buckets, which is what etcd 3.5 reports. */
  readonly totalKeys: number;
  /** The number of keys that exist at the latest revision, which is what etcd 3.6 reports. */
  readonly liveKeys: number;
  readonly totalSize: number;
  /** The storage version, which identifies the schema. Empty before etcd 3.6. */
  readonly version: string;
};

export function summarizeDatabase(database: DatabaseReader): DatabaseSummary {
  const liveKeys = new Set<string>();
  let hash = 0;
  let revision = 0;
  let totalKeys = 0;
  let version = '';
  for (const bucket of database.buckets()) {
    hash = extendCrc32c(hash, Buffer.from(bucket));
    for (const pair of database.pairs(bucket)) {
      const { key, value } = pair;
      hash = extendCrc32c(extendCrc32c(hash, key), value);
      totalKeys++;
      if (bucket === 'meta' && key.toString() === 'storageVersion') version = value.toString();
      if (bucket !== 'key') continue;
      const { deleted, kv } = decodeRevision(pair);
      revision = kv.modRevision;
      if (deleted) liveKeys.delete(kv.key);
      else liveKeys.add(kv.key);
    }
  }
  return { hash, revision, totalKeys, liveKeys: liveKeys.size, totalSize: database.size, version };
}

export type HistoryHash = {
  readonly hash: number;
  /** The hash covers the changes up to this revision. */
  readonly revision: number;
  /** The revision of the last compaction, or -1 if there has been none. */
  readonly compactRevision: number;
};

/** The requested revision is compacted or in the future. */
export class RevisionError extends CodedError<'E_REVISION'> {}

/** Computes etcd's HashKV at `requestedRevision`, where 0 means the latest. See etcd's storage/mvcc/hash.go. */
export function hashHistory(database: DatabaseReader, requestedRevision = 0): HistoryHash {
  const compactRevision = database.progress().compactRevision || -1;
  const { latestRevision, liveChanges } = scanRevisions(database, requestedRevision || Infinity);
  if (requestedRevision > latestRevision)
    throw new RevisionError('E_REVISION', 'mvcc: required revision is a future revision');
  if (requestedRevision > 0 && requestedRevision < compactRevision) {
    throw new RevisionError('E_REVISION', 'mvcc: required revision has been compacted');
  }
  const revision = requestedRevision || latestRevision;
  let hash = extendCrc32c(0, Buffer.from('key'));
  for (const pair of database.pairs('key')) {
    const { deleted, sub, kv } = decodeRevision(pair);
    const { modRevision, key } = kv;
    if (modRevision > revision) break;
    const isCompacted = modRevision <= compactRevision && liveChanges.size > 0;
    if (isCompacted && liveChanges.get(key) !== formatChangeId(modRevision, sub)) continue;
    // Skip a tombstone at exactly the compaction revision, because etcd versions differ on whether
    // compaction keeps it.
    if (deleted && modRevision === compactRevision) continue;
    hash = extendCrc32c(extendCrc32c(hash, pair.key), pair.value);
  }
  return { hash, revision, compactRevision };
}

/**
 * Returns the latest revision. Also maps each key that exists at `revision` to the ID of the change
 * that last wrote it.
 */
function scanRevisions(
  database: DatabaseReader,
  revision: number,
): { readonly latestRevision: number; readonly liveChanges: ReadonlyMap<string, string> } {
  const liveChanges = new Map<string, string>();
  // An empty store is at revision 1.
  let latestRevision = 1;
  for (const { deleted, sub, kv } of database.revisions()) {
    latestRevision = kv.modRevision;
    if (latestRevision > revision) continue;
    if (deleted) liveChanges.delete(kv.key);
    else liveChanges.set(kv.key, formatChangeId(latestRevision, sub));
  }
  return { latestRevision, liveChanges };
}

function formatChangeId(revision: number, sub: number): string {
  return `${revision}/${sub}`;
}
