// Benchmarks how clusters of 3, 5 and 7 members scale with writes, watchers, and workers behind
// proxies.
import { join } from 'node:path';
import { waitUntilWritable } from '../harness/http.js';
import { toMetric, runRounds } from '../harness/benchmark.js';
import type { BenchContext, Metric, Benchmark } from '../harness/benchmark.js';
import { BenchCluster, stopMember } from '../harness/bench-cluster.js';
import { runWrk } from '../clients/wrk.js';
import type { LoadResult } from '../clients/wrk.js';
import { startProxy } from './proxy.js';
import { measureFanOut, v2Watch } from './watch.js';

const connections = 64;
const watcherCount = 5_000;
const proxyCount = 10;
const warmUpSeconds = 5;

export const scaleBenchmarks: readonly Benchmark[] = [3, 5, 7].map((members) => ({
  id: `scale-${members}`,
  description: `${members} members: writes, ${watcherCount.toLocaleString('en')} waiting clients, ${proxyCount} workers behind proxies`,
  isLong: true,
  run: (context) => runScaleBenchmark(members, context),
}));

type RoundResult = {
  readonly puts: LoadResult;
  readonly gets: LoadResult;
  readonly fanOutMs: number;
  readonly proxiedPuts: LoadResult;
};

/** Runs one cluster at a time, because even idle members would compete for the host. */
async function runScaleBenchmark(
  members: number,
  context: BenchContext,
): Promise<readonly Metric[]> {
  const { dir, seconds, sides } = context;
  const results = await runRounds(context, async (side, round): Promise<RoundResult> => {
    const roundDir = join(dir, String(round));
    await using cluster = await BenchCluster.start({ side: sides[side], dir: roundDir, members });
    const runLoad = (
      writeRatio: number,
      urls: readonly string[],
      durationSeconds: number,
    ): Promise<LoadResult> =>
      runWrk(
        dir,
        { name: `scale-${writeRatio}`, writeRatio },
        { urls, connections, seconds: durationSeconds },
      );
    const urls = cluster.members.map(({ clientUrl }) => clientUrl);
    await runLoad(1, urls, warmUpSeconds);
    const puts = await runLoad(1, urls, seconds);
    const gets = await runLoad(0, urls, seconds);
    await measureFanOut(v2Watch, cluster, 'warm', watcherCount);
    const { durationMs: fanOutMs } = await measureFanOut(
      v2Watch,
      cluster,
      'measured',
      watcherCount,
    );
    const workers = Array.from({ length: proxyCount }, (_, i) =>
      startProxy(cluster, roundDir, `http://127.76.${i + 1}.${side + 1}:2379`, `proxy${i + 1}`),
    );
    try {
      await Promise.all(workers.map(({ clientUrl }) => waitUntilWritable(clientUrl)));
      const proxiedPuts = await runLoad(
        1,
        workers.map(({ clientUrl }) => clientUrl),
        seconds,
      );
      return { puts, gets, fanOutMs, proxiedPuts };
    } finally {
      await Promise.all(workers.map((worker) => stopMember(worker)));
    }
  });
  return [
    toMetric(results, 'PUT, 64 connections', '/s', ({ puts }) => puts.perSecond),
    toMetric(results, 'GET, 64 connections', '/s', ({ gets }) => gets.perSecond),
    toMetric(
      results,
      'one write to 5,000 watchers, last response',
      'ms',
      ({ fanOutMs }) => fanOutMs,
    ),
    toMetric(results, 'PUT through 10 proxies', '/s', ({ proxiedPuts }) => proxiedPuts.perSecond),
  ];
}
