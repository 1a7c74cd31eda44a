// Profiles the leader's main thread under load, to show what limits its throughput.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { repeatGrpcCall, runGrpcLoad } from '../clients/h2load.js';
import type { GrpcCall } from '../clients/h2load.js';
import { measureList } from '../clients/lists.js';
import { fillV3, largeStoreFlags } from '../clients/objects.js';
import type { BenchContext, Metric, Benchmark } from '../harness/benchmark.js';
import { BenchCluster } from '../harness/bench-cluster.js';
import type { Api, Member } from '../harness/bench-cluster.js';
import { runWrk } from '../clients/wrk.js';
import { concurrency, putCall, rangeCall, txnCall } from './v3.js';

/** The format that `node --cpu-prof` writes. Times are in µs. */
export type CpuProfile = {
  readonly nodes: readonly {
    readonly id: number;
    readonly callFrame: {
      readonly functionName: string;
      readonly url: string;
      readonly lineNumber: number;
    };
  }[];
  readonly samples: readonly number[];
  readonly timeDeltas: readonly number[];
};

const loadSeconds = 15;
/**
 * The part of the profile to analyze, measured back from its end. Earlier, the JIT is still warming
 * up. Later, the process is shutting down.
 */
const analysisWindow = { fromEndMs: 7_000, toEndMs: 1_000 };

export const profileBenchmarks: readonly Benchmark[] = [
  {
    id: 'profile',
    description: "leader's main thread: PUT, 64 connections",
    run: (context) => runProfile(context, 'v2', ({ members }) => runPutLoad(context, members, 64)),
  },
  {
    id: 'put-1-profile',
    description: "leader's main thread: PUT to the leader, 1 connection",
    run: (context) =>
      runProfile(context, 'v2', async (cluster) =>
        runPutLoad(context, [await cluster.waitForLeader()], 1),
      ),
  },
  defineV3Profile('v3-profile', 'Put', putCall),
  defineV3Profile('v3-txn-profile', 'Txn', txnCall),
  defineV3Profile('v3-range-profile', 'linearizable Range', rangeCall),
  {
    id: 'v3-list-profile',
    api: 'v3',
    description: "v3: leader's main thread: lists of 50,000 objects of 2 KiB",
    isLong: true,
    run: (context) => runProfile(context, 'v3', (cluster) => listRepeatedly(context, cluster)),
  },
];

function defineV3Profile(id: string, callName: string, call: GrpcCall): Benchmark {
  const runLoad = async ({ dir }: BenchContext, { members }: BenchCluster): Promise<void> => {
    const urls = members.map(({ clientUrl }) => clientUrl);
    // Create the key first, because the measured call may read it.
    await repeatGrpcCall(dir, putCall, { url: urls[0] ?? '', times: 1 });
    await runGrpcLoad(dir, call, { urls, concurrency, seconds: loadSeconds });
  };
  return {
    id,
    api: 'v3',
    description: `v3: leader's main thread: ${callName}, ${concurrency} callers`,
    run: (context) => runProfile(context, 'v3', (cluster) => runLoad(context, cluster)),
  };
}

function runPutLoad({ dir }: BenchContext, targetMembers: readonly Member[], connections: number) {
  const urls = targetMembers.map(({ clientUrl }) => clientUrl);
  return runWrk(dir, { name: 'put', writeRatio: 1 }, { urls, connections, seconds: loadSeconds });
}

async function runProfile(
  { sides: [side], dir, log }: BenchContext,
  api: Api,
  runLoad: (cluster: BenchCluster) => Promise<unknown>,
): Promise<readonly Metric[]> {
  log(`${loadSeconds} s of requests`);
  const [node = '', ...program] = side.program;
  const flags = ['--cpu-prof', '--cpu-prof-interval', '500', '--cpu-prof-dir', dir];
  const profiled = { ...side, program: [node, ...flags, ...program] };
  // A member without the v3 API rejects these flags.
  const storeFlags = api === 'v3' ? largeStoreFlags : [];
  const cluster = await BenchCluster.start({ side: profiled, dir, api, flags: storeFlags });
  const { child } = await cluster.waitForLeader();
  await runLoad(cluster);
  await cluster.stop('SIGINT');
  const name = readdirSync(dir).find((file) => file.includes(`.${child?.pid}.`)) ?? '';
  return computeTimeShares(JSON.parse(readFileSync(join(dir, name), 'utf8')) as CpuProfile);
}

async function listRepeatedly({ dir, scale }: BenchContext, cluster: BenchCluster): Promise<void> {
  const objects = { prefix: 'large', count: Math.ceil(50_000 * scale), valueBytes: 2_048 };
  await fillV3(cluster, objects);
  const { clientUrl } = await cluster.waitForLeader();
  const bytesMin = objects.count * objects.valueBytes;
  const deadline = performance.now() + loadSeconds * 1000;
  while (performance.now() < deadline) {
    await measureList(dir, clientUrl, {
      api: 'gRPC',
      prefix: objects.prefix,
      clients: 1,
      bytesMin,
    });
  }
}

/** The idle share is a percentage of the total time. All others are percentages of the busy time. */
export function computeTimeShares(
  { nodes, samples, timeDeltas }: CpuProfile,
  window = analysisWindow,
): Metric[] {
  const frames = new Map(nodes.map(({ id, callFrame }) => [id, callFrame]));
  const endUs = timeDeltas.reduce((sum, delta) => sum + delta, 0);
  const usByCategory = new Map<string, number>();
  const usByFunction = new Map<string, number>();
  const add = (map: Map<string, number>, key: string, us: number): void => {
    map.set(key, (map.get(key) ?? 0) + us);
  };
  let us = 0;
  for (const [i, sample] of samples.entries()) {
    const delta = timeDeltas[i] ?? 0;
    us += delta;
    const toEndMs = (endUs - us) / 1000;
    const frame = frames.get(sample);
    if (toEndMs > window.fromEndMs || toEndMs < window.toEndMs || frame === undefined) continue;
    const category = categorize(frame);
    add(usByCategory, category, delta);
    if (category === "Corral's code")
      add(usByFunction, `${frame.functionName}:${frame.lineNumber}`, delta);
  }
  const totalUs = [...usByCategory.values()].reduce((sum, time) => sum + time, 0);
  const idleUs = usByCategory.get('idle') ?? 0;
  const toShareMetric = (
    name: string,
    time = usByCategory.get(name) ?? 0,
    baseUs = totalUs - idleUs,
  ): Metric => {
    return { what: name, unit: '%', values: [[(100 * time) / baseUs], []] };
  };
  return [
    toShareMetric('idle', idleUs, totalUs),
    toShareMetric('of busy time: system calls'),
    toShareMetric('garbage collector'),
    toShareMetric("Node's code"),
    toShareMetric("Corral's code"),
    toShareMetric("Corral's most expensive function", Math.max(0, ...usByFunction.values())),
  ];
}

function categorize({ functionName, url }: CpuProfile['nodes'][number]['callFrame']): string {
  if (functionName === '(idle)') return 'idle';
  if (functionName === '(garbage collector)') return 'garbage collector';
  if (url.startsWith('node:')) return "Node's code";
  // A function without a source file is a native call. Nearly all of these calls write to sockets.
  return url === '' ? 'of busy time: system calls' : "Corral's code";
}
