// v2 throughput benchmarks, which send requests as fast as the members can respond.
import { measureRates, oneCoreWriteGoal } from './rates.js';
import type { BenchContext, Metric, Goal, Benchmark } from '../harness/benchmark.js';
import type { BenchCluster } from '../harness/bench-cluster.js';
import { getWarmClusters } from './warm-up.js';
import { runWrk } from '../clients/wrk.js';
import type { LoadResult, Workload } from '../clients/wrk.js';

type LoadSpec = {
  readonly id: string;
  readonly description: string;
  readonly workload: Omit<Workload, 'name'>;
  readonly connections: number;
  readonly target: 'all' | 'leader';
  readonly rateGoal: Goal;
  readonly p99Goal?: Goal;
  readonly oneCoreGoal?: Goal;
};

const warmUpSeconds = 5;
const warmUpConnections = 64;
const directoryPath = '/v2/keys/directory?recursive=true';

export const loadBenchmarks: readonly Benchmark[] = (
  [
    {
      id: 'put-1',
      description: 'PUT to the leader, 1 connection',
      workload: { writeRatio: 1 },
      connections: 1,
      target: 'leader',
      rateGoal: { ratioLeast: 1.3 },
    },
    {
      id: 'put-64',
      description: 'PUT, 64 connections',
      workload: { writeRatio: 1 },
      connections: 64,
      target: 'all',
      rateGoal: { ratioLeast: 2 },
      oneCoreGoal: oneCoreWriteGoal,
      p99Goal: { ratioMost: 1 },
    },
    {
      id: 'put-256',
      description: 'PUT, 256 connections',
      workload: { writeRatio: 1 },
      connections: 256,
      target: 'all',
      rateGoal: {},
      oneCoreGoal: oneCoreWriteGoal,
    },
    {
      id: 'put-64-leader',
      description: 'PUT to the leader, 64 connections',
      workload: { writeRatio: 1 },
      connections: 64,
      target: 'leader',
      rateGoal: {},
      oneCoreGoal: oneCoreWriteGoal,
    },
    {
      id: 'put-256-leader',
      description: 'PUT to the leader, 256 connections',
      workload: { writeRatio: 1 },
      connections: 256,
      target: 'leader',
      rateGoal: {},
      oneCoreGoal: oneCoreWriteGoal,
    },
    {
      id: 'put-1k',
      description: 'PUT of 1 KiB, 64 connections',
      workload: { writeRatio: 1, valueBytes: 1024 },
      connections: 64,
      target: 'all',
      rateGoal: {},
    },
    {
      id: 'put-many',
      description: 'PUT to 100,000 keys, 64 connections',
      workload: { writeRatio: 1, keys: 100_000 },
      connections: 64,
      target: 'all',
      rateGoal: {},
    },
    {
      id: 'quorum-get',
      description: 'quorum GET, 64 connections',
      workload: { writeRatio: 0, query: '?quorum=true' },
      connections: 64,
      target: 'all',
      rateGoal: { ratioLeast: 3.5 },
    },
    {
      id: 'get',
      description: 'GET, 64 connections',
      workload: { writeRatio: 0 },
      connections: 64,
      target: 'all',
      rateGoal: { ratioLeast: 1.2 },
    },
    {
      id: 'directory',
      description: 'recursive GET of 100 keys, 64 connections',
      workload: { writeRatio: 0, path: directoryPath },
      connections: 64,
      target: 'all',
      rateGoal: {},
    },
    {
      id: 'mixed',
      description: '90 GET to 10 PUT, 64 connections',
      workload: { writeRatio: 0.1 },
      connections: 64,
      target: 'all',
      rateGoal: { ratioLeast: 1.2 },
    },
  ] satisfies readonly LoadSpec[]
).map((spec) => ({
  id: spec.id,
  description: spec.description,
  usesSharedClusters: true,
  run: (context) => runLoadBenchmark(spec, context),
}));

async function runLoadBenchmark(spec: LoadSpec, context: BenchContext): Promise<readonly Metric[]> {
  const { dir } = context;
  const clusters = await getWarmClusters(context);
  const runLoad = async (
    cluster: BenchCluster,
    seconds: number,
    connections = spec.connections,
  ): Promise<LoadResult> => {
    const targetMembers =
      spec.target === 'leader' ? [await cluster.waitForLeader()] : cluster.members;
    const urls = targetMembers.map(({ clientUrl }) => clientUrl);
    const target = { urls, connections, seconds };
    return runWrk(dir, { ...spec.workload, name: spec.id }, target);
  };
  // Warm up without measuring, because the JIT may not have seen this kind of request yet.
  await Promise.all(clusters.map((cluster) => runLoad(cluster, warmUpSeconds, warmUpConnections)));
  const { rateGoal, p99Goal, oneCoreGoal } = spec;
  return measureRates(context, clusters, { runLoad, rateGoal, p99Goal, oneCoreGoal });
}
