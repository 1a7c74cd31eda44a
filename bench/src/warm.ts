// Warms up the shared clusters by loading keys and running writes. A JavaScript server needs about
// ten seconds for the JIT to optimize it, whereas a Go server needs none.
import { exchange } from './http.js';
import type { Context, Pair } from './row.js';
import type { Trio } from './trio.js';
import { load } from './wrk.js';

const warmUpSeconds = 15;
const connections = 64;
const warmClusters = new WeakSet<Trio>();

/** Returns the shared v2 clusters, and warms them up on first use. */
export async function warmTrios(context: Context): Promise<Pair<Trio>> {
  const clusters = await context.shared('v2');
  const coldClusters = clusters.filter((cluster) => !warmClusters.has(cluster));
  if (coldClusters.length > 0)
    context.say(`warming up: loading keys, then ${warmUpSeconds} s of writes`);
  // Warm up both sides concurrently, which halves the time and is still enough load.
  await Promise.all(
    coldClusters.map(async (cluster) => {
      warmClusters.add(cluster);
      await loadKeys(cluster);
      const urls = cluster.members.map(({ client: clientUrl }) => clientUrl);
      const target = { urls, connections, seconds: warmUpSeconds };
      await load(context.folder, { name: 'warm', writes: 1 }, target);
    }),
  );
  return clusters;
}

/** Writes the keys that the read benchmarks fetch. */
async function loadKeys({ members }: Trio): Promise<void> {
  const clientUrl = members[0]?.client ?? '';
  const value = `value=${'v'.repeat(32)}`;
  const paths = [
    ...Array.from({ length: 1_000 }, (_, i) => `bench/k${i + 1}`),
    ...Array.from({ length: 100 }, (_, i) => `directory/k${i + 1}`),
  ];
  const pendingPaths = paths.values();
  const worker = async (): Promise<void> => {
    for (const path of pendingPaths) await exchange('PUT', `${clientUrl}/v2/keys/${path}`, value);
  };
  await Promise.all(Array.from({ length: 32 }, worker));
}
