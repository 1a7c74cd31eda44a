// Benchmarks a member's memory usage, and the restart time of a large store.
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Store } from '@corral/store';
import { end, Trio } from '../trio.js';
import { putOverJson, until } from '../http.js';
import { figure } from '../row.js';
import type { Context, Figure, Row } from '../row.js';
import { fill, largeFlags } from '../objects.js';
import { write } from '../writes.js';

const restartWaitMs = 300_000;
const valueBytes = 32;

export const memoryRows: readonly Row[] = [
  { id: 'memory', what: 'memory after 100,000 writes', play: afterWrites },
  {
    id: 'heap',
    what: 'heap of the v2 key tree, per key, with a million keys',
    play: ({ scale }) => {
      const bytes = heapPerKey(1_000_000 * scale);
      const goal = { most: 350 };
      return Promise.resolve([
        { what: 'without its value', unit: 'B', values: [[bytes], []], goal },
      ]);
    },
  },
  {
    id: 'restart',
    what: 'restart with a million keys and up to 100,000 log entries, until the first write',
    long: true,
    play: restart,
  },
];

async function afterWrites(context: Context): Promise<readonly Figure[]> {
  const of = async (side: 0 | 1): Promise<number> => {
    const options = { side: context.sides[side], folder: context.folder };
    await using trio = await Trio.start(options);
    const workload = { name: 'write', writes: 1 };
    await write(context, trio, { wanted: 100_000 * context.scale, workload });
    return trio.rssBytes() / 2 ** 20;
  };
  const results = [[await of(0)], [await of(1)]] as const;
  return [figure(results, 'per member', 'MiB', (mib) => mib, { ratioMost: 2 })];
}

function heapPerKey(keys: number): number {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const store = new Store({ namespaces: ['/0', '/1'] });
  const used = (): number => {
    collect();
    return process.memoryUsage().heapUsed;
  };
  const before = used();
  const more = { dir: false, expiration: undefined, refresh: false };
  for (let i = 0; i < keys; i += 1) {
    // Allocate a separate string for each value, as decoding the log would.
    const value = Buffer.alloc(valueBytes, `${i}`).toString('latin1');
    store.apply({ kind: 'set', path: `/1/bench/k${i}`, value, ...more });
  }
  const bytes = (used() - before) / keys - valueBytes;
  if (store.index < keys) throw new Error('the store has lost keys');
  return bytes;
}

async function restart(context: Context): Promise<readonly Figure[]> {
  const of = async (side: 0 | 1): Promise<number> => {
    const flags = ['--snapshot-count', '100000'];
    const options = { side: context.sides[side], folder: context.folder, flags };
    await using trio = await Trio.start(options);
    const workload = { name: 'write', writes: 1, growing: true };
    await write(context, trio, { wanted: 1_000_000 * context.scale, workload });
    return await restarted(trio);
  };
  const results = [[await of(0)], [await of(1)]] as const;
  return [
    figure(results, 'time', 'ms', (ms) => ms, { most: 5_000 }),
    ...(await restartV3(context)),
  ];
}

/** Measures the restart time and the memory usage with a million v3 keys. */
async function restartV3({ folder, scale, sides, say }: Context): Promise<readonly Figure[]> {
  const objects = { prefix: 'large', count: Math.ceil(1_000_000 * scale), valueBytes };
  const of = async (number: 0 | 1) => {
    const place = join(folder, 'v3');
    const options = { side: sides[number], folder: place, api: 'v3', flags: largeFlags } as const;
    await using trio = await Trio.start(options);
    await fill(trio, objects);
    const loaded = trio.rssBytes() / 2 ** 20;
    say(`${trio.side.name}: ${objects.count} keys of the v3 API, ${Math.round(loaded)} MiB`);
    const ms = await restarted(trio);
    return { loaded, ms, again: trio.rssBytes() / 2 ** 20 };
  };
  const results = [[await of(0)], [await of(1)]] as const;
  return [
    figure(results, 'v3: time', 'ms', ({ ms }) => ms, { most: 5_000 }),
    figure(results, 'memory before', 'MiB', ({ loaded }) => loaded, { ratioMost: 1 }),
    figure(results, 'memory after', 'MiB', ({ again }) => again, { ratioMost: 1 }),
  ];
}

/** Kills and restarts all members, and returns the milliseconds until a write succeeds. */
export async function restarted(trio: Trio): Promise<number> {
  await Promise.all(trio.members.map((member) => end(member)));
  const begun = performance.now();
  for (const member of trio.members) trio.begin(member);
  const client = trio.members[0]?.client ?? '';
  await until('write after the restart', restartWaitMs, async (ask) => {
    const { status } = await (trio.api === 'v3'
      ? putOverJson(client, 'back', '1')
      : ask('PUT', `${client}/v2/keys/back`, 'value=1'));
    return status < 300 ? true : undefined;
  });
  return performance.now() - begun;
}
