// Checks whether all members hold the same data. It compares their responses for all keys, not what
// they report about their logs.
import { ClusterError } from '@corral/kit';
import type { StoreApi } from './store/store-api.js';
import type { ClusterView } from './cluster-view.js';

/**
 * Returns undefined if all voting central nodes hold the same data, and `different` while one of
 * them lags. Returns an E_DIVERGED error if they differ at the same index, which may be transient
 * while changes are being applied.
 */
export async function compareMembers(
  { nodes, leader }: ClusterView,
  api: Pick<StoreApi, 'content'>,
): Promise<ClusterError | 'different' | undefined> {
  // Skip learners, which do not serve a read of all keys.
  const voters = nodes.filter(({ role, raft }) => role === 'central' && raft?.learner !== true);
  if (leader === null || voters.some(({ raft }) => raft === null)) return 'different';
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
