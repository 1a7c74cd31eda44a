// Benchmarks the dashboard. It measures its CPU cost for a cluster, how quickly it shows a
// failover, and whether it stays responsive with 60 nodes and 10,000 events.
//
//   npx nx run bench:page -- [--seconds 20] [--failovers 5] [--runtime docker]
//   npx nx run bench:page -- --picture docs/dashboard.png      takes a screenshot instead of measuring
//
// Requires Debian's Chromium.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Cluster } from '@corral/cluster';
import { systemClock } from '@corral/kit';
import { browserOptions } from '@corral/kit/testing';
import { chromium } from 'playwright-core';
import type { Browser, Page } from 'playwright-core';
import { median } from './harness/statistics.js';
import { readCpuMs } from './harness/bench-cluster.js';

const { values } = parseArgs({
  options: {
    seconds: { type: 'string', default: '20' },
    failovers: { type: 'string', default: '5' },
    runtime: { type: 'string', default: 'process' },
    picture: { type: 'string' },
  },
});
const settleMs = 3_000;
const fakeServer = join(
  import.meta.dirname,
  '../../packages/web/dashboard/test/support/serve-fake.js',
);
/** Long enough to fill the charts for a screenshot. */
const historyMs = 15_000;

async function main(): Promise<void> {
  const home = mkdtempSync(join(tmpdir(), 'corral-page-'));
  const runtime = values.runtime === 'docker' ? 'docker' : 'process';
  const nodes = { central: 3, workers: 2, cloudConfigs: {}, ignoreUnknown: false };
  const spec = { name: 'demo', runtime, ...nodes } as const;
  const cluster = await Cluster.up({ home, spec, environment: process.env });
  const browser = await chromium.launch(browserOptions);
  try {
    if (values.picture !== undefined) await takeScreenshot(cluster, browser, values.picture);
    else {
      await measureRealCluster(cluster, browser);
      await measureLargeCluster(browser);
    }
  } finally {
    await browser.close();
    await cluster.down();
    rmSync(home, { recursive: true, force: true });
  }
}

async function measureRealCluster(cluster: Cluster, browser: Browser): Promise<void> {
  await systemClock.sleep(settleMs);
  const coresWithoutDashboard = await measureCoreUsage(cluster.folder);
  const page = await openDashboard(cluster, browser);
  await systemClock.sleep(settleMs);
  const coresWithDashboard = await measureCoreUsage(cluster.folder);
  const percent = (cores: number): string => `${(cores * 100).toFixed(1)} %`;
  print(
    `an idle cluster of 3 + 2: ${percent(coresWithoutDashboard)} of a core, ${percent(coresWithDashboard)} with the dashboard open`,
  );
  const delaysMs: number[] = [];
  for (let i = 0; i < Number(values.failovers); i += 1)
    delaysMs.push(await measureFailoverDelay(cluster, page));
  print(
    `a new leader is displayed after ${median(delaysMs).toFixed(0)} ms, at most ${Math.max(...delaysMs)} ms`,
  );
}

/** Measures the main thread's CPU time and longest task. There is no user input, but new metrics arrive every second. */
async function measureLargeCluster(browser: Browser): Promise<void> {
  const server = spawn(process.execPath, [fakeServer, '0', 'large'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const [url] = (await once(server.stdout, 'data')) as [Buffer];
    const page = await browser.newPage({ viewport: { width: 1280, height: 860 } });
    await page.goto(url.toString().trim());
    await page.getByRole('status').filter({ hasText: 'Healthy' }).waitFor();
    await page.getByRole('button', { name: 'All', exact: true }).click();
    await systemClock.sleep(settleMs);
    const devtools = await page.context().newCDPSession(page);
    // Measure CPU time, which other processes on the machine do not inflate.
    await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
    const readPageCpuMs = async (): Promise<number> => {
      const { metrics } = await devtools.send('Performance.getMetrics');
      return (metrics.find(({ name }) => name === 'TaskDuration')?.value ?? NaN) * 1_000;
    };
    const cpuMsBefore = await readPageCpuMs();
    const longestTaskMs = await page.evaluate(
      async (ms) => {
        let longestMs = 0;
        new PerformanceObserver((list) => {
          for (const { duration } of list.getEntries()) longestMs = Math.max(longestMs, duration);
        }).observe({ type: 'longtask' });
        await new Promise((resolve) => setTimeout(resolve, ms));
        return longestMs;
      },
      Number(values.seconds) * 1_000,
    );
    const cpuMsPerUpdate = ((await readPageCpuMs()) - cpuMsBefore) / Number(values.seconds);
    const summary =
      longestTaskMs === 0 ? 'no task above 50 ms' : `a task of ${longestTaskMs.toFixed(0)} ms`;
    print(
      `60 nodes and 10,000 events, idle: ${cpuMsPerUpdate.toFixed(0)} ms of CPU time per update, ${summary}`,
    );
  } finally {
    server.kill();
  }
}

async function takeScreenshot(cluster: Cluster, browser: Browser, path: string): Promise<void> {
  const page = await openDashboard(cluster, browser);
  const workload = cluster.workload({ clients: 6, rate: 300 });
  await workload.start();
  await systemClock.sleep(historyMs);
  await measureFailoverDelay(cluster, page);
  await systemClock.sleep(historyMs);
  await page.getByRole('button', { name: 'Kill the leader' }).click();
  await page.getByRole('status').filter({ hasText: 'Degraded' }).waitFor();
  await systemClock.sleep(settleMs);
  await page.screenshot({ path });
  await workload.halt();
}

async function openDashboard(cluster: Cluster, browser: Browser): Promise<Page> {
  const page = await browser.newPage({ viewport: { width: 1280, height: 860 } });
  await page.goto(cluster.pageUrl ?? '');
  await page.getByRole('status').filter({ hasText: 'Healthy' }).waitFor();
  return page;
}

/** Measures the CPU usage of the daemon and its descendants, as a fraction of one core. */
async function measureCoreUsage(clusterDir: string): Promise<number> {
  const daemonPid = readdirSync('/proc').find(
    (pid) => /^\d+$/.test(pid) && readCommandLine(pid).includes(clusterDir),
  );
  const cpuMsBefore = processTreeCpuMs(Number(daemonPid));
  const startMs = systemClock.now();
  await systemClock.sleep(Number(values.seconds) * 1_000);
  return (processTreeCpuMs(Number(daemonPid)) - cpuMsBefore) / (systemClock.now() - startMs);
}

/** Returns an empty array if the process has exited. */
function readCommandLine(pid: string): readonly string[] {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('\0');
  } catch {
    return [];
  }
}

function processTreeCpuMs(pid: number): number {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return children.reduce((sum, child) => sum + processTreeCpuMs(Number(child)), readCpuMs(pid));
}

/**
 * Kills the leader, and returns how many milliseconds after the next election the dashboard shows
 * the new leader.
 */
async function measureFailoverDelay(cluster: Cluster, page: Page): Promise<number> {
  const { events } = await cluster.events();
  const lastElection = events.findLast((event) => event.kind === 'election');
  await page.getByRole('button', { name: 'Kill the leader' }).click();
  const displayedAtHandle = await page.waitForFunction(
    (term) => {
      const [, displayedTerm] =
        /became leader, term (\d+)/.exec(document.querySelector('.events')?.textContent ?? '') ??
        [];
      return Number(displayedTerm) > term ? Date.now() : undefined;
    },
    lastElection?.term ?? 0,
    { polling: 'raf' },
  );
  const displayedAt = (await displayedAtHandle.jsonValue()) ?? 0;
  const newEvents = await cluster.events(lastElection?.id);
  const election = newEvents.events.find((event) => event.kind === 'election');
  await cluster.heal();
  await cluster.waitFor.healthy();
  return displayedAt - (election?.at ?? displayedAt);
}

function print(text: string): void {
  process.stdout.write(`${text}\n`);
}

await main();
