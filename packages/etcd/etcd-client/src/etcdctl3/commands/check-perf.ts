// The `check perf` command. It writes at a fixed rate for one minute, with one request in flight
// per client, and then checks throughput and latency against etcdctl's thresholds.
import { randomBytes } from 'node:crypto';
import { endOfPrefix } from '../../v3/bytes.js';
import { toByteString } from '../../command-line/bytes.js';
import { ExitError } from '../cli/exit-error.js';
import type { CommandContext } from '../cli/context.js';

const loads: Readonly<Record<string, { readonly rate: number; readonly clients: number }>> = {
  s: { rate: 150, clients: 50 },
  m: { rate: 1_000, clients: 200 },
  l: { rate: 8_000, clients: 500 },
  xl: { rate: 15_000, clients: 1_000 },
};
const loadAliases = new Map([
  ['small', 's'],
  ['medium', 'm'],
  ['large', 'l'],
  ['xLarge', 'xl'],
]);
const durationSeconds = 60;
const valueBytes = 1_024;
const [latencySecondsMax, stddevSecondsMax, throughputRatioMin] = [0.5, 0.1, 0.9];

export async function runCheckPerf(context: CommandContext): Promise<void> {
  const { flags, caller, io, callOptions, print } = context;
  const loadName = flags.text('load');
  const load = loads[loadAliases.get(loadName) ?? loadName];
  if (load === undefined) throw new ExitError('badFeature', `unknown load option ${loadName}`);
  const prefix = toByteString(flags.text('prefix'));
  const range = { key: prefix, rangeEnd: endOfPrefix(prefix) };
  const { kvs } = await caller.call('range', { ...range, limit: 1 }, callOptions);
  if (kvs.length > 0) {
    const advice = 'use another --prefix, or delete them';
    throw new ExitError('invalidInput', `prefix "${flags.text('prefix')}" has keys: ${advice}`);
  }
  const latencies = await runWriteLoad(context, load, prefix);
  const { header } = await caller.call('deleteRange', range, { signal: io.signal });
  if (flags.bool('auto-compact')) {
    const revision = header?.revision ?? 0;
    await caller.call('compact', { revision, physical: true }, { signal: io.signal });
    print(`Compacted with revision ${revision}\n`);
  }
  for (const endpoint of flags.bool('auto-defrag') ? context.endpoints : []) {
    await context.callerForEndpoint(endpoint).call('defragment', {}, { signal: io.signal });
    print(`Defragmented "${endpoint.name}"\n`);
  }
  io.signal.throwIfAborted();
  const verdicts = evaluatePerf(latencies, load.rate);
  const hasPassed = verdicts.every(({ ok }) => ok);
  print(verdicts.map(({ ok, text }) => `${ok ? 'PASS' : 'FAIL'}: ${text}\n`).join(''));
  print(hasPassed ? 'PASS\n' : 'FAIL\n');
  if (!hasPassed) throw new ExitError('error');
}

/** Runs the write load, and returns the latency of each write in seconds. */
async function runWriteLoad(
  { caller, io }: CommandContext,
  { rate, clients }: { readonly rate: number; readonly clients: number },
  prefix: string,
): Promise<readonly number[]> {
  const { clock } = caller;
  const startedAt = clock.now();
  const deadline = startedAt + durationSeconds * 1_000;
  const value = randomBytes(valueBytes).toString('latin1');
  const latencies: number[] = [];
  let nextIndex = 0;
  const runClient = async (): Promise<void> => {
    for (;;) {
      const index = nextIndex++;
      const dueAt = startedAt + (index / rate) * 1_000;
      if (dueAt >= deadline) return;
      await clock.sleep(Math.max(0, dueAt - clock.now()), { signal: io.signal });
      if (clock.now() >= deadline) return;
      const sentAt = clock.now();
      await caller.call('put', { key: prefix + String(index), value }, { signal: io.signal });
      latencies.push((clock.now() - sentAt) / 1_000);
    }
  };
  await Promise.all(Array.from({ length: clients }, runClient));
  return latencies;
}

/** Checks throughput, maximum latency and standard deviation. `latencies` are in seconds. */
export function evaluatePerf(
  latencies: readonly number[],
  rate: number,
): readonly { readonly ok: boolean; readonly text: string }[] {
  const throughput = Math.floor(latencies.length / durationSeconds);
  const slowest = latencies.reduce((max, latency) => Math.max(max, latency), 0);
  const mean = latencies.reduce((sum, latency) => sum + latency, 0) / Math.max(1, latencies.length);
  const squares = latencies.reduce((sum, latency) => sum + (latency - mean) ** 2, 0);
  const deviation = Math.sqrt(squares / Math.max(1, latencies.length));
  const [isThroughputOk, isLatencyOk, isStddevOk] = [
    throughput >= rate * throughputRatioMin,
    slowest <= latencySecondsMax,
    deviation <= stddevSecondsMax,
  ];
  return [
    {
      ok: isThroughputOk,
      text: `Throughput ${isThroughputOk ? 'is' : 'too low:'} ${throughput} writes/s`,
    },
    {
      ok: isLatencyOk,
      text: `Slowest request took ${isLatencyOk ? '' : 'too long: '}${slowest.toFixed(6)}s`,
    },
    { ok: isStddevOk, text: `Stddev ${isStddevOk ? 'is' : 'too high:'} ${deviation.toFixed(6)}s` },
  ];
}
