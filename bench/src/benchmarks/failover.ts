// Measures how long a follower's client waits when the leader is killed. Each follower has one
// writer that sends one request at a time, and the members use their default timeouts. Corral runs
// with `--failover quick`, except in `failover-etcd`. At the end, every acknowledged write must
// still exist.
import { sendRequest, putOverJson, rangeOverJson } from '../harness/http.js';
import type { HttpResponse } from '../harness/http.js';
import { quantile } from '../harness/statistics.js';
import type { BenchContext, Metric, Goal, Benchmark } from '../harness/benchmark.js';
import { BenchCluster, stopMember } from '../harness/bench-cluster.js';
import type { Api } from '../harness/bench-cluster.js';
import { runWrk } from '../clients/wrk.js';
import { writeAtLeast } from './write-at-least.js';

const failoverCount = 20;
const writeBeforeKillMs = 300;
/** The number of 1 KiB keys that are written first if `isBusy` is set. */
const dataKeyCount = 200_000;
/** The client retries after this long, because the killed leader may have lost its request. */
const requestTimeoutMs = 500;

type FailoverTimes = {
  /** The time from the kill to the next successful write, for the slowest follower's client. */
  readonly waitMs: number;
  /** The time from the kill until the leader's process has exited. */
  readonly exitMs: number;
};

type FailoverOptions = {
  readonly members: number;
  /** If true, the cluster holds 200 MiB of data, and other clients write as fast as they can. */
  readonly isBusy: boolean;
  readonly p50Goal: Goal;
  readonly p99Goal?: Goal;
  /** Defaults to v2. */
  readonly api?: Api;
  /** The value of Corral's `--failover` flag. Defaults to quick. */
  readonly failover?: 'etcd' | 'quick';
};

export const failoverBenchmarks: readonly Benchmark[] = [
  {
    id: 'failover-3',
    description: 'kill -9 of the leader of 3 until the next write, --failover quick',
    isLong: true,
    run: (context) =>
      runFailoverBenchmark(context, { members: 3, isBusy: false, p50Goal: { most: 30 } }),
  },
  {
    id: 'failover-etcd',
    description: 'kill -9 of the leader of 3 until the next write, default failover',
    isLong: true,
    run: (context) => {
      const p50Goal = { ratioMost: 1.5 };
      return runFailoverBenchmark(context, {
        members: 3,
        isBusy: false,
        p50Goal,
        p99Goal: {},
        failover: 'etcd',
      });
    },
  },
  {
    id: 'v3-failover',
    description: 'v3: kill -9 of the leader of 3 until the next write, --failover quick',
    api: 'v3',
    isLong: true,
    run: (context) => {
      return runFailoverBenchmark(context, {
        members: 3,
        isBusy: false,
        p50Goal: { ratioMost: 0.05 },
        api: 'v3',
      });
    },
  },
  {
    id: 'failover-5',
    description: 'kill -9 of the leader of 5 until the next write, --failover quick',
    isLong: true,
    run: (context) =>
      runFailoverBenchmark(context, { members: 5, isBusy: false, p50Goal: { most: 30 } }),
  },
  {
    id: 'failover-busy',
    description: 'kill -9 of a busy leader of 3 with 200 MiB of data, --failover quick',
    isLong: true,
    run: (context) =>
      runFailoverBenchmark(context, { members: 3, isBusy: true, p50Goal: { most: 60 } }),
  },
];

async function runFailoverBenchmark(
  context: BenchContext,
  options: FailoverOptions,
): Promise<readonly Metric[]> {
  const { p99Goal = { most: 150 } } = options;
  const sides = [
    await measureFailovers(context, 0, options),
    await measureFailovers(context, 1, options),
  ] as const;
  const quantiles = (fraction: number, select = ({ waitMs }: FailoverTimes): number => waitMs) => {
    const [corralValues, otherValues] = sides.map((failovers) => [
      quantile(failovers.map(select), fraction),
    ]);
    return [corralValues ?? [], otherValues ?? []] as const;
  };
  return [
    { what: `p50 of ${failoverCount}`, unit: 'ms', values: quantiles(0.5), goal: options.p50Goal },
    {
      what: 'p99',
      unit: 'ms',
      values: quantiles(0.99),
      goal: options.isBusy ? undefined : p99Goal,
    },
    // The killed leader's connections stay open until its process has exited. Before that, the
    // followers cannot detect the failure.
    {
      what: 'p50 until the process has exited',
      unit: 'ms',
      values: quantiles(0.5, ({ exitMs }) => exitMs),
    },
  ];
}

async function measureFailovers(
  context: BenchContext,
  side: 0 | 1,
  { members, isBusy, api = 'v2', failover = 'quick' }: FailoverOptions,
): Promise<readonly FailoverTimes[]> {
  const clusterOptions = { side: context.sides[side], dir: context.dir, members, api, failover };
  await using cluster = await BenchCluster.start(clusterOptions);
  if (isBusy) {
    const workload = { name: 'data', writeRatio: 1, isGrowing: true, valueBytes: 1024 };
    await writeAtLeast(context, cluster, {
      countMin: dataKeyCount * context.scale,
      workload,
      connections: 64,
    });
  }
  const acknowledged: string[] = [];
  const failovers: FailoverTimes[] = [];
  while (failovers.length < Math.ceil(failoverCount * context.scale)) {
    const backgroundLoad = isBusy ? runBackgroundWrites(context, cluster) : undefined;
    failovers.push(await measureFailover(cluster, api, acknowledged));
    await backgroundLoad;
    context.log(`${cluster.side.name}: ${Math.round(failovers.at(-1)?.waitMs ?? 0)} ms`);
  }
  const clientUrl = cluster.members[0]?.clientUrl ?? '';
  for (const key of acknowledged) {
    if (!(await hasKey(clientUrl, key, api)))
      throw new Error(`${cluster.side.name} lost ${key}, which it had acknowledged`);
  }
  return failovers;
}

async function runBackgroundWrites({ dir }: BenchContext, cluster: BenchCluster): Promise<void> {
  const urls = cluster.members.map(({ clientUrl }) => clientUrl);
  await runWrk(dir, { name: 'beside', writeRatio: 1 }, { urls, connections: 48, seconds: 2 });
}

function put(clientUrl: string, key: string, api: Api): Promise<HttpResponse> {
  if (api === 'v3') return putOverJson(clientUrl, key, key, requestTimeoutMs);
  const options = { timeoutMs: requestTimeoutMs };
  return sendRequest('PUT', `${clientUrl}/v2/keys/${key}`, `value=${key}`, options);
}

async function hasKey(clientUrl: string, key: string, api: Api): Promise<boolean> {
  if (api === 'v3') return (await rangeOverJson(clientUrl, key)).text.includes('"kvs"');
  return (await sendRequest('GET', `${clientUrl}/v2/keys/${key}?quorum=true`)).status === 200;
}

async function measureFailover(
  cluster: BenchCluster,
  api: Api,
  acknowledged: string[],
): Promise<FailoverTimes> {
  const leader = await cluster.waitForLeader();
  const followers = cluster.members.filter((member) => member !== leader);
  let killedAt = Infinity;
  const writer = async (clientUrl: string, name: string): Promise<number> => {
    for (;;) {
      const key = `${name}-${acknowledged.length}`;
      const sentAt = performance.now();
      const { status } = await put(clientUrl, key, api).catch(() => ({ status: 0 }));
      if (status >= 300 || status === 0) continue;
      acknowledged.push(key);
      // Only a write that was sent after the kill counts. The old leader may have committed an
      // earlier one.
      if (sentAt >= killedAt) return performance.now() - killedAt;
    }
  };
  const writers = followers.map(({ clientUrl, name }) => writer(clientUrl, name));
  await new Promise((resolve) => setTimeout(resolve, writeBeforeKillMs));
  const exited = stopMember(leader).then(() => performance.now() - killedAt);
  killedAt = performance.now();
  const waitMs = Math.max(...(await Promise.all(writers)));
  const exitMs = await exited;
  cluster.startMember(leader);
  await cluster.waitUntilReady();
  return { waitMs, exitMs };
}
