// v3 throughput benchmarks, which send gRPC calls as fast as the members can respond.
import { putRequest, rangeRequest, txnRequest } from '@corral/v3-protocol';
import { runGrpcLoad } from '../clients/h2load.js';
import type { GrpcCall } from '../clients/h2load.js';
import { measureRates, oneCoreWriteGoal } from './rates.js';
import type { BenchContext, Metric, Goal, Benchmark } from '../harness/benchmark.js';
import type { BenchCluster } from '../harness/bench-cluster.js';

type CallSpec = {
  readonly id: string;
  readonly description: string;
  readonly call: Omit<GrpcCall, 'name'>;
  readonly rateGoal: Goal;
  readonly p99Goal?: Goal;
  readonly oneCoreGoal?: Goal;
};

export const concurrency = 64;
export const warmUpSeconds = 10;
const key = 'bench';
const value = 'v'.repeat(256);
const kvService = '/etcdserverpb.KV';
export const putCall: GrpcCall = {
  name: 'put',
  path: `${kvService}/Put`,
  message: putRequest.encode({ key, value }),
};
export const txnCall: GrpcCall = {
  name: 'txn',
  path: `${kvService}/Txn`,
  message: txnRequest.encode({
    compare: [{ key, target: 1, result: 1, createRevision: 0 }],
    success: [{ requestPut: { key, value } }, { requestRange: { key } }],
  }),
};
export const rangeCall: GrpcCall = {
  name: 'range',
  path: `${kvService}/Range`,
  message: rangeRequest.encode({ key }),
};

export const v3Benchmarks: readonly Benchmark[] = (
  [
    {
      id: 'v3-put',
      description: 'Put',
      call: putCall,
      rateGoal: { ratioLeast: 2 },
      p99Goal: { ratioMost: 1 },
      oneCoreGoal: oneCoreWriteGoal,
    },
    {
      id: 'v3-txn',
      description: 'Txn of a comparison, a Put and a Range',
      call: txnCall,
      rateGoal: { ratioLeast: 2 },
      p99Goal: { ratioMost: 1 },
    },
    {
      id: 'v3-range',
      description: 'linearizable Range of one key',
      call: rangeCall,
      rateGoal: { ratioLeast: 3 },
    },
    {
      id: 'v3-serializable',
      description: 'serializable Range of one key',
      call: {
        path: `${kvService}/Range`,
        message: rangeRequest.encode({ key, serializable: true }),
      },
      rateGoal: { ratioLeast: 2 },
    },
  ] satisfies readonly CallSpec[]
).map((spec) => ({
  id: spec.id,
  description: `v3: ${spec.description}, ${concurrency} callers`,
  api: 'v3',
  usesSharedClusters: true,
  run: (context) => runCallBenchmark(spec, context),
}));

async function runCallBenchmark(spec: CallSpec, context: BenchContext): Promise<readonly Metric[]> {
  const clusters = await context.getSharedClusters('v3');
  const runLoad = (cluster: BenchCluster, call: GrpcCall, seconds: number) => {
    const urls = cluster.members.map(({ clientUrl }) => clientUrl);
    return runGrpcLoad(context.dir, call, { urls, concurrency, seconds });
  };
  const call = { ...spec.call, name: spec.id };
  // Create the key and warm up the JIT, without measuring.
  for (const cluster of clusters) {
    await runLoad(cluster, putCall, 1);
    await runLoad(cluster, call, warmUpSeconds);
  }
  return measureRates(context, clusters, {
    runLoad: (cluster, seconds) => runLoad(cluster, call, seconds),
    rateGoal: spec.rateGoal,
    p99Goal: spec.p99Goal,
    oneCoreGoal: spec.oneCoreGoal,
  });
}
