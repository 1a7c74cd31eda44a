// Whether all members hold the same: what they answer for all keys is compared, not what they say of
// their logs.
import { ClusterError } from '@corral/kit';
import type { StoreApi } from './store/store-api.js';
import type { ClusterView } from './view.js';

/**
 * Undefined when all central nodes that vote hold the same; `different` while somebody lags; an error
 * E_DIVERGED for stores that differ at the same index, which may be between two changes.
 */
export async function compareStores(
  { nodes, leader }: ClusterView,
  api: Pick<StoreApi, 'content'>,
): Promise<ClusterError | 'different' | undefined> {
  // A learner is not asked: it does not answer for its keys as a whole.
  const central = nodes.filter(({ role, raft }) => role === 'central' && raft?.learner !== true);
  if (leader === null || central.some(({ raft }) => raft === null)) return 'different';
  const stores = await Promise.all(
    central.map(async ({ name, clientUrls: [url = ''] }) => {
      const content = await api.content(url);
      return content && { name, ...content };
    }),
  );
  const known = stores.filter((store) => store !== undefined);
  if (known.length < stores.length) return 'different';
  if (new Set(known.map(({ hash }) => hash)).size === 1) return undefined;
  const [index = 0, ...others] = new Set(known.map((store) => store.index));
  if (others.length > 0) return 'different';
  const hashes = known.map(({ name, hash }) => `${name} ${hash.slice(0, 8)}`).join(', ');
  return new ClusterError(
    'E_DIVERGED',
    `members have different data at the same index ${index}: ${hashes}`,
  );
}
