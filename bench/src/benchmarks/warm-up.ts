// Warms up the shared clusters by loading keys and running writes. A JavaScript server needs about
// ten seconds for the JIT to optimize it, whereas a Go server needs none.
import { sendRequest } from '../harness/http.js';
import type { BenchContext, PerSide } from '../harness/benchmark.js';
import type { BenchCluster } from '../harness/bench-cluster.js';
import { runWrk } from '../clients/wrk.js';

const warmUpSeconds = 15;
const connections = 64;
const warmClusters = new WeakSet<BenchCluster>();

export async function getWarmClusters(context: BenchContext): Promise<PerSide<BenchCluster>> {
  const clusters = await context.getSharedClusters('v2');
  const coldClusters = clusters.filter((cluster) => !warmClusters.has(cluster));
  if (coldClusters.length > 0)
    context.log(`warming up: loading keys, then ${warmUpSeconds} s of writes`);
  // Warm up both clusters concurrently. That halves the time, and each still gets enough load.
  await Promise.all(
    coldClusters.map(async (cluster) => {
      warmClusters.add(cluster);
      await loadKeys(cluster);
      const urls = cluster.members.map(({ clientUrl }) => clientUrl);
      const target = { urls, connections, seconds: warmUpSeconds };
      await runWrk(context.dir, { name: 'warm', writeRatio: 1 }, target);
    }),
  );
  return clusters;
}

async function loadKeys({ members }: BenchCluster): Promise<void> {
  const clientUrl = members[0]?.clientUrl ?? '';
  const value = `value=${'v'.repeat(32)}`;
  const paths = [
    ...Array.from({ length: 1_000 }, (_, i) => `bench/k${i + 1}`),
    ...Array.from({ length: 100 }, (_, i) => `directory/k${i + 1}`),
  ];
  const pendingPaths = paths.values();
  const worker = async (): Promise<void> => {
    for (const path of pendingPaths)
      await sendRequest('PUT', `${clientUrl}/v2/keys/${path}`, value);
  };
  await Promise.all(Array.from({ length: 32 }, worker));
}
