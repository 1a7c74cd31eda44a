// Benchmarks a store that grows to 500,000 keys, with a snapshot every 10,000 entries. They measure
// the write rate, the latency during a snapshot, and the restart time afterwards.
import { sendRequest } from '../harness/http.js';
import { median, sum } from '../harness/statistics.js';
import { toMetric } from '../harness/benchmark.js';
import type { BenchContext, Metric, Benchmark } from '../harness/benchmark.js';
import { BenchCluster } from '../harness/bench-cluster.js';
import { writeAtLeast } from './write-at-least.js';
import { measureRestart } from './memory.js';

const keyCount = 500_000;
const flags = ['--snapshot-count', '10000'];
const probeIntervalMs = 2;
const measuredSnapshotCount = 5;

type GrowthResult = {
  readonly perSecond: number;
  /** The write rate in the last fifth of the run, divided by the rate in the first fifth. */
  readonly rateRetention: number;
  readonly p99Ms: number;
  readonly rssMib: number;
  readonly restartMs: number;
};

export const growthBenchmarks: readonly Benchmark[] = [
  {
    id: 'growth',
    description: 'PUT, 256 connections, while the store grows to 500,000 keys',
    isLong: true,
    run: runGrowthBenchmark,
  },
  {
    id: 'snapshot',
    description: 'snapshot of 500,000 keys on a single member',
    isLong: true,
    run: async (context) => {
      const results = [
        await measureSnapshotLatencies(context, 0),
        await measureSnapshotLatencies(context, 1),
      ] as const;
      return [toMetric(results, 'slowest response during it', 'ms', (ms) => ms, { most: 30 })];
    },
  },
];

async function runGrowthBenchmark(context: BenchContext): Promise<readonly Metric[]> {
  const corralResult = await measureGrowth(context, 0);
  const otherResult = await measureGrowth(context, 1);
  const results = [[corralResult], [otherResult]] as const;
  return [
    toMetric(results, 'requests', '/s', ({ perSecond }) => perSecond, { ratioLeast: 3 }),
    toMetric(
      results,
      'throughput of the last fifth over the first',
      '',
      ({ rateRetention }) => rateRetention,
    ),
    toMetric(results, 'p99', 'ms', ({ p99Ms }) => p99Ms),
    toMetric(results, 'memory of a member', 'MiB', ({ rssMib }) => rssMib, { ratioMost: 0.5 }),
    toMetric(results, 'restart, until the first write', 'ms', ({ restartMs }) => restartMs, {
      ratioMost: 1,
    }),
  ];
}

async function measureGrowth(context: BenchContext, sideIndex: 0 | 1): Promise<GrowthResult> {
  const { dir, scale, sides } = context;
  await using cluster = await BenchCluster.start({ side: sides[sideIndex], dir, flags });
  const workload = { name: 'grow', writeRatio: 1, isGrowing: true };
  const loadResults = await writeAtLeast(context, cluster, {
    countMin: keyCount * scale,
    workload,
  });
  const rates = loadResults.map(({ perSecond }) => perSecond);
  const requests = sum(loadResults, (result) => result.requests);
  const fifth = Math.max(1, Math.floor(rates.length / 5));
  const rssMib = cluster.rssBytes() / 2 ** 20;
  return {
    perSecond: requests / sum(loadResults, (result) => result.requests / result.perSecond),
    rateRetention: median(rates.slice(-fifth)) / median(rates.slice(0, fifth)),
    p99Ms: Math.max(...loadResults.map(({ p99Ms }) => p99Ms)),
    rssMib,
    restartMs: await measureRestart(cluster),
  };
}

/** Uses one member, because more would compete for the host's CPU and add latency. */
async function measureSnapshotLatencies(
  context: BenchContext,
  sideIndex: 0 | 1,
): Promise<readonly number[]> {
  const { dir, scale, sides } = context;
  await using cluster = await BenchCluster.start({
    side: sides[sideIndex],
    dir,
    flags,
    members: 1,
  });
  const workload = { name: 'grow', writeRatio: 1, isGrowing: true };
  await writeAtLeast(context, cluster, { countMin: keyCount * scale, workload });
  const slowestMs: number[] = [];
  while (slowestMs.length < measuredSnapshotCount)
    slowestMs.push(await measureSlowestProbe(context, cluster));
  return slowestMs;
}

/** Writes enough to trigger a snapshot, and returns the slowest of the small requests that were sent meanwhile. */
async function measureSlowestProbe(context: BenchContext, cluster: BenchCluster): Promise<number> {
  const clientUrl = cluster.members[0]?.clientUrl ?? '';
  let isDone = false;
  let longestMs = 0;
  const probe = async (): Promise<void> => {
    while (!isDone) {
      const startMs = performance.now();
      await sendRequest('GET', `${clientUrl}/version`);
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await new Promise((resolve) => setTimeout(resolve, probeIntervalMs));
    }
  };
  const probing = probe();
  await writeAtLeast(context, cluster, {
    countMin: 10_000,
    workload: { name: 'more', writeRatio: 1 },
    connections: 4,
  });
  isDone = true;
  await probing;
  return longestMs;
}
