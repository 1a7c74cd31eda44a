// Starves every node of a cluster with a CPU quota, which leaves the rest of the host alone. For a
// process node the cgroup is created directly, and for a container Docker sets the quota.
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { errorMessage, listProcessesWithVariable, systemErrorCode } from '@corral/kit';
import { docker } from '../../../support/docker.js';
import { pollNodes } from '../../../support/helpers.js';
import { usesContainers } from './matrix-test.js';

const isCgroupV2 = existsSync('/sys/fs/cgroup/cgroup.controllers');
const cgroupRoot = isCgroupV2 ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu';
const periodMicroseconds = 1_000_000;
/** Enough for a worker to keep sending requests, but not for a member to serve them. */
const quotaMicroseconds = 3_000;

export function cpuLimitSkipReason(): string | undefined {
  if (usesContainers) return undefined;
  const dir = join(cgroupRoot, `corral-${process.pid}-probe`);
  try {
    mkdirSync(dir);
    setQuota(dir, quotaMicroseconds);
    return undefined;
  } catch (error) {
    return `starving process nodes requires root and the CPU controller: ${errorMessage(error)}`;
  } finally {
    if (existsSync(dir)) rmdirSync(dir);
  }
}

export async function whileStarved(cluster: Cluster, work: () => Promise<void>): Promise<void> {
  await (usesContainers ? starveContainers : starveProcesses)(cluster, work);
}

async function starveContainers(cluster: Cluster, work: () => Promise<void>): Promise<void> {
  const { nodes } = await cluster.status({ units: false });
  const containers = nodes.flatMap(({ container }) => container ?? []);
  const update = (quota: number): string =>
    docker('update', `--cpu-period=${periodMicroseconds}`, `--cpu-quota=${quota}`, ...containers);
  try {
    update(quotaMicroseconds);
    await work();
  } finally {
    update(-1);
  }
}

async function starveProcesses(cluster: Cluster, work: () => Promise<void>): Promise<void> {
  const dirs = new Set<string>();
  try {
    for (const { pid, value } of listProcessesWithVariable('CORRAL_NODE')) {
      const [clusterDir, node] = value.split('#');
      if (clusterDir !== cluster.folder) continue;
      const dir = join(cgroupRoot, `corral-${process.pid}-${node}`);
      mkdirSync(dir, { recursive: true });
      dirs.add(dir);
      moveProcess(String(pid), dir);
    }
    for (const dir of dirs) setQuota(dir, quotaMicroseconds);
    await work();
  } finally {
    for (const dir of dirs) setQuota(dir, undefined);
    for (const dir of dirs)
      await pollNodes(`removing ${dir}`, () => Promise.resolve(tryRemoveCgroup(dir)));
  }
}

function setQuota(dir: string, microseconds: number | undefined): void {
  if (isCgroupV2) {
    writeFileSync(join(dir, 'cpu.max'), `${microseconds ?? 'max'} ${periodMicroseconds}`);
    return;
  }
  writeFileSync(join(dir, 'cpu.cfs_period_us'), String(periodMicroseconds));
  writeFileSync(join(dir, 'cpu.cfs_quota_us'), String(microseconds ?? -1));
}

/** Returns the processes to the test's cgroup, where they started. Fails if one forks meanwhile. */
function tryRemoveCgroup(dir: string): true | undefined {
  const pattern = isCgroupV2 ? /^0::(.*)$/m : /^\d+:[^:]*\bcpu\b[^:]*:(.*)$/m;
  const testCgroup = pattern.exec(readFileSync('/proc/self/cgroup', 'utf8'))?.[1] ?? '/';
  for (const pid of readFileSync(join(dir, 'cgroup.procs'), 'utf8').match(/\d+/g) ?? [])
    moveProcess(pid, join(cgroupRoot, testCgroup));
  try {
    rmdirSync(dir);
    return true;
  } catch (error) {
    if (systemErrorCode(error) === 'EBUSY') return undefined;
    throw error;
  }
}

function moveProcess(pid: string, dir: string): void {
  try {
    writeFileSync(join(dir, 'cgroup.procs'), pid);
  } catch (error) {
    if (systemErrorCode(error) !== 'ESRCH') throw error;
  }
}
