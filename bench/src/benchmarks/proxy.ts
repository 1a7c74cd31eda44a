// Benchmarks requests through a proxy, which is how the containers on a worker node reach etcd.
import { join } from 'node:path';
import { waitUntilWritable } from '../harness/http.js';
import { toMetric, runRounds } from '../harness/benchmark.js';
import type { BenchContext, Metric, Benchmark } from '../harness/benchmark.js';
import { readCpuMs, stopMember, spawnServer } from '../harness/bench-cluster.js';
import type { Member, BenchCluster } from '../harness/bench-cluster.js';
import { getWarmClusters } from './warm-up.js';
import { runWrk } from '../clients/wrk.js';
import type { LoadResult } from '../clients/wrk.js';

const warmUpSeconds = 10;

export const proxyBenchmarks: readonly Benchmark[] = [
  {
    id: 'proxy-get',
    description: 'GET through a proxy, 64 connections',
    usesSharedClusters: true,
    run: (context) => runProxyBenchmark(context, 0),
  },
  {
    id: 'proxy-put',
    description: 'PUT through a proxy, 64 connections',
    usesSharedClusters: true,
    run: (context) => runProxyBenchmark(context, 1),
  },
];

async function runProxyBenchmark(
  context: BenchContext,
  writeRatio: number,
): Promise<readonly Metric[]> {
  const { dir, seconds } = context;
  const clusters = await getWarmClusters(context);
  const proxies = clusters.map((cluster, i) =>
    startProxy(cluster, dir, `http://127.76.0.${i + 1}:2379`),
  );
  try {
    for (const { clientUrl } of proxies) await waitUntilWritable(clientUrl);
    const runLoad = ({ clientUrl }: Member, durationSeconds: number): Promise<LoadResult> => {
      const target = { urls: [clientUrl], connections: 64, seconds: durationSeconds };
      return runWrk(dir, { name: `proxy-${writeRatio}`, writeRatio }, target);
    };
    for (const proxy of proxies) await runLoad(proxy, warmUpSeconds);
    const results = await runRounds(context, async (side) => {
      const proxy = proxies[side];
      if (proxy === undefined) throw new Error('no proxy');
      const cpuMsBefore = readCpuMs(proxy.child?.pid);
      const result = await runLoad(proxy, seconds);
      const cpuMs = readCpuMs(proxy.child?.pid) - cpuMsBefore;
      return { ...result, cpuMicros: (cpuMs * 1000) / result.requests };
    });
    return [
      toMetric(results, 'requests', '/s', ({ perSecond }) => perSecond, { ratioLeast: 1.5 }),
      toMetric(results, 'p99', 'ms', ({ p99Ms }) => p99Ms),
      toMetric(results, 'CPU of the proxy', 'µs/request', ({ cpuMicros }) => cpuMicros),
    ];
  } finally {
    for (const proxy of proxies) await stopMember(proxy);
  }
}

export function startProxy(
  cluster: BenchCluster,
  dir: string,
  clientUrl: string,
  name = 'proxy',
): Member {
  const child = spawnServer(cluster.side, [
    '--proxy',
    'on',
    '--listen-client-urls',
    clientUrl,
    '--name',
    name,
    '--data-dir',
    join(dir, `${name}-${cluster.side.name}`),
    '--initial-cluster',
    cluster.initialCluster,
  ]);
  return { name, clientUrl, peerUrl: '', child };
}
