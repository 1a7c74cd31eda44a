// Imports the content of another v3 store, such as an etcd database, into a keyspace.
import { Keyspace } from '../keyspace/keyspace.js';
import type { Bytes, KeyValue } from '../requests/requests.js';

export type ImportedContent = {
  /**
   * The source store's compacted revision, or 0 if it was never compacted. For earlier revisions,
   * only the latest version of each key is imported.
   */
  readonly compactRevision: number;
  /** In write order. A `version` of 0 marks a deletion. */
  readonly versions: Iterable<KeyValue>;
  readonly leases: readonly { readonly id: bigint; readonly grantedTtl: number }[];
};

export function importKeyspace({ compactRevision, versions, leases }: ImportedContent): Keyspace {
  /** The latest version of each key before the compacted revision. An interrupted compaction can leave several. */
  const baseVersions = new Map<Bytes, KeyValue>();
  const history: KeyValue[] = [];
  for (const kv of versions) {
    if (kv.modRevision >= compactRevision) history.push(kv);
    else if (kv.version === 0) baseVersions.delete(kv.key);
    else baseVersions.set(kv.key, kv);
  }
  // This store requires a change in every readable revision. The compacted revision has none if
  // etcd has dropped its deletions, so add a placeholder.
  if (compactRevision > 1 && history[0]?.modRevision !== compactRevision) {
    history.unshift(placeholderTombstone(compactRevision));
  }
  const keyspace = new Keyspace(compactRevision > 0 ? compactRevision : -1);
  for (const { id, grantedTtl } of leases) keyspace.leases.add(id, grantedTtl, 0);
  for (const kv of baseVersions.values()) keyspace.load(kv);
  for (const kv of history) keyspace.load(kv);
  keyspace.finishLoading();
  return keyspace;
}

/** A tombstone for the empty key, which no client can request. */
function placeholderTombstone(modRevision: number): KeyValue {
  return { key: '', createRevision: 0, modRevision, version: 0, value: '', lease: 0n };
}
