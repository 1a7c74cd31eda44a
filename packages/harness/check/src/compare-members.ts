// Compares the members' data by reading all keys from each, rather than trusting the log positions
// that they report.
import { ClusterError } from '@corral/kit';
import type { StoreApi } from './store/store-api.js';
import { votersOf } from './cluster-view.js';
import type { ClusterView } from './cluster-view.js';

/**
 * Returns one of:
 * - undefined if all voting members hold the same data.
 * - 'different' if a member is lagging or unreachable, or there is no leader.
 * - an E_DIVERGED error if they differ at the same index. This may be transient while a change is
 *   being applied.
 */
export async function compareMembers(
  { nodes, leader, otherMembers = [] }: ClusterView,
  api: Pick<StoreApi, 'content'>,
): Promise<ClusterError | 'different' | undefined> {
  // Skip learners, which do not serve a read of all keys.
  const voters = votersOf(nodes);
  const hasLeader = leader !== null || otherMembers.some(({ raft }) => raft?.role === 'leader');
  if (!hasLeader || voters.some(({ raft }) => raft === null)) return 'different';
  const contents = await Promise.all(
    voters.map(async ({ name, clientUrls: [url = ''] }) => {
      const content = await api.content(url);
      return content && { name, ...content };
    }),
  );
  const received = contents.filter((content) => content !== undefined);
  if (received.length < contents.length) return 'different';
  if (new Set(received.map(({ hash }) => hash)).size === 1) return undefined;
  const [index = 0, ...otherIndexes] = new Set(received.map((content) => content.index));
  if (otherIndexes.length > 0) return 'different';
  const hashes = received.map(({ name, hash }) => `${name} ${hash.slice(0, 8)}`).join(', ');
  return new ClusterError(
    'E_DIVERGED',
    `members have different data at the same index ${index}: ${hashes}`,
  );
}
