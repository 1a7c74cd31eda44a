// Runs a range of seeds and sums up the results, either in this process or in a pool of child
// processes. Each child runs a small batch at a time and reports back.
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import type { SimOptions } from '../options/options.js';
import { profile } from '../options/profiles.js';
import type { ProfileName } from '../options/profiles.js';
import { runSeed } from './run.js';
import type { Failure } from './run.js';

export type SeedBatch = {
  readonly from: number;
  readonly to: number;
  readonly profile: ProfileName;
  /** Overrides for the settings that each seed chooses. */
  readonly world: Partial<SimOptions>;
};

export type Report = {
  readonly seeds: number;
  readonly virtualMs: number;
  readonly events: number;
  /**
   * The sum of the seeds' trace hashes. Identical runs have the same sum, regardless of which
   * process ran which seed.
   */
  readonly trace: number;
  readonly cpuMs: number;
  readonly counts: Readonly<Record<string, number>>;
  readonly failures: readonly Failure[];
};

const batchSize = 20;

export const emptyReport: Report = {
  seeds: 0,
  virtualMs: 0,
  events: 0,
  trace: 0,
  cpuMs: 0,
  counts: {},
  failures: [],
};

export function addReports(a: Report, b: Report): Report {
  const counts = { ...a.counts };
  for (const [name, n] of Object.entries(b.counts)) counts[name] = (counts[name] ?? 0) + n;
  return {
    seeds: a.seeds + b.seeds,
    virtualMs: a.virtualMs + b.virtualMs,
    events: a.events + b.events,
    trace: (a.trace + b.trace) >>> 0,
    cpuMs: a.cpuMs + b.cpuMs,
    counts,
    failures: [...a.failures, ...b.failures],
  };
}

export async function runBatch({
  from,
  to,
  profile: name,
  world: settings,
}: SeedBatch): Promise<Report> {
  const cpuAtStart = process.cpuUsage();
  const change = profile(name, settings);
  let total = emptyReport;
  for (let seed = from; seed <= to; seed += 1) {
    const { virtualMs, events, trace, counts, failure } = await runSeed(seed, { change });
    total = addReports(total, {
      seeds: 1,
      virtualMs,
      events,
      trace,
      cpuMs: 0,
      counts: Object.fromEntries(counts),
      failures: failure === undefined ? [] : [failure],
    });
  }
  const { user, system } = process.cpuUsage(cpuAtStart);
  return { ...total, cpuMs: (user + system) / 1000 };
}

/**
 * Runs seeds in `jobs` processes until all are done or `shouldContinue` returns false. Rejects if a
 * process exits unexpectedly.
 */
export async function runSeeds(options: {
  readonly range: SeedBatch;
  readonly jobs: number;
  readonly shouldContinue: () => boolean;
  readonly onReport: (report: Report) => void;
}): Promise<void> {
  const { range, jobs, shouldContinue, onReport } = options;
  let next = range.from;
  const takeBatch = (): SeedBatch | undefined => {
    if (next > range.to || !shouldContinue()) return undefined;
    const from = next;
    next = Math.min(range.to, from + batchSize - 1) + 1;
    return { ...range, from, to: next - 1 };
  };
  const children = Array.from({ length: jobs }, () => forkWorker());
  try {
    await Promise.all(children.map((child) => feedWorker(child, takeBatch, onReport)));
  } finally {
    for (const child of children) child.kill();
  }
}

function forkWorker(): ChildProcess {
  const { dirname } = import.meta;
  const script = `${dirname}/worker-main.js`;
  return fork(script, [], { execArgv: ['--max-semi-space-size=32'] });
}

function feedWorker(
  child: ChildProcess,
  takeBatch: () => SeedBatch | undefined,
  onReport: (report: Report) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const next = (): void => {
      const batch = takeBatch();
      if (batch === undefined) resolve();
      else child.send(batch);
    };
    child.on('message', (report: Report) => {
      onReport(report);
      next();
    });
    child.on('exit', (code, signal) => {
      reject(new Error(`a simulation process exited unexpectedly (${signal ?? code})`));
    });
    next();
  });
}
