// The scenarios of commands-main.ts that run no single command: the failover suite, and an idle cluster.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { systemClock } from '@corral/kit';
import { environment } from '../harness/bench-cluster.js';
import { trackChild } from '../harness/child-processes.js';
import { CliCluster } from '../harness/cli-cluster.js';
import { listProcessTrees } from '../harness/resource-usage.js';
import { sum } from '../harness/statistics.js';
import type { Measure } from './commands.js';

/** V8 collects garbage several times after a process has become idle, which is not the cost to measure. */
const settleMs = 30_000;
const idleMs = 60_000;

export async function timeSuite(tree: string, measure: Measure): Promise<void> {
  const run = (...args: readonly string[]) => {
    const options = { cwd: tree, env: environment, maxBuffer: Infinity };
    const result = promisify(execFile)('npx', args, options);
    trackChild(result.child);
    return result;
  };
  await run('corral', 'image', 'build', 'node');
  await measure('Failover suite', () => run('vitest', 'run', '--project=failover'));
}

/** Returns the processor time of a default process cluster and its daemon in a minute, in seconds. */
export async function measureIdleCluster(tree: string): Promise<number> {
  using cluster = new CliCluster(tree);
  const { nodes } = await cluster.up('--runtime', 'process');
  const daemonPids = listProcessTrees(cluster.findRootPids(nodes)).map(
    ({ parentPid }) => parentPid,
  );
  const readCpuMs = (): number => sum(listProcessTrees(daemonPids), ({ cpuMs }) => cpuMs);
  await systemClock.sleep(settleMs);
  const before = readCpuMs();
  await systemClock.sleep(idleMs);
  return (readCpuMs() - before) / 1000;
}
