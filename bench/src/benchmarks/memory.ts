// Benchmarks a member's memory usage, and the restart time of a large store.
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Store } from '@corral/v2-store';
import { stopMember, BenchCluster } from '../harness/bench-cluster.js';
import { putOverJson, retryUntil } from '../harness/http.js';
import { toMetric } from '../harness/benchmark.js';
import type { BenchContext, Metric, Benchmark } from '../harness/benchmark.js';
import { fillV3, largeStoreFlags } from '../clients/objects.js';
import { writeAtLeast } from './write-at-least.js';

const restartTimeoutMs = 300_000;
const valueBytes = 32;

export const memoryBenchmarks: readonly Benchmark[] = [
  { id: 'memory', description: 'memory after 100,000 writes', run: runMemoryBenchmark },
  {
    id: 'heap',
    description: 'heap of the v2 key tree, per key, with a million keys',
    run: ({ scale }) => {
      const bytes = measureHeapPerKey(1_000_000 * scale);
      const goal = { most: 350 };
      return Promise.resolve([
        { what: 'without its value', unit: 'B', values: [[bytes], []], goal },
      ]);
    },
  },
  {
    id: 'restart',
    description: 'restart with a million keys and up to 100,000 log entries, until the first write',
    isLong: true,
    run: runRestartBenchmark,
  },
];

async function runMemoryBenchmark(context: BenchContext): Promise<readonly Metric[]> {
  const measure = async (side: 0 | 1): Promise<number> => {
    const options = { side: context.sides[side], dir: context.dir };
    await using cluster = await BenchCluster.start(options);
    const workload = { name: 'write', writeRatio: 1 };
    await writeAtLeast(context, cluster, { countMin: 100_000 * context.scale, workload });
    return cluster.rssBytes() / 2 ** 20;
  };
  const results = [[await measure(0)], [await measure(1)]] as const;
  return [toMetric(results, 'per member', 'MiB', (mib) => mib, { ratioMost: 2 })];
}

function measureHeapPerKey(keys: number): number {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  const store = new Store({ namespaces: ['/0', '/1'] });
  const heapUsed = (): number => {
    collectGarbage();
    return process.memoryUsage().heapUsed;
  };
  const heapBefore = heapUsed();
  const setOptions = { dir: false, expiration: undefined, refresh: false };
  for (let i = 0; i < keys; i += 1) {
    // Allocate a separate string for each value, as decoding the log would.
    const value = Buffer.alloc(valueBytes, `${i}`).toString('latin1');
    store.apply({ kind: 'set', path: `/1/bench/k${i}`, value, ...setOptions });
  }
  const bytes = (heapUsed() - heapBefore) / keys - valueBytes;
  if (store.index < keys) throw new Error('the store has lost keys');
  return bytes;
}

async function runRestartBenchmark(context: BenchContext): Promise<readonly Metric[]> {
  const measure = async (side: 0 | 1): Promise<number> => {
    const flags = ['--snapshot-count', '100000'];
    const options = { side: context.sides[side], dir: context.dir, flags };
    await using cluster = await BenchCluster.start(options);
    const workload = { name: 'write', writeRatio: 1, isGrowing: true };
    await writeAtLeast(context, cluster, { countMin: 1_000_000 * context.scale, workload });
    return await measureRestart(cluster);
  };
  const results = [[await measure(0)], [await measure(1)]] as const;
  return [
    toMetric(results, 'time', 'ms', (ms) => ms, { most: 5_000 }),
    ...(await runV3RestartBenchmark(context)),
  ];
}

async function runV3RestartBenchmark({
  dir,
  scale,
  sides,
  log,
}: BenchContext): Promise<readonly Metric[]> {
  const objects = { prefix: 'large', count: Math.ceil(1_000_000 * scale), valueBytes };
  const measure = async (sideIndex: 0 | 1) => {
    const v3Dir = join(dir, 'v3');
    const options = {
      side: sides[sideIndex],
      dir: v3Dir,
      api: 'v3',
      flags: largeStoreFlags,
    } as const;
    await using cluster = await BenchCluster.start(options);
    await fillV3(cluster, objects);
    const loadedMiB = cluster.rssBytes() / 2 ** 20;
    log(`${cluster.side.name}: ${objects.count} keys of the v3 API, ${Math.round(loadedMiB)} MiB`);
    const ms = await measureRestart(cluster);
    return { loadedMiB, ms, restartedMiB: cluster.rssBytes() / 2 ** 20 };
  };
  const results = [[await measure(0)], [await measure(1)]] as const;
  return [
    toMetric(results, 'v3: time', 'ms', ({ ms }) => ms, { most: 5_000 }),
    toMetric(results, 'memory before', 'MiB', ({ loadedMiB }) => loadedMiB, { ratioMost: 1 }),
    toMetric(results, 'memory after', 'MiB', ({ restartedMiB }) => restartedMiB, { ratioMost: 1 }),
  ];
}

/** Kills and restarts all members, and returns the milliseconds until a write succeeds. */
export async function measureRestart(cluster: BenchCluster): Promise<number> {
  await Promise.all(cluster.members.map((member) => stopMember(member)));
  const startMs = performance.now();
  for (const member of cluster.members) cluster.startMember(member);
  const clientUrl = cluster.members[0]?.clientUrl ?? '';
  await retryUntil('write after the restart', restartTimeoutMs, async (send) => {
    const { status } = await (cluster.api === 'v3'
      ? putOverJson(clientUrl, 'back', '1')
      : send('PUT', `${clientUrl}/v2/keys/back`, 'value=1'));
    return status < 300 ? true : undefined;
  });
  return performance.now() - startMs;
}
