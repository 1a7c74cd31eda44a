// Benchmarks the largest kinds of requests, and their effect on concurrent small ones.
import { join } from 'node:path';
import { rpcs } from '@corral/v3-protocol';
import { runLargeBenchmark } from './large-request-runner.js';
import type { LargeRequest } from './large-request-runner.js';
import { GrpcClient } from '../clients/grpc-client.js';
import { repeatGrpcCall } from '../clients/h2load.js';
import { measureJoin } from './member-join.js';
import { measureList } from '../clients/lists.js';
import type { ListApi } from '../clients/lists.js';
import { fillV3, fillV2, largeStoreFlags, buildPutTransaction } from '../clients/objects.js';
import type { ObjectSet } from '../clients/objects.js';
import type { BenchContext, Metric, Benchmark } from '../harness/benchmark.js';
import { BenchCluster } from '../harness/bench-cluster.js';
import { putCall } from './v3.js';

export const largeRequestBenchmarks: readonly Benchmark[] = [
  {
    id: 'v3-large-lists',
    description: 'v3: lists of 50,000 objects of 2 KiB',
    isLong: true,
    run: (context) => runListBenchmark(context, 50_000, 3),
  },
  {
    id: 'v3-larger-lists',
    description: 'v3: lists of 500,000 objects of 2 KiB',
    isLong: true,
    isHuge: true,
    run: (context) => runListBenchmark(context, 500_000, 1),
  },
  {
    id: 'v3-large-changes',
    description: 'v3: changes of 500,000 keys with a million revisions',
    api: 'v3',
    isLong: true,
    run: runChangeBenchmark,
  },
];

async function runListBenchmark(
  context: BenchContext,
  fullCount: number,
  rounds: number,
): Promise<readonly Metric[]> {
  const { dir, scale, sides } = context;
  const count = Math.ceil(fullCount * scale);
  const v3Objects = { prefix: 'large', count, valueBytes: 2_048 };
  const v2Objects = { ...v3Objects, prefix: 'large2' };
  return runLargeBenchmark(context, {
    rounds,
    start: async (side, round) => {
      const roundDir = join(dir, `${round}`);
      const options = {
        side: sides[side],
        dir: roundDir,
        api: 'v3',
        flags: largeStoreFlags,
      } as const;
      const cluster = await BenchCluster.start(options);
      await fillV3(cluster, v3Objects);
      await fillV2(cluster, v2Objects);
      return cluster;
    },
    requests: listRequests(dir, v3Objects, v2Objects),
  });
}

function listRequests(
  dir: string,
  v3Objects: ObjectSet,
  v2Objects: ObjectSet,
): readonly LargeRequest[] {
  const listRequest = (api: ListApi, role: 'leader' | 'follower', clients = 1): LargeRequest => ({
    description: `${clients === 1 ? 'list' : `${clients} lists at once`} by ${api}, ${role}`,
    run: async (cluster) => {
      const leader = await cluster.waitForLeader();
      const follower = cluster.members.find((member) => member !== leader);
      const { clientUrl } = role === 'leader' ? leader : (follower ?? leader);
      const { prefix, count, valueBytes } = api === 'v2' ? v2Objects : v3Objects;
      return measureList(dir, clientUrl, { api, prefix, clients, bytesMin: count * valueBytes });
    },
  });
  return [
    ...(['gRPC', 'JSON', 'v2'] as const).flatMap((api) => [
      listRequest(api, 'leader'),
      listRequest(api, 'follower'),
    ]),
    listRequest('gRPC', 'leader', 10),
  ];
}

/**
 * A new member receives a snapshot only after the log was compacted, and etcd keeps 5,000 more
 * entries than `--snapshot-count`.
 */
const snapshotCount = 5_000;
const updatePasses = 2;
/** Each transaction adds 10,000 key versions, which slow down the later watch, member join and restart. */
const transactionCount = 30;
const watchCount = 3;

async function runChangeBenchmark(context: BenchContext): Promise<readonly Metric[]> {
  const { dir, scale, sides } = context;
  const objects = { prefix: 'large', count: Math.ceil(500_000 * scale), valueBytes: 32 };
  const flags = [...largeStoreFlags, '--snapshot-count', `${Math.ceil(snapshotCount * scale)}`];
  return runLargeBenchmark(context, {
    rounds: 3,
    start: async (side, round) => {
      const roundDir = join(dir, `${round}`);
      const cluster = await BenchCluster.start({
        side: sides[side],
        dir: roundDir,
        api: 'v3',
        flags,
      });
      for (let i = 0; i < updatePasses; i += 1) await fillV3(cluster, objects);
      const { clientUrl: url } = await cluster.waitForLeader();
      const times = Math.ceil(3 * snapshotCount * scale);
      await repeatGrpcCall(dir, putCall, { url, times, concurrency: 64 });
      return cluster;
    },
    requests: changeRequests(objects),
  });
}

function changeRequests(objects: ObjectSet): readonly LargeRequest[] {
  const { prefix } = objects;
  const allKeys = { key: `${prefix}/`, rangeEnd: `${prefix}0` };
  const timedRequest = (
    description: string,
    times: number,
    send: (grpcClient: GrpcClient) => Promise<unknown>,
  ): LargeRequest => ({
    description,
    times,
    run: async (cluster) => {
      using grpcClient = new GrpcClient((await cluster.waitForLeader()).clientUrl);
      const startMs = performance.now();
      await send(grpcClient);
      return performance.now() - startMs;
    },
  });
  return [
    timedRequest('transaction of 10,000 operations', transactionCount, (grpcClient) =>
      grpcClient.call(rpcs.txn, buildPutTransaction(objects, 0, Math.min(10_000, objects.count))),
    ),
    timedRequest('watch from revision 1', watchCount, async (grpcClient) => {
      const key = `${prefix}/~${performance.now()}`;
      await grpcClient.call(rpcs.put, { key, value: '' });
      await grpcClient.streamUntil(
        rpcs.watch,
        { createRequest: { ...allKeys, startRevision: 1 } },
        key,
      );
    }),
    {
      description: 'snapshot for a new member',
      times: 1,
      run: (cluster) => measureJoin(cluster, allKeys),
    },
    timedRequest('compaction of a million revisions', 1, async (grpcClient) => {
      const { header } = await grpcClient.call(rpcs.range, { key: 'revision' });
      await grpcClient.call(rpcs.compact, { revision: header?.revision ?? 0, physical: true });
    }),
    timedRequest('deletion of 500,000 keys', 1, (grpcClient) =>
      grpcClient.call(rpcs.deleteRange, allKeys),
    ),
  ];
}
