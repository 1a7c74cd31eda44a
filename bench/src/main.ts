// The `npm run bench` command.
import { execFileSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { cpus, loadavg, release, tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { errorMessage } from '@corral/kit';
import { killAllChildren } from './harness/child-processes.js';
import { measureComponents } from './components.js';
import { findRegressions, formatRegression } from './regressions.js';
import { explainSlowest } from './probes/slowest.js';
import { showTrace } from './probes/trace.js';
import { parseOptions, usage, formatUsageError } from './options.js';
import type { BenchOptions } from './options.js';
import { buildCommit, resolveCommit } from './build-commit.js';
import { renderJson, renderMarkdown, renderChart, renderTable } from './report.js';
import type { RunInfo, BenchmarkResult } from './report.js';
import type { BenchContext, Metric, PerSide } from './harness/benchmark.js';
import { putCall } from './benchmarks/v3.js';
import {
  BenchCluster,
  createCorralSide,
  environment,
  findNewestEtcdSide,
} from './harness/bench-cluster.js';
import type { Api, Side } from './harness/bench-cluster.js';

const { stdout, stderr } = process;
const repoRoot = join(import.meta.dirname, '../..');
const missingProgramExitCode = 5;
const corralSide = createCorralSide('corral', repoRoot);
/**
 * Returns the implementation to compare Corral with (etcd or another commit), or undefined if the
 * host has none for `api`.
 */
type FindOtherSide = (api: Api) => Side | undefined;

function prepareOtherSides({ against }: BenchOptions, dir: string): FindOtherSide {
  if (against === undefined) {
    const sides = { v2: findNewestEtcdSide('v2'), v3: findNewestEtcdSide('v3') };
    return (api) => sides[api];
  }
  const clone = resolve(process.env['INIT_CWD'] ?? '.', against);
  if (existsSync(join(clone, 'node_modules/.bin/corral'))) {
    const cloneSide = createCorralSide(basename(clone), clone);
    return () => cloneSide;
  }
  const name = resolveCommit(against);
  const tree = join(dir, 'tree');
  stderr.write(`building ${name}\n`);
  buildCommit(name, tree);
  const side = createCorralSide(name, tree);
  return () => side;
}

async function runBenchmarks(
  options: BenchOptions,
  findOtherSide: FindOtherSide,
  dir: string,
  onResult: (results: readonly BenchmarkResult[]) => void = () => undefined,
): Promise<readonly BenchmarkResult[]> {
  let shared: { readonly api: Api; readonly clusters: PerSide<BenchCluster> } | undefined;
  const startBoth = async (api: Api, sides: PerSide<Side>): Promise<PerSide<BenchCluster>> => {
    const sharedDir = mkdtempSync(join(dir, 'warm-'));
    const start = (side: Side): Promise<BenchCluster> =>
      BenchCluster.start({ side, dir: sharedDir, api });
    return [await start(sides[0]), await start(sides[1])];
  };
  const stopBoth = async (): Promise<void> => {
    for (const cluster of shared?.clusters ?? []) await cluster.stop();
    shared = undefined;
  };
  const results: BenchmarkResult[] = [];
  try {
    for (const benchmark of options.benchmarks) {
      const log = (text: string): void => void stderr.write(`${benchmark.id.padEnd(12)} ${text}\n`);
      const otherSide = findOtherSide(benchmark.api ?? 'v2');
      if (otherSide === undefined) {
        log('skipped: no etcd on PATH has the v2 API');
        continue;
      }
      const sides: PerSide<Side> = [corralSide, otherSide];
      const benchmarkDir = join(dir, benchmark.id);
      mkdirSync(benchmarkDir, { recursive: true });
      if (benchmark.usesSharedClusters !== true) await stopBoth();
      const context: BenchContext = {
        sides,
        dir: benchmarkDir,
        rounds: options.rounds,
        seconds: options.seconds,
        scale: options.scale,
        log,
        getSharedClusters: async (api) => {
          if (shared?.api !== api) {
            await stopBoth();
            shared = { api, clusters: await startBoth(api, sides) };
          }
          return shared.clusters;
        },
      };
      const metrics = await benchmark.run(context);
      if (metrics.length === 0) continue;
      // Goals are defined relative to etcd, so drop them when comparing with another commit.
      const reportedMetrics = options.against === undefined ? metrics : metrics.map(withoutGoal);
      const result = {
        id: benchmark.id,
        what: benchmark.description,
        etcd: otherSide.version,
        figures: reportedMetrics,
      };
      results.push(result);
      onResult(results);
      rmSync(benchmarkDir, { recursive: true, force: true });
      if (options.benchmarks.length > 1)
        stderr.write(renderTable([result], [corralSide.name, otherSide.name]));
    }
  } finally {
    await stopBoth();
  }
  return results;
}

/** Reruns the benchmarks that exceed `--tolerance`, and returns those that exceed it again. */
async function confirmRegressions(
  results: readonly BenchmarkResult[],
  { benchmarks, tolerance }: BenchOptions,
  rerun: (benchmarks: BenchOptions['benchmarks']) => Promise<readonly BenchmarkResult[]>,
): Promise<readonly BenchmarkResult[]> {
  const suspected = tolerance === undefined ? [] : findRegressions(results, tolerance);
  if (tolerance === undefined || suspected.length === 0) return [];
  for (const result of suspected) stderr.write(`${formatRegression(result)}: measuring again\n`);
  const ids = suspected.map(({ id }) => id);
  return findRegressions(await rerun(benchmarks.filter(({ id }) => ids.includes(id))), tolerance);
}

function withoutGoal({ what, unit, values }: Metric): Metric {
  return { what, unit, values };
}

/** Each entry is a program and its Debian package. */
function listRequiredPrograms({ kind, against }: BenchOptions): (readonly [string, string])[] {
  if (kind === 'trace') return [];
  const etcd = kind === 'rows' && against === undefined ? [['etcd', 'etcd-server'] as const] : [];
  return [['wrk', 'wrk'], ['h2load', 'nghttp2-client'], ...etcd];
}

async function main(options: BenchOptions): Promise<number> {
  const missing = listRequiredPrograms(options).find(([program]) => !isInstalled(program));
  if (missing !== undefined) {
    const [program, debianPackage] = missing;
    stderr.write(`${program} is not installed: apt-get install ${debianPackage}\n`);
    return missingProgramExitCode;
  }
  if (options.kind === 'components') {
    await measureComponents((line) => stdout.write(`${line}\n`));
    return 0;
  }
  const loadAverage = loadavg()[0] ?? 0;
  // Resolve the commit now, because HEAD may move during the run.
  const commit = resolveCommit('HEAD');
  const dir = mkdtempSync(join(tmpdir(), 'corral-bench-'));
  const cleanUp = (): void => {
    killAllChildren();
    rmSync(dir, { recursive: true, force: true, maxRetries: 9 });
  };
  for (const [signal, code] of [
    ['SIGINT', 130],
    ['SIGTERM', 143],
  ] as const) {
    process.once(signal, () => {
      cleanUp();
      process.exit(code);
    });
  }
  try {
    if (options.kind === 'trace' || options.kind === 'slowest') {
      const inspect = { trace: showTrace, slowest: explainSlowest }[options.kind];
      stdout.write(await inspect(putCall, dir, options.rounds * options.seconds));
      return 0;
    }
    const findOtherSide = prepareOtherSides(options, dir);
    const otherSide = findOtherSide('v3');
    if (otherSide === undefined) throw new Error('there is no real etcd on PATH');
    const runInfo: RunInfo = {
      sides: [corralSide.name, otherSide.name],
      commit,
      date: new Date().toISOString().slice(0, 10),
      host: `Node ${process.version}, Linux ${release()}, ${cpus().length} cores`,
      load: loadAverage,
      rounds: options.rounds,
      seconds: options.seconds,
    };
    // Save after each benchmark, so that an interrupted run keeps its results.
    const results = await runBenchmarks(options, findOtherSide, dir, (resultsSoFar) => {
      if (options.outputDir !== undefined) writeResults(options.outputDir, resultsSoFar, runInfo);
    });
    if (results.length === 0) return missingProgramExitCode;
    stdout.write(
      options.json ? renderJson(results, runInfo) : `\n${renderTable(results, runInfo.sides)}`,
    );
    const regressions = await confirmRegressions(results, options, (benchmarks) => {
      const rerunOptions = { ...options, benchmarks, rounds: 2 * options.rounds };
      return runBenchmarks(rerunOptions, findOtherSide, join(dir, 'again'));
    });
    for (const result of regressions) stderr.write(`${formatRegression(result)}\n`);
    return regressions.length > 0 ? 9 : 0;
  } finally {
    cleanUp();
  }
}

function writeResults(dir: string, results: readonly BenchmarkResult[], runInfo: RunInfo): void {
  mkdirSync(dir, { recursive: true });
  writeFileSync(join(dir, 'results.json'), renderJson(results, runInfo));
  writeFileSync(join(dir, 'results.svg'), renderChart(results, runInfo.sides));
  writeFileSync(join(dir, 'results.md'), renderMarkdown(results, runInfo, 'results.svg'));
}

function isInstalled(program: string): boolean {
  try {
    execFileSync('which', [program], { stdio: 'ignore', env: environment });
    return true;
  } catch {
    return false;
  }
}

let options: BenchOptions | 'help' | undefined;
try {
  options = parseOptions(process.argv.slice(2));
} catch (error) {
  stderr.write(formatUsageError(error));
  process.exitCode = 2;
}
if (options === 'help') stdout.write(usage);
else if (options !== undefined) {
  try {
    process.exitCode = await main(options);
  } catch (error) {
    stderr.write(`${errorMessage(error)}\n`);
    process.exitCode = 1;
  }
}
