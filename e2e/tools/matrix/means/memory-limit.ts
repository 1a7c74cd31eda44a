// A limit for the memory of one node's store, kept by the kernel: control groups, by hand for a plain
// process, by the engine for a container.
import { accessSync, constants, existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RuntimeKind } from '@corral/cluster';
import { docker } from '../../../support/on-engine.js';
import { storePid } from '../stage/process-facts.js';
import type { Stage } from '../stage/stage.js';
import { until } from '../stage/until.js';

/** (cgroups(7): version 1 has a tree for each resource) */
const tree = '/sys/fs/cgroup/memory';
/** In bytes, as a container sees itself with control groups of version 2 or 1. */
const usage =
  'cat /sys/fs/cgroup/memory.current 2>/dev/null || cat /sys/fs/cgroup/memory/memory.usage_in_bytes';

export function memoryLimitMissing(runtime: RuntimeKind): string | undefined {
  if (runtime === 'docker') return undefined;
  if (!existsSync(tree)) return 'this machine has no control groups of version 1';
  try {
    accessSync(tree, constants.W_OK);
    mkdirSync(join(tree, 'corral-probe'));
    rmdirSync(join(tree, 'corral-probe'));
    return undefined;
  } catch {
    return 'control groups need root';
  }
}

/**
 * Lets a store take so much more than it has; until it is started again (a process), or the row ends (a
 * container).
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
  // What a process has already stays on the account of its old group.
  writeFileSync(join(group, 'memory.limit_in_bytes'), String(mebibytes * 1024 * 1024));
  writeFileSync(join(group, 'cgroup.procs'), String(await storePid(stage, node)));
  stage.undo(async () => {
    await stage.cluster.act(node, 'restart');
    // The kernel counts the processes of a group until they are quite gone.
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
