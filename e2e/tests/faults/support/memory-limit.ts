// Limits the memory of one member with cgroups. For a process node the cgroup is created directly,
// and for a container Docker sets the limit.
import { accessSync, constants, existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Cluster } from '@corral/cluster';
import { expect } from 'corral/vitest';
import { docker } from '../../../support/docker.js';
import { findMemberPid } from '../../../support/member-process.js';
import { usesContainers } from './matrix-test.js';

/** The root of the cgroup v1 memory hierarchy. See cgroups(7). */
const memoryCgroupRoot = '/sys/fs/cgroup/memory';
/** Prints a container's memory usage in bytes, under cgroup v1 or v2. */
const readUsageScript =
  'cat /sys/fs/cgroup/memory.current 2>/dev/null || cat /sys/fs/cgroup/memory/memory.usage_in_bytes';

export function memoryLimitSkipReason(): string | undefined {
  if (usesContainers) return undefined;
  if (!existsSync(memoryCgroupRoot)) return 'this host does not have cgroup v1';
  try {
    accessSync(memoryCgroupRoot, constants.W_OK);
    mkdirSync(join(memoryCgroupRoot, 'corral-probe'));
    rmdirSync(join(memoryCgroupRoot, 'corral-probe'));
    return undefined;
  } catch {
    return 'creating a cgroup requires root';
  }
}

/** Limits a member to `mebibytes` more than it currently uses, until the result is disposed of. */
export async function limitMemory(
  cluster: Cluster,
  node: string,
  mebibytes: number,
): Promise<AsyncDisposable> {
  const { container } = await cluster.resolve(node);
  if (container !== null) {
    const setLimit = (limit: string): string =>
      docker('update', '-m', limit, '--memory-swap', limit, container);
    const usedBytes = docker('exec', container, 'sh', '-c', readUsageScript);
    setLimit(String(Number.parseInt(usedBytes, 10) + mebibytes * 1024 * 1024));
    return { [Symbol.asyncDispose]: () => Promise.resolve(void setLimit('64g')) };
  }
  const cgroupDir = join(memoryCgroupRoot, `corral-${process.pid}-${node}`);
  mkdirSync(cgroupDir);
  // Memory that the process already uses stays charged to its old cgroup, so this limit covers only
  // new allocations.
  writeFileSync(join(cgroupDir, 'memory.limit_in_bytes'), String(mebibytes * 1024 * 1024));
  writeFileSync(join(cgroupDir, 'cgroup.procs'), String(await findMemberPid(cluster, node)));
  return {
    async [Symbol.asyncDispose]() {
      await cluster.act(node, 'restart');
      // A cgroup cannot be removed until its processes have fully exited.
      await expect.poll(() => tryRemoveCgroup(cgroupDir)).toBe(true);
    },
  };
}

function tryRemoveCgroup(cgroupDir: string): boolean {
  try {
    rmdirSync(cgroupDir);
    return true;
  } catch {
    return !existsSync(cgroupDir);
  }
}
