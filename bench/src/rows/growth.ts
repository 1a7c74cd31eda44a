// Benchmarks a store that grows to 500,000 keys, with a snapshot every 10,000 entries. They measure
// the write rate, the latency during a snapshot, and the restart time afterwards.
import { exchange } from '../http.js';
import { median, sum } from '../numbers.js';
import { figure } from '../row.js';
import type { Context, Figure, Row } from '../row.js';
import { Trio } from '../trio.js';
import { write } from '../writes.js';
import { restarted } from './memory.js';

const keysWanted = 500_000;
const flags = ['--snapshot-count', '10000'];
const askEveryMs = 2;
/** The number of snapshots to measure. */
const snapshots = 5;

type Seen = {
  readonly perSecond: number;
  /** The write rate in the last fifth of the run, divided by the rate in the first fifth. */
  readonly flatness: number;
  readonly p99Ms: number;
  readonly rssMib: number;
  readonly restartMs: number;
};

export const growthRows: readonly Row[] = [
  {
    id: 'growth',
    what: 'PUT, 256 connections, while the store grows to 500,000 keys',
    long: true,
    play,
  },
  {
    id: 'snapshot',
    what: 'snapshot of 500,000 keys on a single member',
    long: true,
    play: async (context) => {
      const results = [await waits(context, 0), await waits(context, 1)] as const;
      return [figure(results, 'slowest response during it', 'ms', (ms) => ms, { most: 30 })];
    },
  },
];

async function play(context: Context): Promise<readonly Figure[]> {
  const ours = await grow(context, 0);
  const theirs = await grow(context, 1);
  const results = [[ours], [theirs]] as const;
  return [
    figure(results, 'requests', '/s', ({ perSecond }) => perSecond, { ratioLeast: 3 }),
    figure(results, 'throughput of the last fifth over the first', '', ({ flatness }) => flatness),
    figure(results, 'p99', 'ms', ({ p99Ms }) => p99Ms),
    figure(results, 'memory of a member', 'MiB', ({ rssMib }) => rssMib, { ratioMost: 0.5 }),
    figure(results, 'restart, until the first write', 'ms', ({ restartMs }) => restartMs, {
      ratioMost: 1,
    }),
  ];
}

async function grow(context: Context, number: 0 | 1): Promise<Seen> {
  const { folder, scale, sides } = context;
  await using trio = await Trio.start({ side: sides[number], folder, flags });
  const workload = { name: 'grow', writes: 1, growing: true };
  const parts = await write(context, trio, { wanted: keysWanted * scale, workload });
  const rates = parts.map(({ perSecond }) => perSecond);
  const requests = sum(parts, (part) => part.requests);
  const fifth = Math.max(1, Math.floor(rates.length / 5));
  const rssMib = trio.rssBytes() / 2 ** 20;
  return {
    perSecond: requests / sum(parts, (part) => part.requests / part.perSecond),
    flatness: median(rates.slice(-fifth)) / median(rates.slice(0, fifth)),
    p99Ms: Math.max(...parts.map(({ p99Ms }) => p99Ms)),
    rssMib,
    restartMs: await restarted(trio),
  };
}

/**
 * Returns the slowest response time during each snapshot. It uses a single member, because other
 * members on the host would add to the latency.
 */
async function waits(context: Context, number: 0 | 1): Promise<readonly number[]> {
  const { folder, scale, sides } = context;
  await using trio = await Trio.start({ side: sides[number], folder, flags, members: 1 });
  const workload = { name: 'grow', writes: 1, growing: true };
  await write(context, trio, { wanted: keysWanted * scale, workload });
  const longest: number[] = [];
  while (longest.length < snapshots) longest.push(await longestWait(context, trio));
  return longest;
}

/** Writes enough to trigger a snapshot, and returns the slowest of the small requests that were sent meanwhile. */
async function longestWait(context: Context, trio: Trio): Promise<number> {
  const client = trio.members[0]?.client ?? '';
  let over = false;
  let longestMs = 0;
  const ask = async (): Promise<void> => {
    while (!over) {
      const begun = performance.now();
      await exchange('GET', `${client}/version`);
      longestMs = Math.max(longestMs, performance.now() - begun);
      await new Promise((resolve) => setTimeout(resolve, askEveryMs));
    }
  };
  const asking = ask();
  await write(context, trio, {
    wanted: 10_000,
    workload: { name: 'more', writes: 1 },
    connections: 4,
  });
  over = true;
  await asking;
  return longestMs;
}
