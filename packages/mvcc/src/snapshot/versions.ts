// Lists all readable versions, for export to another storage format.
import { ContentWalk } from './content-walk.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { Pace } from '../keyspace/pace.js';
import type { Parts } from '../keyspace/pace.js';
import { sortedInParts } from '../keyspace/sorting.js';
import type { Version } from '../keyspace/version.js';

/** Returns the versions in write order, yielding every `versionsMax` versions. */
export function* versionsInOrder(keyspace: Keyspace, versionsMax: number): Parts<Version[]> {
  const walk = new ContentWalk(keyspace, keyspace.revision);
  const baseVersions: Version[] = [];
  const changes: Version[] = [];
  const budget = new Pace(versionsMax);
  const collect = (version?: Version): boolean => {
    // Changes arrive in log order, but interleaved with base versions, which must be sorted separately.
    if (version !== undefined) {
      (version.modRevision < walk.compactRevision ? baseVersions : changes).push(version);
    }
    return !budget.step();
  };
  while (walk.continue(collect)) yield;
  const sorted = yield* sortedInParts(baseVersions, compareByRevision, budget);
  return sorted.concat(changes);
}

function compareByRevision(a: Version, b: Version): number {
  return a.modRevision - b.modRevision || (a.key < b.key ? -1 : 1);
}
