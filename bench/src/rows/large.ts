// Benchmarks the largest kinds of requests, and their effect on concurrent small ones.
import { join } from 'node:path';
import { rpcs } from '@corral/etcd3';
import { playLarge } from '../beside.js';
import type { Case } from '../beside.js';
import { Caller } from '../caller.js';
import { callTimes } from '../h2load.js';
import { joined } from '../joined.js';
import { list } from '../lists.js';
import type { ListApi } from '../lists.js';
import { fill, fillV2, largeFlags, transactionOf } from '../objects.js';
import type { Objects } from '../objects.js';
import type { Context, Figure, Row } from '../row.js';
import { Trio } from '../trio.js';
import { put } from './v3.js';

export const largeRows: readonly Row[] = [
  {
    id: 'v3-large-lists',
    what: 'v3: lists of 50,000 objects of 2 KiB',
    long: true,
    play: (context) => runListBenchmark(context, 50_000, 3),
  },
  {
    id: 'v3-larger-lists',
    what: 'v3: lists of 500,000 objects of 2 KiB',
    long: true,
    isHuge: true,
    play: (context) => runListBenchmark(context, 500_000, 1),
  },
  {
    id: 'v3-large-changes',
    what: 'v3: changes of 500,000 keys with a million revisions',
    api: 'v3',
    long: true,
    play: runChangeBenchmark,
  },
];

async function runListBenchmark(
  context: Context,
  fullCount: number,
  rounds: number,
): Promise<readonly Figure[]> {
  const { folder: dir, scale, sides } = context;
  const count = Math.ceil(fullCount * scale);
  const v3Objects = { prefix: 'large', count, valueBytes: 2_048 };
  const v2Objects = { ...v3Objects, prefix: 'large2' };
  return playLarge(context, {
    rounds,
    start: async (side, round) => {
      const roundDir = join(dir, `${round}`);
      const options = {
        side: sides[side],
        folder: roundDir,
        api: 'v3',
        flags: largeFlags,
      } as const;
      const cluster = await Trio.start(options);
      await fill(cluster, v3Objects);
      await fillV2(cluster, v2Objects);
      return cluster;
    },
    cases: listRequests(dir, v3Objects, v2Objects),
  });
}

function listRequests(dir: string, v3Objects: Objects, v2Objects: Objects): readonly Case[] {
  const listRequest = (api: ListApi, role: 'leader' | 'follower', clients = 1): Case => ({
    what: `${clients === 1 ? 'list' : `${clients} lists at once`} by ${api}, ${role}`,
    play: async (cluster) => {
      const leader = await cluster.leader();
      const follower = cluster.members.find((member) => member !== leader);
      const { client: clientUrl } = role === 'leader' ? leader : (follower ?? leader);
      const { prefix, count, valueBytes } = api === 'v2' ? v2Objects : v3Objects;
      return list(dir, clientUrl, { api, prefix, clients, leastBytes: count * valueBytes });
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
 * The members' `--snapshot-count`. A new member gets a snapshot only if the log was compacted, and
 * etcd keeps 5,000 entries beyond this.
 */
const snapshotCount = 5_000;
const updatePasses = 2;
/** Each transaction adds 10,000 versions, which the later watch, new member and restart all have to process. */
const transactionCount = 30;
const watchCount = 3;

async function runChangeBenchmark(context: Context): Promise<readonly Figure[]> {
  const { folder: dir, scale, sides } = context;
  const objects = { prefix: 'large', count: Math.ceil(500_000 * scale), valueBytes: 32 };
  const flags = [...largeFlags, '--snapshot-count', `${Math.ceil(snapshotCount * scale)}`];
  return playLarge(context, {
    rounds: 3,
    start: async (side, round) => {
      const roundDir = join(dir, `${round}`);
      const cluster = await Trio.start({ side: sides[side], folder: roundDir, api: 'v3', flags });
      for (let i = 0; i < updatePasses; i += 1) await fill(cluster, objects);
      const { client: url } = await cluster.leader();
      const times = Math.ceil(3 * snapshotCount * scale);
      await callTimes(dir, put, { url, times, callers: 64 });
      return cluster;
    },
    cases: changeRequests(objects),
  });
}

function changeRequests(objects: Objects): readonly Case[] {
  const { prefix } = objects;
  const allKeys = { key: `${prefix}/`, rangeEnd: `${prefix}0` };
  const timedRequest = (
    description: string,
    times: number,
    send: (grpcClient: Caller) => Promise<unknown>,
  ): Case => ({
    what: description,
    times,
    play: async (cluster) => {
      using grpcClient = new Caller((await cluster.leader()).client);
      const startMs = performance.now();
      await send(grpcClient);
      return performance.now() - startMs;
    },
  });
  return [
    timedRequest('transaction of 10,000 operations', transactionCount, (grpcClient) =>
      grpcClient.call(rpcs.txn, transactionOf(objects, 0, Math.min(10_000, objects.count))),
    ),
    timedRequest('watch from revision 1', watchCount, async (grpcClient) => {
      const key = `${prefix}/~${performance.now()}`;
      await grpcClient.call(rpcs.put, { key, value: '' });
      await grpcClient.hear(rpcs.watch, { createRequest: { ...allKeys, startRevision: 1 } }, key);
    }),
    { what: 'snapshot for a new member', times: 1, play: (cluster) => joined(cluster, allKeys) },
    timedRequest('compaction of a million revisions', 1, async (grpcClient) => {
      const { header } = await grpcClient.call(rpcs.range, { key: 'revision' });
      await grpcClient.call(rpcs.compact, { revision: header?.revision ?? 0, physical: true });
    }),
    timedRequest('deletion of 500,000 keys', 1, (grpcClient) =>
      grpcClient.call(rpcs.deleteRange, allKeys),
    ),
  ];
}
