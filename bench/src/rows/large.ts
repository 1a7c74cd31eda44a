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
    play: (context) => playLists(context, 50_000, 3),
  },
  {
    id: 'v3-larger-lists',
    what: 'v3: lists of 500,000 objects of 2 KiB',
    long: true,
    isHuge: true,
    play: (context) => playLists(context, 500_000, 1),
  },
  {
    id: 'v3-large-changes',
    what: 'v3: changes of 500,000 keys with a million revisions',
    api: 'v3',
    long: true,
    play: playChanges,
  },
];

async function playLists(
  context: Context,
  wanted: number,
  rounds: number,
): Promise<readonly Figure[]> {
  const { folder, scale, sides } = context;
  const count = Math.ceil(wanted * scale);
  const v3 = { prefix: 'large', count, valueBytes: 2_048 };
  const v2 = { ...v3, prefix: 'large2' };
  return playLarge(context, {
    rounds,
    start: async (side, round) => {
      const place = join(folder, `${round}`);
      const options = { side: sides[side], folder: place, api: 'v3', flags: largeFlags } as const;
      const trio = await Trio.start(options);
      await fill(trio, v3);
      await fillV2(trio, v2);
      return trio;
    },
    cases: listCases(folder, v3, v2),
  });
}

function listCases(folder: string, v3: Objects, v2: Objects): readonly Case[] {
  const ask = (api: ListApi, at: 'leader' | 'follower', clients = 1): Case => ({
    what: `${clients === 1 ? 'list' : `${clients} lists at once`} by ${api}, ${at}`,
    play: async (trio) => {
      const leader = await trio.leader();
      const follower = trio.members.find((member) => member !== leader);
      const { client } = at === 'leader' ? leader : (follower ?? leader);
      const { prefix, count, valueBytes } = api === 'v2' ? v2 : v3;
      return list(folder, client, { api, prefix, clients, leastBytes: count * valueBytes });
    },
  });
  return [
    ...(['gRPC', 'JSON', 'v2'] as const).flatMap((api) => [
      ask(api, 'leader'),
      ask(api, 'follower'),
    ]),
    ask('gRPC', 'leader', 10),
  ];
}

/**
 * The members' `--snapshot-count`. A new member gets a snapshot only if the log was compacted, and
 * etcd keeps 5,000 entries beyond this.
 */
const snapshotCount = 5_000;
const updates = 2;
/** Each transaction adds 10,000 versions, which the later watch, new member and restart all have to process. */
const transactions = 30;
const watches = 3;

async function playChanges(context: Context): Promise<readonly Figure[]> {
  const { folder, scale, sides } = context;
  const objects = { prefix: 'large', count: Math.ceil(500_000 * scale), valueBytes: 32 };
  const flags = [...largeFlags, '--snapshot-count', `${Math.ceil(snapshotCount * scale)}`];
  return playLarge(context, {
    rounds: 3,
    start: async (side, round) => {
      const place = join(folder, `${round}`);
      const trio = await Trio.start({ side: sides[side], folder: place, api: 'v3', flags });
      for (let i = 0; i < updates; i += 1) await fill(trio, objects);
      const { client: url } = await trio.leader();
      const times = Math.ceil(3 * snapshotCount * scale);
      await callTimes(folder, put, { url, times, callers: 64 });
      return trio;
    },
    cases: changeCases(objects),
  });
}

function changeCases(objects: Objects): readonly Case[] {
  const { prefix } = objects;
  const all = { key: `${prefix}/`, rangeEnd: `${prefix}0` };
  const timed = (what: string, times: number, ask: (caller: Caller) => Promise<unknown>): Case => ({
    what,
    times,
    play: async (trio) => {
      using caller = new Caller((await trio.leader()).client);
      const begun = performance.now();
      await ask(caller);
      return performance.now() - begun;
    },
  });
  return [
    timed('transaction of 10,000 operations', transactions, (caller) =>
      caller.call(rpcs.txn, transactionOf(objects, 0, Math.min(10_000, objects.count))),
    ),
    timed('watch from revision 1', watches, async (caller) => {
      const key = `${prefix}/~${performance.now()}`;
      await caller.call(rpcs.put, { key, value: '' });
      await caller.hear(rpcs.watch, { createRequest: { ...all, startRevision: 1 } }, key);
    }),
    { what: 'snapshot for a new member', times: 1, play: (trio) => joined(trio, all) },
    timed('compaction of a million revisions', 1, async (caller) => {
      const { header } = await caller.call(rpcs.range, { key: 'revision' });
      await caller.call(rpcs.compact, { revision: header?.revision ?? 0, physical: true });
    }),
    timed('deletion of 500,000 keys', 1, (caller) => caller.call(rpcs.deleteRange, all)),
  ];
}
