// Reads the cores, the memory and the limits that this process and its children may use.
import { readFileSync } from 'node:fs';
import { availableParallelism, cpus, totalmem } from 'node:os';
import { tryOrUndefined } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Capacity } from '../../model/runtime/capacity.js';

/**
 * Returns the host's resources, capped by this process's cgroup limits. `read` must return an empty string
 * for a missing file.
 */
export function readHostCapacity(read = readKernelFile): Capacity {
  const cgroups = read('/proc/self/cgroup');
  const quotas = [
    ...listCgroupDirs(cgroups, '').map((dir) => read(`${dir}/cpu.max`).split(' ')),
    ...listCgroupDirs(cgroups, 'cpu').map((dir) => [
      read(`${dir}/cpu.cfs_quota_us`),
      read(`${dir}/cpu.cfs_period_us`),
    ]),
  ].map(([quota, period]) => Number(quota) / Number(period));
  const memoryLimits = [
    ...listCgroupDirs(cgroups, '').map((dir) => read(`${dir}/memory.max`)),
    ...listCgroupDirs(cgroups, 'memory').map((dir) => read(`${dir}/memory.limit_in_bytes`)),
  ].map(Number);
  // Read the hard limit on open files, because Node raises its soft limit to the hard limit.
  const openFiles = /^Max open files +\S+ +(\d+)/m.exec(read('/proc/self/limits'))?.[1];
  return {
    cores: Math.min(availableParallelism(), ...quotas.filter((quota) => quota > 0)),
    memoryBytes: Math.min(totalmem(), ...memoryLimits.filter((limit) => limit > 0)),
    openFiles: openFiles === undefined ? undefined : Number(openFiles),
  };
}

/** The time that the host's cores have not been idle. Only the difference between two calls has a meaning. */
export function readBusyCpuMs(clock: Clock): number {
  return cpus().reduce((total, { times }) => total + clock.now() - times.idle, 0);
}

export function readSysctl(name: string): number | undefined {
  const text = readKernelFile(`/proc/sys/${name.replaceAll('.', '/')}`);
  return text === '' ? undefined : Number(text);
}

/**
 * Returns the directories of this process's cgroup and of its ancestors, whose limits apply too. `cgroups` is
 * the text of /proc/self/cgroup. For cgroup v2, pass an empty `controller`. See cgroups(7).
 */
function listCgroupDirs(cgroups: string, controller: string): readonly string[] {
  const entries = cgroups.split('\n').map((line) => line.split(':'));
  const path = entries.find(([, names]) => names?.split(',').includes(controller) === true)?.[2];
  const parts = ['/sys/fs/cgroup', controller, ...(path?.split('/') ?? [])].filter(Boolean);
  return parts.map((_, index) => parts.slice(0, index + 1).join('/'));
}

function readKernelFile(path: string): string {
  return tryOrUndefined(() => readFileSync(path, 'utf8')) ?? '';
}
