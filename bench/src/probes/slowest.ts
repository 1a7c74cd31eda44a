// Implements `--slowest`. It runs a benchmark's load against probed members, and shows where the
// slowest 1% of calls wait and why.
import { runGrpcLoad, runTimedGrpcLoad } from '../clients/h2load.js';
import type { GrpcCall } from '../clients/h2load.js';
import { median, quantile, formatNumber, sum } from '../harness/statistics.js';
import { concurrency, warmUpSeconds } from '../benchmarks/v3.js';
import { connectionHeader } from './marks.js';
import { collectProbeReports, startProbedCluster } from './probed-cluster.js';
import { causes, buildTimelines } from './timelines.js';
import type { Step, RequestTimeline } from './timelines.js';

/** The maximum number of evenly spaced calls that are sampled for the "All calls" table. */
const sampleMax = 5_000;

export async function explainSlowest(
  call: GrpcCall,
  dir: string,
  seconds: number,
): Promise<string> {
  const timelines = await traceCalls(call, dir, seconds);
  const latenciesMs = timelines.map(({ ms }) => ms);
  const p99 = quantile(latenciesMs, 0.99);
  const stride = Math.ceil(timelines.length / sampleMax);
  return [
    `${formatNumber(timelines.length / seconds)} calls per second traced; ` +
      `p50 ${formatNumber(median(latenciesMs))} ms, p99 ${formatNumber(p99)} ms`,
    formatTable(
      'Slowest 1 %',
      timelines.filter(({ ms }) => ms >= p99),
    ),
    formatTable(
      'All calls',
      timelines.filter((_, i) => i % stride === 0),
    ),
  ]
    .join('\n\n')
    .concat('\n');
}

async function traceCalls(
  call: GrpcCall,
  dir: string,
  seconds: number,
): Promise<readonly RequestTimeline[]> {
  await using cluster = await startProbedCluster(
    new URL('./slowest-probe.js', import.meta.url),
    dir,
  );
  const urls = cluster.members.map(({ clientUrl }) => clientUrl);
  await runGrpcLoad(dir, call, { urls, concurrency, seconds: Math.min(seconds, warmUpSeconds) });
  await collectProbeReports(cluster, dir);
  const timings = await runTimedGrpcLoad(dir, call, {
    urls,
    concurrency,
    seconds,
    header: connectionHeader,
  });
  return buildTimelines(await collectProbeReports<Float64Array>(cluster, dir), timings);
}

/** Shows means, because unlike medians they add up to the total. */
function formatTable(title: string, timelines: readonly RequestTimeline[]): string {
  const steps = timelines.flatMap((timeline) => timeline.steps());
  const computeMeans = (selectedSteps: readonly Step[]): number[] => {
    const means = causes.map(
      (cause) => sum(selectedSteps, ({ ms }) => ms[cause]) / timelines.length,
    );
    return [sum(means, (ms) => ms), ...means];
  };
  const headings = ['all', ...causes];
  const formatLine = (name: string, cells: readonly string[]): string =>
    name.padEnd(38) +
    cells.map((cell, i) => cell.padStart(Math.max(6, headings[i]?.length ?? 0) + 2)).join('');
  const formatStepLine = (name: string, selectedSteps: readonly Step[]): string =>
    formatLine(
      name,
      computeMeans(selectedSteps).map((ms) => ms.toFixed(2)),
    );
  const [totalMs = 0] = computeMeans(steps);
  return [
    formatLine(`${title}, mean ms`, headings),
    ...[...new Set(steps.map(({ name }) => name))].map((name) =>
      formatStepLine(
        name,
        steps.filter((step) => step.name === name),
      ),
    ),
    formatStepLine('total', steps),
    formatLine(
      '',
      computeMeans(steps).map((ms) => `${Math.round((100 * ms) / totalMs)} %`),
    ),
  ].join('\n');
}
