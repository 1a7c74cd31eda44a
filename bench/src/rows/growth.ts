// Benchmarks a store that grows to 500,000 keys, with a snapshot every 10,000 entries. They measure
// the write rate, the latency during a snapshot, and the restart time afterwards.
import { exchange } from '../http.js';
import { median, sum } from '../numbers.js';
import { figure } from '../row.js';
import type { Context, Figure, Row } from '../row.js';
import { Trio } from '../trio.js';
import { write } from '../writes.js';
import { restarted } from './memory.js';

const keyCount = 500_000;
const flags = ['--snapshot-count', '10000'];
const probeIntervalMs = 2;
/** The number of snapshots to measure. */
const snapshotCount = 5;

type GrowthResult = {
  readonly perSecond: number;
  /** The write rate in the last fifth of the run, divided by the rate in the first fifth. */
  readonly flatness: number;
  readonly p99Ms: number;
  readonly rssMib: number;
  readonly restartMs: number;
};

export const growthRows: readonly Row[] = [
  {
    id: 'growth',
    what: 'PUT, 256 connections, while the store grows to 500,000 keys',
    long: true,
    play: runGrowthBenchmark,
  },
  {
    id: 'snapshot',
    what: 'snapshot of 500,000 keys on a single member',
    long: true,
    play: async (context) => {
      const results = [
        await measureSnapshotLatencies(context, 0),
        await measureSnapshotLatencies(context, 1),
      ] as const;
      return [figure(results, 'slowest response during it', 'ms', (ms) => ms, { most: 30 })];
    },
  },
];

async function runGrowthBenchmark(context: Context): Promise<readonly Figure[]> {
  const ours = await measureGrowth(context, 0);
  const theirs = await measureGrowth(context, 1);
  const results = [[ours], [theirs]] as const;
  return [
    figure(results, 'requests', '/s', ({ perSecond }) => perSecond, { ratioLeast: 3 }),
    figure(results, 'throughput of the last fifth over the first', '', ({ flatness }) => flatness),
    figure(results, 'p99', 'ms', ({ p99Ms }) => p99Ms),
    figure(results, 'memory of a member', 'MiB', ({ rssMib }) => rssMib, { ratioMost: 0.5 }),
    figure(results, 'restart, until the first write', 'ms', ({ restartMs }) => restartMs, {
      ratioMost: 1,
    }),
  ];
}

async function measureGrowth(context: Context, sideIndex: 0 | 1): Promise<GrowthResult> {
  const { folder: dir, scale, sides } = context;
  await using cluster = await Trio.start({ side: sides[sideIndex], folder: dir, flags });
  const workload = { name: 'grow', writes: 1, growing: true };
  const loadResults = await write(context, cluster, { wanted: keyCount * scale, workload });
  const rates = loadResults.map(({ perSecond }) => perSecond);
  const requests = sum(loadResults, (result) => result.requests);
  const fifth = Math.max(1, Math.floor(rates.length / 5));
  const rssMib = cluster.rssBytes() / 2 ** 20;
  return {
    perSecond: requests / sum(loadResults, (result) => result.requests / result.perSecond),
    flatness: median(rates.slice(-fifth)) / median(rates.slice(0, fifth)),
    p99Ms: Math.max(...loadResults.map(({ p99Ms }) => p99Ms)),
    rssMib,
    restartMs: await restarted(cluster),
  };
}

/**
 * Returns the slowest response time during each snapshot. It uses a single member, because other
 * members on the host would add to the latency.
 */
async function measureSnapshotLatencies(
  context: Context,
  sideIndex: 0 | 1,
): Promise<readonly number[]> {
  const { folder: dir, scale, sides } = context;
  await using cluster = await Trio.start({
    side: sides[sideIndex],
    folder: dir,
    flags,
    members: 1,
  });
  const workload = { name: 'grow', writes: 1, growing: true };
  await write(context, cluster, { wanted: keyCount * scale, workload });
  const slowestMs: number[] = [];
  while (slowestMs.length < snapshotCount)
    slowestMs.push(await measureSlowestProbe(context, cluster));
  return slowestMs;
}

/** Writes enough to trigger a snapshot, and returns the slowest of the small requests that were sent meanwhile. */
async function measureSlowestProbe(context: Context, cluster: Trio): Promise<number> {
  const clientUrl = cluster.members[0]?.client ?? '';
  let isDone = false;
  let longestMs = 0;
  const probe = async (): Promise<void> => {
    while (!isDone) {
      const startMs = performance.now();
      await exchange('GET', `${clientUrl}/version`);
      longestMs = Math.max(longestMs, performance.now() - startMs);
      await new Promise((resolve) => setTimeout(resolve, probeIntervalMs));
    }
  };
  const probing = probe();
  await write(context, cluster, {
    wanted: 10_000,
    workload: { name: 'more', writes: 1 },
    connections: 4,
  });
  isDone = true;
  await probing;
  return longestMs;
}
