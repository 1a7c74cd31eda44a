// Tests finding a node's disk problem, and giving up a start that waits for disk space.
import { ManualClock } from '@corral/kit/testing';
import { expect, it, vi } from 'vitest';
import { findDiskProblem, withDiskWatch } from '../../../src/daemon/controller/node-disks.js';
import { emptyView } from '../../../src/model/status/member-poller.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

/** Runs a start that takes 30 s. `isFullAtCheck` has the state of n1's disk at each check. */
async function watchSlowStart(isFullAtCheck: boolean[]): Promise<unknown> {
  const clock = new ManualClock();
  const disk = { problem: 'full', path: '/data/n1', mount: '/data' } as const;
  const options = {
    nodes: () =>
      Promise.resolve([nodeStatus('n1', isFullAtCheck.shift() === true ? { disk } : {})]),
    getHandle: () => new MemoryNode(testPlan().nodes[0]!),
    clock,
    signal: new AbortController().signal,
  };
  const outcome = withDiskWatch(options, (signal) => clock.sleep(30_000, { signal })).then(
    () => 'started',
    (error: unknown) => error,
  );
  for (let second = 0; second < 30; second += 1) await clock.advance(1_000);
  return outcome;
}

it('gives up a start while a disk stays full, and names the disk', async () => {
  expect(await watchSlowStart([true, true])).toMatchObject({
    code: 'E_DISK_LOW',
    message: 'the disk of n1 is full (/data): the store cannot save writes',
    remedies: ['df -h /data  # then free some space on that disk'],
  });
});

it('keeps waiting if a disk is full only briefly', async () => {
  expect(await watchSlowStart([true, false, true])).toBe('started');
});

it.each([
  'EIO: i/o error, fdatasync',
  'cp: error writing 0.wal: Input/output error',
  'failed to save Raft hard state and entries: sync 0.wal: input/output error',
])('reports a failed disk if a member has exited after logging "%s"', async (line) => {
  const node = new MemoryNode(testPlan().nodes[0]!);
  const root = createTempDir();
  expect(await findDiskProblem(node, root, emptyView), 'without the line').toBeUndefined();
  vi.spyOn(node, 'lastLogLines').mockResolvedValue(['became follower at term 2', line]);

  expect(await findDiskProblem(node, root, emptyView)).toMatchObject({
    problem: 'failed',
    path: `${root}/var/lib/etcd2`,
  });
  const raft = { role: 'follower', term: 2, commit: 5, applied: 5 } as const;
  expect(await findDiskProblem(node, root, { ...emptyView, raft }), 'responding').toBeUndefined();
  const slowView = { ...emptyView, slowToAnswer: true } as const;
  expect(await findDiskProblem(node, root, slowView), 'slow').toBeUndefined();
});
