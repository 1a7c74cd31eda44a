// What the commands for snapshots tell of a database, counted and hashed as etcd does it.
import { CodedError, extendCrc32c } from '@corral/kit';
import type { DatabaseReader } from './read.js';
import { revisionOf } from './records.js';

/** The figures that `snapshot status` prints. */
export type Summary = {
  /** Covers everything in it. */
  readonly hash: number;
  /** The newest one that changed a key. */
  readonly revision: number;
  /** In all buckets, as etcd 3.5 counts them. */
  readonly totalKeys: number;
  /** Those that can be read at the newest revision, as etcd 3.6 counts them. */
  readonly liveKeys: number;
  readonly totalSize: number;
  /** Of the etcd whose rules the buckets follow; '' before 3.6. */
  readonly version: string;
};

export function summaryOf(database: DatabaseReader): Summary {
  const live = new Set<string>();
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
      const { deleted, kv } = revisionOf(pair);
      revision = kv.modRevision;
      if (deleted) live.delete(kv.key);
      else live.add(kv.key);
    }
  }
  return { hash, revision, totalKeys, liveKeys: live.size, totalSize: database.size, version };
}

export type HistoryHash = {
  readonly hash: number;
  /** Covers the changes up to this one. */
  readonly revision: number;
  /** -1: there was no compaction. */
  readonly compactRevision: number;
};

/** The revision that was asked for is not there. */
export class RevisionError extends CodedError<'E_REVISION'> {}

/** The hash that an etcd tells of its keys at `requestedRevision`, 0 for the newest one. (etcd, storage/mvcc/hash.go) */
export function historyHashOf(database: DatabaseReader, asked = 0): HistoryHash {
  const compactRevision = database.progress().compactRevision || -1;
  const { newest, kept } = survey(database, asked || Infinity);
  if (asked > newest)
    throw new RevisionError('E_REVISION', 'mvcc: required revision is a future revision');
  if (asked > 0 && asked < compactRevision) {
    throw new RevisionError('E_REVISION', 'mvcc: required revision has been compacted');
  }
  const revision = asked || newest;
  let hash = extendCrc32c(0, Buffer.from('key'));
  for (const pair of database.pairs('key')) {
    const { deleted, sub, kv } = revisionOf(pair);
    const { modRevision, key } = kv;
    if (modRevision > revision) break;
    const isOld = modRevision <= compactRevision && kept.size > 0;
    if (isOld && kept.get(key) !== placeOf(modRevision, sub)) continue;
    // Whether a compaction leaves it depends on the version.
    if (deleted && modRevision === compactRevision) continue;
    hash = extendCrc32c(extendCrc32c(hash, pair.key), pair.value);
  }
  return { hash, revision, compactRevision };
}

/** The newest revision, and the place of the change that each key has at `revision`. */
function survey(
  database: DatabaseReader,
  revision: number,
): { readonly newest: number; readonly kept: ReadonlyMap<string, string> } {
  const kept = new Map<string, string>();
  // An empty store is at 1.
  let newest = 1;
  for (const { deleted, sub, kv } of database.revisions()) {
    newest = kv.modRevision;
    if (newest > revision) continue;
    if (deleted) kept.delete(kv.key);
    else kept.set(kv.key, placeOf(newest, sub));
  }
  return { newest, kept };
}

function placeOf(revision: number, sub: number): string {
  return `${revision}/${sub}`;
}
