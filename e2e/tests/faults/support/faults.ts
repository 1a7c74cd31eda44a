// Injects faults and confirms their effects, so that no test passes without its fault.
import type { Cluster } from '@corral/cluster';
import { expect } from 'corral/vitest';
import { findMemberPid, readProcessState } from '../../../support/member-process.js';
import { eventually } from './matrix-test.js';

/** Kills or pauses nodes together, and confirms the state of their etcd in the process table. */
export async function interrupt(
  cluster: Cluster,
  kind: 'kill' | 'pause',
  ...nodes: readonly string[]
): Promise<void> {
  const pids = await Promise.all(nodes.map((node) => findMemberPid(cluster, node)));
  await cluster[kind](nodes);
  for (const pid of pids)
    await expect.poll(() => readProcessState(pid)).toBe(kind === 'kill' ? 'gone' : 'paused');
}

export async function recover(cluster: Cluster): Promise<void> {
  await cluster.heal();
  await cluster.waitFor.healthy(eventually);
}

/** Waits until a member is further behind than a busy host could explain. */
export async function waitForLag(cluster: Cluster): Promise<void> {
  await cluster.waitFor.until(
    'a member to fall behind',
    ({ nodes }) => {
      const indexes = nodes.flatMap(({ raft }) => raft?.applied ?? []);
      return Math.max(...indexes) - Math.min(...indexes) > 200 || undefined;
    },
    eventually,
  );
}
