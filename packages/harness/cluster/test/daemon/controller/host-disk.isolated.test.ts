// Tests that a full disk of the host is blamed for a process node's problem, but not for a container's.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { ClusterError } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { beforeEach, expect, it, vi } from 'vitest';
import { findDiskProblem, withDiskWatch } from '../../../src/daemon/controller/node-disks.js';
import { emptyView } from '../../../src/model/status/member-poller.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

const node = new MemoryNode(testPlan().nodes[0]!);

beforeEach(() => {
  const full = Object.assign(fs.statfsSync('.'), { bavail: 0, bfree: 0 });
  const spy = vi.spyOn(fs, 'statfsSync').mockReturnValue(full);
  syncBuiltinESMExports();
  return () => {
    spy.mockRestore();
    syncBuiltinESMExports();
  };
});

it('finds the full disk of a process node before its member reports it', async () => {
  expect(await findDiskProblem(node, createTempDir(), emptyView)).toMatchObject({
    problem: 'full',
  });
  expect(await findDiskProblem(node, null, emptyView), 'a container').toBeUndefined();
});

it('blames a failed start on the full disk of a node that is down', async () => {
  const status = nodeStatus('n1', { state: 'killed', root: createTempDir() });
  const options = {
    nodes: () => Promise.resolve([status]),
    getHandle: () => node,
    clock: new ManualClock(),
    signal: new AbortController().signal,
  };

  await expect(
    withDiskWatch(options, () => Promise.reject(new ClusterError('E_FAILED', 'exited'))),
  ).rejects.toThrow('the disk of n1 is full');
});
