// Warms up the shared clusters by loading keys and running writes. A JavaScript server needs about
// ten seconds for the JIT to optimize it, whereas a Go server needs none.
import { exchange } from './http.js';
import type { Context, Pair } from './row.js';
import type { Trio } from './trio.js';
import { load } from './wrk.js';

const warmUpSeconds = 15;
const connections = 64;
const warm = new WeakSet<Trio>();

/** Returns the shared v2 clusters, and warms them up on first use. */
export async function warmTrios(context: Context): Promise<Pair<Trio>> {
  const trios = await context.shared('v2');
  const cold = trios.filter((trio) => !warm.has(trio));
  if (cold.length > 0) context.say(`warming up: loading keys, then ${warmUpSeconds} s of writes`);
  // Warm up both sides concurrently, which halves the time and is still enough load.
  await Promise.all(
    cold.map(async (trio) => {
      warm.add(trio);
      await fill(trio);
      const urls = trio.members.map(({ client }) => client);
      const to = { urls, connections, seconds: warmUpSeconds };
      await load(context.folder, { name: 'warm', writes: 1 }, to);
    }),
  );
  return trios;
}

/** Writes the keys that the read benchmarks fetch. */
async function fill({ members }: Trio): Promise<void> {
  const client = members[0]?.client ?? '';
  const value = `value=${'v'.repeat(32)}`;
  const paths = [
    ...Array.from({ length: 1_000 }, (_, i) => `bench/k${i + 1}`),
    ...Array.from({ length: 100 }, (_, i) => `directory/k${i + 1}`),
  ];
  const next = paths.values();
  const worker = async (): Promise<void> => {
    for (const path of next) await exchange('PUT', `${client}/v2/keys/${path}`, value);
  };
  await Promise.all(Array.from({ length: 32 }, worker));
}
