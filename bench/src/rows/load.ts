// v2 throughput benchmarks, which send requests as fast as the members can respond.
import { measureRates, writesOnOneCore } from '../rates.js';
import type { Context, Figure, Goal, Row } from '../row.js';
import type { Trio } from '../trio.js';
import { warmTrios } from '../warm.js';
import { load } from '../wrk.js';
import type { LoadResult, Workload } from '../wrk.js';

type LoadSpec = {
  readonly id: string;
  readonly what: string;
  readonly workload: Omit<Workload, 'name'>;
  readonly connections: number;
  /** Whether the requests are spread evenly over all members, or sent only to the leader. */
  readonly asks: 'all' | 'leader';
  readonly rate: Goal;
  readonly p99?: Goal;
  readonly onOneCore?: Goal;
};

const warmUpSeconds = 5;
const warmUpConnections = 64;
const directoryPath = '/v2/keys/directory?recursive=true';

export const loadRows: readonly Row[] = (
  [
    {
      id: 'put-1',
      what: 'PUT to the leader, 1 connection',
      workload: { writes: 1 },
      connections: 1,
      asks: 'leader',
      rate: { ratioLeast: 1.3 },
    },
    {
      id: 'put-64',
      what: 'PUT, 64 connections',
      workload: { writes: 1 },
      connections: 64,
      asks: 'all',
      rate: { ratioLeast: 2 },
      onOneCore: writesOnOneCore,
      p99: { ratioMost: 1 },
    },
    {
      id: 'put-256',
      what: 'PUT, 256 connections',
      workload: { writes: 1 },
      connections: 256,
      asks: 'all',
      rate: {},
      onOneCore: writesOnOneCore,
    },
    {
      id: 'put-64-leader',
      what: 'PUT to the leader, 64 connections',
      workload: { writes: 1 },
      connections: 64,
      asks: 'leader',
      rate: {},
      onOneCore: writesOnOneCore,
    },
    {
      id: 'put-256-leader',
      what: 'PUT to the leader, 256 connections',
      workload: { writes: 1 },
      connections: 256,
      asks: 'leader',
      rate: {},
      onOneCore: writesOnOneCore,
    },
    {
      id: 'put-1k',
      what: 'PUT of 1 KiB, 64 connections',
      workload: { writes: 1, valueBytes: 1024 },
      connections: 64,
      asks: 'all',
      rate: {},
    },
    {
      id: 'put-many',
      what: 'PUT to 100,000 keys, 64 connections',
      workload: { writes: 1, keys: 100_000 },
      connections: 64,
      asks: 'all',
      rate: {},
    },
    {
      id: 'quorum-get',
      what: 'quorum GET, 64 connections',
      workload: { writes: 0, query: '?quorum=true' },
      connections: 64,
      asks: 'all',
      rate: { ratioLeast: 3.5 },
    },
    {
      id: 'get',
      what: 'GET, 64 connections',
      workload: { writes: 0 },
      connections: 64,
      asks: 'all',
      rate: { ratioLeast: 1.2 },
    },
    {
      id: 'directory',
      what: 'recursive GET of 100 keys, 64 connections',
      workload: { writes: 0, path: directoryPath },
      connections: 64,
      asks: 'all',
      rate: {},
    },
    {
      id: 'mixed',
      what: '90 GET to 10 PUT, 64 connections',
      workload: { writes: 0.1 },
      connections: 64,
      asks: 'all',
      rate: { ratioLeast: 1.2 },
    },
  ] satisfies readonly LoadSpec[]
).map((spec) => ({
  id: spec.id,
  what: spec.what,
  isWarm: true,
  play: (context) => runLoadBenchmark(spec, context),
}));

async function runLoadBenchmark(spec: LoadSpec, context: Context): Promise<readonly Figure[]> {
  const { folder: dir } = context;
  const clusters = await warmTrios(context);
  const runLoad = async (
    cluster: Trio,
    seconds: number,
    connections = spec.connections,
  ): Promise<LoadResult> => {
    const targetMembers = spec.asks === 'leader' ? [await cluster.leader()] : cluster.members;
    const urls = targetMembers.map(({ client: clientUrl }) => clientUrl);
    const target = { urls, connections, seconds };
    return load(dir, { ...spec.workload, name: spec.id }, target);
  };
  // Warm up without measuring, because the JIT may not have seen this kind of request yet.
  await Promise.all(clusters.map((cluster) => runLoad(cluster, warmUpSeconds, warmUpConnections)));
  const { rate: rateGoal, p99: p99Goal, onOneCore: oneCoreGoal } = spec;
  return measureRates(context, clusters, {
    ask: runLoad,
    rate: rateGoal,
    p99: p99Goal,
    onOneCore: oneCoreGoal,
  });
}
