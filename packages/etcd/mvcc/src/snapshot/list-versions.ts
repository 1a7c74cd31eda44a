// Lists all readable versions, for export to another storage format.
import { VersionWalker } from './version-walker.js';
import type { Keyspace } from '../keyspace/keyspace.js';
import { StepBudget } from '../keyspace/incremental.js';
import type { Incremental } from '../keyspace/incremental.js';
import { sortInParts } from '../keyspace/sorting.js';
import type { Version } from '../keyspace/version.js';

/** Returns the versions in write order, yielding every `versionsMax` versions. */
export function* listVersions(keyspace: Keyspace, versionsMax: number): Incremental<Version[]> {
  const walk = new VersionWalker(keyspace, keyspace.revision);
  const baseVersions: Version[] = [];
  const changes: Version[] = [];
  const budget = new StepBudget(versionsMax);
  const collect = (version?: Version): boolean => {
    // Versions from before the compacted revision arrive out of order, so collect them separately
    // and sort them. Later changes already arrive in write order.
    if (version !== undefined) {
      (version.modRevision < walk.compactRevision ? baseVersions : changes).push(version);
    }
    return !budget.step();
  };
  while (walk.resume(collect)) yield;
  const sorted = yield* sortInParts(baseVersions, compareByRevision, budget);
  return sorted.concat(changes);
}

function compareByRevision(a: Version, b: Version): number {
  return a.modRevision - b.modRevision || (a.key < b.key ? -1 : 1);
}
