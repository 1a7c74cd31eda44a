// Implements `--slowest`. It runs a benchmark's load against probed members, and shows where the
// slowest 1% of calls wait and why.
import { loadCalls, timeCalls } from '../h2load.js';
import type { Call } from '../h2load.js';
import { median, quantile, rounded, sum } from '../numbers.js';
import { callers, warmUpSeconds } from '../rows/v3.js';
import { connectionHeader } from './marks.js';
import { askProbes, startProbed } from './probed-trio.js';
import { causes, waysOf } from './ways.js';
import type { Step, Way } from './ways.js';

/** The maximum number of evenly spaced calls that are sampled for the "All calls" table. */
const sampleMax = 5_000;

/** Returns the report as text. */
export async function explainSlowest(call: Call, folder: string, seconds: number): Promise<string> {
  const ways = await followCalls(call, folder, seconds);
  const times = ways.map(({ ms }) => ms);
  const p99 = quantile(times, 0.99);
  const every = Math.ceil(ways.length / sampleMax);
  return [
    `${rounded(ways.length / seconds)} calls per second traced; ` +
      `p50 ${rounded(median(times))} ms, p99 ${rounded(p99)} ms`,
    tableOf(
      'Slowest 1 %',
      ways.filter(({ ms }) => ms >= p99),
    ),
    tableOf(
      'All calls',
      ways.filter((_, i) => i % every === 0),
    ),
  ]
    .join('\n\n')
    .concat('\n');
}

async function followCalls(call: Call, folder: string, seconds: number): Promise<readonly Way[]> {
  await using trio = await startProbed(new URL('./slowest-probe.js', import.meta.url), folder);
  const urls = trio.members.map(({ client }) => client);
  await loadCalls(folder, call, { urls, callers, seconds: Math.min(seconds, warmUpSeconds) });
  await askProbes(trio, folder);
  const timed = await timeCalls(folder, call, { urls, callers, seconds, header: connectionHeader });
  return waysOf(await askProbes<Float64Array>(trio, folder), timed);
}

/** Formats each step's time by cause. It uses means because, unlike medians, they add up to the total. */
function tableOf(title: string, ways: readonly Way[]): string {
  const steps = ways.flatMap((way) => way.steps());
  const meansOf = (some: readonly Step[]): number[] => {
    const means = causes.map((cause) => sum(some, ({ ms }) => ms[cause]) / ways.length);
    return [sum(means, (ms) => ms), ...means];
  };
  const heads = ['all', ...causes];
  const line = (name: string, cells: readonly string[]): string =>
    name.padEnd(38) +
    cells.map((cell, i) => cell.padStart(Math.max(6, heads[i]?.length ?? 0) + 2)).join('');
  const lineOf = (name: string, some: readonly Step[]): string =>
    line(
      name,
      meansOf(some).map((ms) => ms.toFixed(2)),
    );
  const [all = 0] = meansOf(steps);
  return [
    line(`${title}, mean ms`, heads),
    ...[...new Set(steps.map(({ name }) => name))].map((name) =>
      lineOf(
        name,
        steps.filter((step) => step.name === name),
      ),
    ),
    lineOf('total', steps),
    line(
      '',
      meansOf(steps).map((ms) => `${Math.round((100 * ms) / all)} %`),
    ),
  ].join('\n');
}
