// Exports the v3 store as an etcd database file.
import { DatabaseFile } from '@corral/v3-protocol';
import type { DatabaseContent, StoredRevision } from '@corral/v3-protocol';
import type { V3Machine } from './v3-machine.js';

/** The number of pages to process before yielding to the event loop. */
const pagesPerStep = 2_000;
const revisionsPerStep = 5_000;

type Content = Omit<DatabaseContent, 'progress'> & {
  readonly compactRevision: number;
};

/**
 * Builds an etcd database file from the store.
 * - `progress` is the last applied entry of the Raft log.
 * - `pause` yields to the event loop.
 * - `members` is needed for a data directory, but not for a snapshot.
 */
export async function buildDatabaseFile(
  machine: Pick<V3Machine, 'store' | 'auth' | 'scheduler'>,
  progress: { readonly appliedIndex: number; readonly appliedTerm: number },
  pause: () => Promise<void>,
  members?: DatabaseContent['members'],
): Promise<DatabaseFile> {
  const { compactRevision, ...content } = await machine.scheduler.run(collectContent(machine));
  const databaseContent = { ...content, members, progress: { compactRevision, ...progress } };
  const file = new DatabaseFile(databaseContent);
  while (!file.measure(pagesPerStep)) await pause();
  return file;
}

/**
 * Collects the revisions, leases and auth data as of one moment, even if writes and compactions
 * happen between the steps.
 */
function* collectContent({
  store,
  auth,
}: Pick<V3Machine, 'store' | 'auth'>): Generator<undefined, Content> {
  const authData = auth.data();
  const leases = store
    .leases()
    .map(({ id, grantedTtl }) => ({ id, ttl: grantedTtl, remainingTtl: 0 }));
  const compactRevision = Math.max(store.compactRevision, 0);
  const currentRevision = store.revision;
  const revisions: StoredRevision[] = [];
  let previous: StoredRevision | undefined;
  for (const kv of yield* store.versionsInParts()) {
    // `sub` numbers the changes within one revision.
    const sub = previous?.kv.modRevision === kv.modRevision ? previous.sub + 1 : 0;
    // An empty key is the marker of a revision bump (see `MvccStore.leaveOutRevisions`). etcd does
    // not store that marker as a deletion.
    const isBump = kv.key === '' && kv.modRevision === currentRevision;
    previous = { sub, deleted: kv.version === 0 && !isBump, kv };
    if (revisions.push(previous) % revisionsPerStep === 0) yield;
  }
  return { revisions: () => revisions, leases, compactRevision, auth: authData };
}
