// Measures how long a follower's client waits when the leader is killed. Each follower has one
// writer that sends one request at a time, and the members use their default timeouts. Corral runs
// with `--failover quick` in all but one benchmark. At the end, every acknowledged write must still
// exist.
import { exchange, putOverJson, rangeOverJson } from '../http.js';
import type { Answer } from '../http.js';
import { quantile } from '../numbers.js';
import type { Context, Figure, Goal, Row } from '../row.js';
import { Trio, end } from '../trio.js';
import type { Api } from '../trio.js';
import { load } from '../wrk.js';
import { write } from '../writes.js';

const runs = 20;
const writeMs = 300;
/** The number of 1 KiB keys in a busy cluster. */
const dataKeys = 200_000;
/** The client retries after this long, because the killed leader may have lost its request. */
const patienceMs = 500;

type Loss = {
  /** The time from the kill to the next successful write, for the slowest follower's client. */
  readonly waitMs: number;
  /** The time from the kill until the leader's process has exited. */
  readonly goneMs: number;
};

type Kind = {
  readonly members: number;
  /** If true, the cluster holds 200 MiB of data, and other clients write as fast as they can. */
  readonly isBusy: boolean;
  readonly p50: Goal;
  readonly p99?: Goal;
  /** Defaults to v2. */
  readonly api?: Api;
  /** Defaults to quick. */
  readonly failover?: 'etcd' | 'quick';
};

export const failoverRows: readonly Row[] = [
  {
    id: 'failover-3',
    what: 'kill -9 of the leader of 3 until the next write, --failover quick',
    long: true,
    play: (context) => play(context, { members: 3, isBusy: false, p50: { most: 30 } }),
  },
  {
    id: 'failover-etcd',
    what: 'kill -9 of the leader of 3 until the next write, default failover',
    long: true,
    play: (context) => {
      const p50 = { ratioMost: 1.5 };
      return play(context, { members: 3, isBusy: false, p50, p99: {}, failover: 'etcd' });
    },
  },
  {
    id: 'v3-failover',
    what: 'v3: kill -9 of the leader of 3 until the next write, --failover quick',
    api: 'v3',
    long: true,
    play: (context) => {
      return play(context, { members: 3, isBusy: false, p50: { ratioMost: 0.05 }, api: 'v3' });
    },
  },
  {
    id: 'failover-5',
    what: 'kill -9 of the leader of 5 until the next write, --failover quick',
    long: true,
    play: (context) => play(context, { members: 5, isBusy: false, p50: { most: 30 } }),
  },
  {
    id: 'failover-busy',
    what: 'kill -9 of a busy leader of 3 with 200 MiB of data, --failover quick',
    long: true,
    play: (context) => play(context, { members: 3, isBusy: true, p50: { most: 60 } }),
  },
];

async function play(context: Context, kind: Kind): Promise<readonly Figure[]> {
  const { p99 = { most: 150 } } = kind;
  const sides = [await losses(context, 0, kind), await losses(context, 1, kind)] as const;
  const at = (share: number, msOf = ({ waitMs }: Loss): number => waitMs) => {
    const [ours, theirs] = sides.map((side) => [quantile(side.map(msOf), share)]);
    return [ours ?? [], theirs ?? []] as const;
  };
  return [
    { what: `p50 of ${runs}`, unit: 'ms', values: at(0.5), goal: kind.p50 },
    { what: 'p99', unit: 'ms', values: at(0.99), goal: kind.isBusy ? undefined : p99 },
    // Until the process exits, its connections stay open, so the followers cannot detect the failure.
    {
      what: 'p50 until the process has exited',
      unit: 'ms',
      values: at(0.5, ({ goneMs }) => goneMs),
    },
  ];
}

async function losses(
  context: Context,
  side: 0 | 1,
  { members, isBusy, api = 'v2', failover = 'quick' }: Kind,
): Promise<readonly Loss[]> {
  const options = { side: context.sides[side], folder: context.folder, members, api, failover };
  await using trio = await Trio.start(options);
  if (isBusy) {
    const workload = { name: 'data', writes: 1, growing: true, valueBytes: 1024 };
    await write(context, trio, { wanted: dataKeys * context.scale, workload, connections: 64 });
  }
  const acknowledged: string[] = [];
  const found: Loss[] = [];
  while (found.length < Math.ceil(runs * context.scale)) {
    const others = isBusy ? writeBeside(context, trio) : undefined;
    found.push(await oneLoss(trio, api, acknowledged));
    await others;
    context.say(`${trio.side.name}: ${Math.round(found.at(-1)?.waitMs ?? 0)} ms`);
  }
  const client = trio.members[0]?.client ?? '';
  for (const key of acknowledged) {
    if (!(await holds(client, key, api)))
      throw new Error(`${trio.side.name} lost ${key}, which it had acknowledged`);
  }
  return found;
}

/** Generates background writes, and ignores their errors. */
async function writeBeside({ folder }: Context, trio: Trio): Promise<void> {
  const urls = trio.members.map(({ client }) => client);
  await load(folder, { name: 'beside', writes: 1 }, { urls, connections: 48, seconds: 2 });
}

function put(client: string, key: string, api: Api): Promise<Answer> {
  if (api === 'v3') return putOverJson(client, key, key, patienceMs);
  const options = { timeoutMs: patienceMs };
  return exchange('PUT', `${client}/v2/keys/${key}`, `value=${key}`, options);
}

async function holds(client: string, key: string, api: Api): Promise<boolean> {
  if (api === 'v3') return (await rangeOverJson(client, key)).text.includes('"kvs"');
  return (await exchange('GET', `${client}/v2/keys/${key}?quorum=true`)).status === 200;
}

async function oneLoss(trio: Trio, api: Api, acknowledged: string[]): Promise<Loss> {
  const leader = await trio.leader();
  const followers = trio.members.filter((member) => member !== leader);
  let killedAt = Infinity;
  const writer = async (client: string, name: string): Promise<number> => {
    for (;;) {
      const key = `${name}-${acknowledged.length}`;
      const begunAt = performance.now();
      const { status } = await put(client, key, api).catch(() => ({ status: 0 }));
      if (status >= 300 || status === 0) continue;
      acknowledged.push(key);
      // Only a write that was sent after the kill counts. The old leader may have committed an
      // earlier one.
      if (begunAt >= killedAt) return performance.now() - killedAt;
    }
  };
  const writing = followers.map(({ client, name }) => writer(client, name));
  await new Promise((resolve) => setTimeout(resolve, writeMs));
  const gone = end(leader).then(() => performance.now() - killedAt);
  killedAt = performance.now();
  const waitMs = Math.max(...(await Promise.all(writing)));
  const goneMs = await gone;
  trio.begin(leader);
  await trio.ready();
  return { waitMs, goneMs };
}
