// Limits the memory of one member with cgroups. For a process node the cgroup is created directly,
// and for a container Docker sets the limit.
import { accessSync, constants, existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RuntimeKind } from '@corral/cluster';
import { docker } from '../../../support/on-engine.js';
import { storePid } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { until } from '../stage/until.js';

/** cgroup v1 has a separate hierarchy for each resource (cgroups(7)). */
const tree = '/sys/fs/cgroup/memory';
/** Prints a container's memory usage in bytes from inside it, with either cgroup v2 or v1. */
const usage =
  'cat /sys/fs/cgroup/memory.current 2>/dev/null || cat /sys/fs/cgroup/memory/memory.usage_in_bytes';

export function memoryLimitMissing(runtime: RuntimeKind): string | undefined {
  if (runtime === 'docker') return undefined;
  if (!existsSync(tree)) return 'this host does not have cgroup v1';
  try {
    accessSync(tree, constants.W_OK);
    mkdirSync(join(tree, 'corral-probe'));
    rmdirSync(join(tree, 'corral-probe'));
    return undefined;
  } catch {
    return 'creating a cgroup requires root';
  }
}

/**
 * Limits a member to `mebibytes` more than it currently uses. The limit lasts until the member
 * restarts (process runtime) or the scenario ends (Docker runtime).
 */
export async function limitMemory(stage: Stage, node: string, mebibytes: number): Promise<void> {
  const { container } = await stage.cluster.resolve(node);
  stage.broke(`memory limited to ${mebibytes} MiB more`);
  if (container !== null) {
    const limit = (most: string): string =>
      docker('update', '-m', most, '--memory-swap', most, container);
    const used = docker('exec', container, 'sh', '-c', usage);
    limit(String(Number.parseInt(used, 10) + mebibytes * 1024 * 1024));
    stage.undo(() => Promise.resolve(limit('64g')));
    return;
  }
  const group = join(tree, `corral-${process.pid}-${node}`);
  mkdirSync(group);
  // Memory that the process already uses stays charged to its old cgroup, so this limit covers only
  // new allocations.
  writeFileSync(join(group, 'memory.limit_in_bytes'), String(mebibytes * 1024 * 1024));
  writeFileSync(join(group, 'cgroup.procs'), String(await storePid(stage, node)));
  stage.undo(async () => {
    await stage.cluster.act(node, 'restart');
    // A cgroup cannot be removed until its processes have fully exited.
    await until(`${group} to be empty`, () => isRemoved(group), 5_000);
  });
}

function isRemoved(group: string): boolean {
  try {
    rmdirSync(group);
    return true;
  } catch {
    return !existsSync(group);
  }
}
