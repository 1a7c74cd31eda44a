// The `check perf` command. It writes at a fixed rate for one minute, from clients that each have
// one request in flight, and evaluates the results as etcdctl does.
import { randomBytes } from 'node:crypto';
import { endOfPrefix } from '../v3/bytes.js';
import { bytesOf } from '../command-line/bytes.js';
import { Exit } from './exit.js';
import type { Context } from './context.js';

const loads: Readonly<Record<string, { readonly rate: number; readonly clients: number }>> = {
  s: { rate: 150, clients: 50 },
  m: { rate: 1_000, clients: 200 },
  l: { rate: 8_000, clients: 500 },
  xl: { rate: 15_000, clients: 1_000 },
};
const names = new Map([
  ['small', 's'],
  ['medium', 'm'],
  ['large', 'l'],
  ['xLarge', 'xl'],
]);
const seconds = 60;
const valueBytes = 1_024;
const [slowestMax, deviationMax, shareMin] = [0.5, 0.1, 0.9];

export async function runCheckPerf(context: Context): Promise<void> {
  const { flags, caller, io, limits, print } = context;
  const asked = flags.text('load');
  const load = loads[names.get(asked) ?? asked];
  if (load === undefined) throw new Exit('badFeature', `unknown load option ${asked}`);
  const prefix = bytesOf(flags.text('prefix'));
  const range = { key: prefix, rangeEnd: endOfPrefix(prefix) };
  const { kvs } = await caller.call('range', { ...range, limit: 1 }, limits);
  if (kvs.length > 0) {
    const cure = 'use another --prefix, or delete them';
    throw new Exit('invalidInput', `prefix "${flags.text('prefix')}" has keys: ${cure}`);
  }
  const tookSeconds = await write(context, load, prefix);
  const { header } = await caller.call('deleteRange', range, { signal: io.signal });
  if (flags.bool('auto-compact')) {
    const revision = header?.revision ?? 0;
    await caller.call('compact', { revision, physical: true }, { signal: io.signal });
    print(`Compacted with revision ${revision}\n`);
  }
  for (const endpoint of flags.bool('auto-defrag') ? context.endpoints : []) {
    await context.callerAt(endpoint).call('defragment', {}, { signal: io.signal });
    print(`Defragmented "${endpoint.name}"\n`);
  }
  io.signal.throwIfAborted();
  const verdicts = judge(tookSeconds, load.rate);
  const isFine = verdicts.every(({ ok }) => ok);
  print(verdicts.map(({ ok, text }) => `${ok ? 'PASS' : 'FAIL'}: ${text}\n`).join(''));
  print(isFine ? 'PASS\n' : 'FAIL\n');
  if (!isFine) throw new Exit('error');
}

/** Returns the latency of each write in seconds. */
async function write(
  { caller, io }: Context,
  { rate, clients }: { readonly rate: number; readonly clients: number },
  prefix: string,
): Promise<readonly number[]> {
  const { clock } = caller;
  const begun = clock.now();
  const end = begun + seconds * 1_000;
  const value = randomBytes(valueBytes).toString('latin1');
  const took: number[] = [];
  let next = 0;
  const work = async (): Promise<void> => {
    for (;;) {
      const number = next++;
      const due = begun + (number / rate) * 1_000;
      if (due >= end) return;
      await clock.sleep(Math.max(0, due - clock.now()), { signal: io.signal });
      if (clock.now() >= end) return;
      const before = clock.now();
      await caller.call('put', { key: prefix + String(number), value }, { signal: io.signal });
      took.push((clock.now() - before) / 1_000);
    }
  };
  await Promise.all(Array.from({ length: clients }, work));
  return took;
}

/** Checks throughput, maximum latency and standard deviation. `latencies` are in seconds. */
export function judge(
  took: readonly number[],
  rate: number,
): readonly { readonly ok: boolean; readonly text: string }[] {
  const throughput = Math.floor(took.length / seconds);
  const slowest = took.reduce((most, one) => Math.max(most, one), 0);
  const mean = took.reduce((sum, one) => sum + one, 0) / Math.max(1, took.length);
  const squares = took.reduce((sum, one) => sum + (one - mean) ** 2, 0);
  const deviation = Math.sqrt(squares / Math.max(1, took.length));
  const [isEnough, isQuick, isEven] = [
    throughput >= rate * shareMin,
    slowest <= slowestMax,
    deviation <= deviationMax,
  ];
  return [
    {
      ok: isEnough,
      text: `Throughput ${isEnough ? 'is' : 'too low:'} ${throughput} writes/s`,
    },
    {
      ok: isQuick,
      text: `Slowest request took ${isQuick ? '' : 'too long: '}${slowest.toFixed(6)}s`,
    },
    { ok: isEven, text: `Stddev ${isEven ? 'is' : 'too high:'} ${deviation.toFixed(6)}s` },
  ];
}
