// Decides which changes match a watcher, and builds the events for them.
import type { Keyspace } from '../keyspace/keyspace.js';
import type { KeyRange } from '../requests/key-range.js';
import { isInRange, keyRange } from '../requests/key-range.js';
import type { Event, WatchCreateRequest } from '../requests/requests.js';
import type { Version } from '../keyspace/version.js';

export type WatchOptions = Pick<
  WatchCreateRequest,
  'key' | 'rangeEnd' | 'startRevision' | 'filters' | 'prevKv'
>;

export type WatchFilter = {
  /** Identical for watchers with the same options. */
  readonly id: string;
  readonly range: KeyRange;
  readonly isSingleKey: boolean;
  readonly puts: boolean;
  readonly deletions: boolean;
  readonly prevKv: boolean;
};

export function createWatchFilter(options: WatchOptions): WatchFilter {
  // An empty key starts the watch at the smallest possible key.
  const key = options.key === '' ? '\0' : options.key;
  const { rangeEnd, filters, prevKv } = options;
  const [puts, deletions] = [!filters.includes(0), !filters.includes(1)];
  return {
    id: `${puts} ${deletions} ${prevKv} ${key.length} ${key}${rangeEnd}`,
    range: keyRange(key, rangeEnd),
    isSingleKey: rangeEnd === '',
    puts,
    deletions,
    prevKv,
  };
}

export function matchesFilter(filter: WatchFilter, version: Version): boolean {
  return (
    (version.version === 0 ? filter.deletions : filter.puts) && isInRange(filter.range, version.key)
  );
}

export function createEvent(keyspace: Keyspace, version: Version, prevKv: boolean): Event {
  return {
    type: version.version === 0 ? 1 : 0,
    kv: version,
    prevKv: prevKv ? findPrevKv(keyspace, version) : undefined,
  };
}

/**
 * Returns the key's version as of the previous revision, ignoring earlier changes in the same
 * transaction. Returns undefined if that revision is compacted or the key is new.
 */
function findPrevKv(keyspace: Keyspace, version: Version): Version | undefined {
  const revision = version.modRevision - 1;
  if (version.createRevision === version.modRevision || revision < keyspace.compactRevision) {
    return undefined;
  }
  return version.previous?.at(revision);
}
