// Limits the memory of one member with cgroups. For a process node the cgroup is created directly,
// and for a container Docker sets the limit.
import { accessSync, constants, existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RuntimeKind } from '@corral/cluster';
import { docker } from '../../../support/docker.js';
import { findMemberPid } from '../harness/process-info.js';
import type { ScenarioContext } from '../harness/context.js';
import { waitUntil } from '../harness/polling.js';

/** The root of the cgroup v1 memory hierarchy. See cgroups(7). */
const memoryCgroupRoot = '/sys/fs/cgroup/memory';
/** Prints a container's memory usage in bytes, under cgroup v1 or v2. */
const readUsageScript =
  'cat /sys/fs/cgroup/memory.current 2>/dev/null || cat /sys/fs/cgroup/memory/memory.usage_in_bytes';

export function memoryLimitSkipReason(runtime: RuntimeKind): string | undefined {
  if (runtime === 'docker') return undefined;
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

/**
 * Limits a member to `mebibytes` more than it currently uses. The limit lasts until the member
 * restarts (process runtime) or the scenario ends (Docker runtime).
 */
export async function limitMemory(
  context: ScenarioContext,
  node: string,
  mebibytes: number,
): Promise<void> {
  const { container } = await context.cluster.resolve(node);
  context.recordFault(`memory limited to ${mebibytes} MiB more`);
  if (container !== null) {
    const setLimit = (limit: string): string =>
      docker('update', '-m', limit, '--memory-swap', limit, container);
    const usedBytes = docker('exec', container, 'sh', '-c', readUsageScript);
    setLimit(String(Number.parseInt(usedBytes, 10) + mebibytes * 1024 * 1024));
    context.defer(() => Promise.resolve(setLimit('64g')));
    return;
  }
  const cgroupDir = join(memoryCgroupRoot, `corral-${process.pid}-${node}`);
  mkdirSync(cgroupDir);
  // Memory that the process already uses stays charged to its old cgroup, so this limit covers only
  // new allocations.
  writeFileSync(join(cgroupDir, 'memory.limit_in_bytes'), String(mebibytes * 1024 * 1024));
  writeFileSync(join(cgroupDir, 'cgroup.procs'), String(await findMemberPid(context, node)));
  context.defer(async () => {
    await context.cluster.act(node, 'restart');
    // A cgroup cannot be removed until its processes have fully exited.
    await waitUntil(`${cgroupDir} to be empty`, () => tryRemoveCgroup(cgroupDir), 5_000);
  });
}

function tryRemoveCgroup(cgroupDir: string): boolean {
  try {
    rmdirSync(cgroupDir);
    return true;
  } catch {
    return !existsSync(cgroupDir);
  }
}
