// Runs a range of seeds and sums up the results, either in this process or in a pool of child
// processes. Each child runs a small batch at a time and reports back.
import { fork } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import type { SimOptions } from '../options/options.js';
import { profile } from '../options/profiles.js';
import type { ProfileName } from '../options/profiles.js';
import { runSeed } from './run.js';
import type { Failure } from './run.js';

export type Order = {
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

const seedsAtOnce = 20;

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
  for (const [what, n] of Object.entries(b.counts)) counts[what] = (counts[what] ?? 0) + n;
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

export async function runOrder({ from, to, profile: name, world }: Order): Promise<Report> {
  const begin = process.cpuUsage();
  const change = profile(name, world);
  let sum = emptyReport;
  for (let seed = from; seed <= to; seed += 1) {
    const { virtualMs, events, trace, counts, failure } = await runSeed(seed, { change });
    sum = addReports(sum, {
      seeds: 1,
      virtualMs,
      events,
      trace,
      cpuMs: 0,
      counts: Object.fromEntries(counts),
      failures: failure === undefined ? [] : [failure],
    });
  }
  const { user, system } = process.cpuUsage(begin);
  return { ...sum, cpuMs: (user + system) / 1000 };
}

/**
 * Runs seeds in `jobs` processes until all are done or `shouldContinue` returns false. Rejects if a
 * process exits unexpectedly.
 */
export async function runSeeds(options: {
  readonly order: Order;
  readonly jobs: number;
  readonly more: () => boolean;
  readonly onReport: (report: Report) => void;
}): Promise<void> {
  const { order, jobs, more, onReport } = options;
  let next = order.from;
  const take = (): Order | undefined => {
    if (next > order.to || !more()) return undefined;
    const from = next;
    next = Math.min(order.to, from + seedsAtOnce - 1) + 1;
    return { ...order, from, to: next - 1 };
  };
  const children = Array.from({ length: jobs }, () => start());
  try {
    await Promise.all(children.map((child) => work(child, take, onReport)));
  } finally {
    for (const child of children) child.kill();
  }
}

function start(): ChildProcess {
  const { dirname } = import.meta;
  const script = `${dirname}/worker-main.js`;
  return fork(script, [], { execArgv: ['--max-semi-space-size=32'] });
}

function work(
  child: ChildProcess,
  take: () => Order | undefined,
  onReport: (report: Report) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const next = (): void => {
      const order = take();
      if (order === undefined) resolve();
      else child.send(order);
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
