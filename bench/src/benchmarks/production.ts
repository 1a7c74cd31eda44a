// Benchmarks the production preset as workers are added: its boot, its idle cost, and `corral status`.
// etcd has no counterpart, so these rows have a second side only with --against.
import { spawnSync } from 'node:child_process';
import { cpus } from 'node:os';
import type { ClusterStatus, RuntimeKind } from '@corral/cluster';
import { errorMessage, poll, systemClock } from '@corral/kit';
import { runRounds, toMetric } from '../harness/benchmark.js';
import type { BenchContext, Benchmark, Metric, PerSide } from '../harness/benchmark.js';
import { CliCluster } from '../harness/cli-cluster.js';
import { listProcessTrees, readHostTicks, readPssMebibytes } from '../harness/resource-usage.js';
import { median, sum } from '../harness/statistics.js';

type Size = { readonly runtime: RuntimeKind; readonly workers: number };

/** A figure that was not measured stays infinite, so that a failed round never improves a median. */
const emptyResult = {
  failedBoots: 0,
  failedIdleClusters: 0,
  plainSeconds: Infinity,
  presetSeconds: Infinity,
  bootRatio: Infinity,
  registeredSeconds: Infinity,
  hostPercent: Infinity,
  workerPercent: Infinity,
  workerMebibytes: Infinity,
  statusSeconds: Infinity,
  statusRatio: Infinity,
};
type RoundResult = Readonly<typeof emptyResult>;

const presetFlags = ['--preset', 'production'];
const registrationTimeoutMs = 120_000;
const settleMs = 30_000;
const cpuWindowMs = 20_000;
const statusRuns = 5;
/** 15% of two cores, for 20 containers. */
const idleCoresMax = 0.3;

export const productionBenchmarks: readonly Benchmark[] = (['process', 'docker'] as const).flatMap(
  (runtime) =>
    [2, 20, 50].map((workers) => ({
      id: `${runtime}-${workers}`,
      description: `production preset, ${workers} workers as ${runtime === 'docker' ? 'containers' : 'processes'}`,
      api: 'v3',
      isLong: true,
      run: (context) => runProductionBenchmark({ runtime, workers }, context),
    })),
);

async function runProductionBenchmark(
  size: Size,
  context: BenchContext,
): Promise<readonly Metric[]> {
  const { sides, log } = context;
  if (size.runtime === 'docker' && spawnSync('docker', ['info']).status !== 0) {
    log('skipped: no Docker daemon responds');
    return [];
  }
  const [ours, theirs] = await runRounds(context, async (side, round) => {
    const { name, tree } = sides[side];
    if (tree === undefined) return [];
    const logSide = (text: string): void => log(`${name}: ${text}`);
    if (round === 0) await warmUp(tree, size, logSide);
    const result = await measureRound(tree, size, logSide);
    if (size.workers !== 50) return [result];
    const { statusSeconds } = await measureRound(tree, { ...size, workers: 2 }, logSide);
    if (statusSeconds === Infinity) return [result];
    return [{ ...result, statusRatio: result.statusSeconds / statusSeconds }];
  });
  return toMetrics(size, [ours.flat(), theirs.flat()]);
}

/** The first boot of a build may have to build the node image, and fills the caches. */
async function warmUp(tree: string, size: Size, log: BenchContext['log']): Promise<void> {
  using cluster = new CliCluster(tree);
  await cluster
    .time('up', ...toUpFlags({ ...size, workers: 1 }), ...presetFlags)
    .catch((error: unknown) => log(`the warm-up failed: ${errorMessage(error)}`));
}

async function measureRound(
  tree: string,
  size: Size,
  log: BenchContext['log'],
): Promise<RoundResult> {
  const result = { ...emptyResult };
  try {
    using plainCluster = new CliCluster(tree);
    result.plainSeconds = await plainCluster.time('up', ...toUpFlags(size));
  } catch (error) {
    log(`the boot without the preset failed: ${errorMessage(error)}`);
    result.failedBoots += 1;
  }
  using cluster = new CliCluster(tree);
  try {
    Object.assign(result, await bootPreset(cluster, size));
  } catch (error) {
    log(`the boot with the preset failed: ${errorMessage(error)}`);
    return { ...result, failedBoots: result.failedBoots + 1 };
  }
  if (result.failedBoots === 0) result.bootRatio = result.presetSeconds / result.plainSeconds;
  try {
    return { ...result, ...(await measureIdleCluster(cluster)) };
  } catch (error) {
    log(`the cluster failed after its boot: ${errorMessage(error)}`);
    return { ...result, failedIdleClusters: 1 };
  }
}

function toUpFlags({ runtime, workers }: Size): readonly string[] {
  return ['--runtime', runtime, '--workers', String(workers)];
}

async function bootPreset(cluster: CliCluster, size: Size): Promise<Partial<RoundResult>> {
  const startedAt = performance.now();
  const status = await cluster.up(...toUpFlags(size), ...presetFlags);
  const presetSeconds = (performance.now() - startedAt) / 1000;
  await poll(async () => (await areAllRegistered(status).catch(() => false)) || undefined, {
    clock: systemClock,
    what: 'a quorum, with all machines registered in fleet',
    timeoutMs: registrationTimeoutMs,
    intervalMs: 100,
  });
  return { presetSeconds, registeredSeconds: (performance.now() - startedAt) / 1000 };
}

async function areAllRegistered({ nodes }: ClusterStatus): Promise<boolean> {
  type Directory = { readonly key: string; readonly nodes?: readonly Directory[] };
  const path = '/v2/keys/_coreos.com/fleet/machines?recursive=true&quorum=true';
  const response = await fetch(`${nodes[0]?.clientUrls[0]}${path}`);
  const { node } = (await response.json()) as { readonly node?: Directory };
  const keys = node?.nodes?.flatMap((machine) => machine.nodes ?? []) ?? [];
  return keys.filter(({ key }) => key.endsWith('/object')).length === nodes.length;
}

async function measureIdleCluster(cluster: CliCluster): Promise<Partial<RoundResult>> {
  const [{ nodes }] = await Promise.all([cluster.status(), systemClock.sleep(settleMs)]);
  const workers = nodes.filter(({ role }) => role === 'worker');
  const rootPids = cluster.findRootPids(workers);
  const readWorkerCpuMs = (): number => sum(listProcessTrees(rootPids), ({ cpuMs }) => cpuMs);
  const [cpuMsBefore, hostBefore] = [readWorkerCpuMs(), readHostTicks()];
  await systemClock.sleep(cpuWindowMs);
  const [hostAfter, cpuMsAfter] = [readHostTicks(), readWorkerCpuMs()];
  const sizes = listProcessTrees(rootPids).flatMap(({ pid }) => readPssMebibytes(pid) ?? []);
  const { state } = await cluster.status();
  if (state !== 'healthy') throw new Error(`its state is ${state}`);
  const statusSeconds = [];
  for (let run = 0; run < statusRuns; run += 1) statusSeconds.push(await cluster.time('status'));
  return {
    hostPercent: (100 * (hostAfter.busy - hostBefore.busy)) / (hostAfter.total - hostBefore.total),
    workerPercent: (100 * (cpuMsAfter - cpuMsBefore)) / cpuWindowMs / workers.length,
    // Only root can read the memory of a container's processes.
    ...(sizes.length > 0 && { workerMebibytes: sum(sizes, Number) / workers.length }),
    statusSeconds: median(statusSeconds),
  };
}

function toMetrics(
  { runtime, workers }: Size,
  results: PerSide<readonly RoundResult[]>,
): readonly Metric[] {
  const figure = (name: string, unit: string, field: keyof RoundResult): Metric =>
    toMetric(results, name, unit, (result) => result[field]);
  // A median would hide a failure in a minority of the rounds.
  const failures = (what: string, field: keyof RoundResult): readonly Metric[] => {
    if (results.flat().every((result) => result[field] === 0)) return [];
    const total = (rounds: readonly RoundResult[]): readonly number[] =>
      rounds.length === 0 ? [] : [sum(rounds, (result) => result[field])];
    return [{ what, unit: '', values: [total(results[0]), total(results[1])], goal: { most: 0 } }];
  };
  const hasIdleGoal = runtime === 'docker' && workers === 20;
  const idleGoal = hasIdleGoal ? { most: (100 * idleCoresMax) / cpus().length } : undefined;
  return [
    figure('boot without the preset', 's', 'plainSeconds'),
    figure('boot with the preset', 's', 'presetSeconds'),
    { ...figure('boot with / without', '', 'bootRatio'), goal: { most: 1.5 } },
    figure('booted and all machines in fleet', 's', 'registeredSeconds'),
    { ...figure('idle CPU of the host, of all cores', '%', 'hostPercent'), goal: idleGoal },
    figure('idle CPU of a worker, of one core', '%', 'workerPercent'),
    figure('memory of a worker (PSS)', 'MiB', 'workerMebibytes'),
    figure('corral status', 's', 'statusSeconds'),
    ...(workers === 50
      ? [{ ...figure('corral status, 50 / 2 workers', '', 'statusRatio'), goal: { most: 3 } }]
      : []),
    ...failures('failed boots in all rounds', 'failedBoots'),
    ...failures('clusters that failed after the boot', 'failedIdleClusters'),
  ];
}
