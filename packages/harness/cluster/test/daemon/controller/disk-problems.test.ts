// Tests which disk problem is blamed on an injected fault, and how a start reacts to disk problems.
import { symlinkSync } from 'node:fs';
import type { FaultRecord } from '@corral/check';
import { ClusterError, errorMessage } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import {
  findDiskFault,
  findDiskProblem,
  findStoreDiskFault,
  hasWorkingDisk,
  waitUnlessDiskFails,
  withDiskWatch,
} from '../../../src/daemon/controller/node-disks.js';
import type { DiskFault } from '../../../src/daemon/controller/node-disks.js';
import type { ClusterPlan } from '../../../src/model/plan/cluster-plan.js';
import { findMountPoint } from '../../../src/model/status/disk-check.js';
import { emptyView } from '../../../src/model/status/member-poller.js';
import type { MemberView } from '../../../src/model/status/member-poller.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import type { NodeStatus } from '../../../src/model/status/status.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';
import { createTempDir } from '../../support/temp-dir.js';

type Effect = {
  readonly node?: string;
  readonly delayMs?: number;
  readonly full?: true;
  readonly error?: true;
};

const plan = testPlan({ central: 3 });
const path = '/var/lib/etcd2';
const toFaults = (...effects: readonly Effect[]): readonly FaultRecord[] =>
  effects.map((effect, index) => ({
    id: index + 1,
    spec: { kind: 'disk', node: 'n1', ...effect },
    since: '',
    until: null,
  }));
const inject = (...effects: readonly Effect[]) => findDiskFault(toFaults(...effects), 'n1', 'x');

function createNode(log: readonly string[] = [], state = 'running'): MemoryNode {
  const lastLogLines = (count: number) => Promise.resolve(log.slice(-count));
  return Object.assign(new MemoryNode(plan.nodes[0]!), { state, lastLogLines });
}

it.each<[Effect[], DiskFault | undefined]>([
  [[{ node: 'n2', full: true }], undefined],
  [
    [{ delayMs: 1 }],
    { fault: 1, remedy: 'corral fault heal 1 -n x', problem: undefined, isError: false },
  ],
  [
    [{ delayMs: 2_999 }],
    { fault: 1, remedy: 'corral fault heal 1 -n x', problem: undefined, isError: false },
  ],
  [
    [{ delayMs: 1_000 }, { delayMs: 2_000 }],
    { fault: 1, remedy: 'corral fault heal n1 -n x', problem: 'stalled', isError: false },
  ],
  [
    [{ node: 'n2', error: true }, { full: true }],
    { fault: 2, remedy: 'corral fault heal 2 -n x', problem: 'full', isError: true },
  ],
  [
    [{ full: true }, { error: true }],
    { fault: 2, remedy: 'corral fault heal n1 -n x', problem: 'failed', isError: true },
  ],
])('combines the faults %j', (effects, fault) => {
  expect(inject(...effects)).toEqual(fault);
});

describe('the effect of a fault on etcd', () => {
  const realEtcd = { etcd: {} as NonNullable<ClusterPlan['etcd']> };
  const onDisk = { disk: [{ target: 'n2', path, bytes: 1 }] } as const;

  it.each<[string, Partial<ClusterPlan>, Effect, string | undefined]>([
    ["reaches Corral's etcd without a disk", {}, { full: true }, 'full'],
    ['misses a real etcd without a disk', realEtcd, { full: true }, 'missed'],
    ['reaches a real etcd on a disk', { ...realEtcd, ...onDisk }, { error: true }, 'failed'],
    ['is not certain on a full disk', onDisk, { full: true }, undefined],
    ['is limited to its node', onDisk, { node: 'n1', full: true }, 'missed'],
    [
      'is assumed for a node that has left the plan',
      { ...onDisk, nodes: [] },
      { full: true },
      'full',
    ],
  ])('%s', (_, overrides, effect, problem) => {
    const fault = findStoreDiskFault(
      toFaults({ node: 'n2', ...effect }),
      { ...plan, ...overrides },
      'n2',
    );

    expect(fault === undefined ? 'missed' : fault.problem).toBe(problem);
  });
});

describe("a member's disk problem", () => {
  const blamed = { path, fault: 1, remedy: 'corral fault heal 1 -n x' };
  const slow = inject({ delayMs: 1 });

  it.each<[string, DiskFault | undefined, MemberView['disk'], unknown]>([
    ['an unnoticed fault', inject({ error: true }), undefined, { ...blamed, problem: 'failed' }],
    ['a harmless delay', slow, undefined, undefined],
    ['a stall during a delay', slow, 'stalled', { ...blamed, problem: 'stalled' }],
    ['a full disk during a delay', slow, 'full', { path, problem: 'full' }],
    ['a filled disk', { ...slow!, isError: true }, 'full', { ...blamed, problem: 'full' }],
    ['a stall without a fault', undefined, 'stalled', { path, problem: 'stalled' }],
  ])('has the right cause for %s', async (_, fault, disk, problem) => {
    expect(await findDiskProblem(createNode(['EIO']), null, { ...emptyView, disk }, fault)).toEqual(
      problem,
    );
  });

  it('names the directory of the Raft log', async () => {
    const node = new MemoryNode({ ...plan.nodes[0]!, observedSettings: { ETCD_WAL_DIR: '/wal' } });

    expect(await findDiskProblem(node, null, { ...emptyView, disk: 'full' })).toMatchObject({
      path: '/wal',
    });
  });

  it("names the node's root if the directory cannot be resolved", async () => {
    const root = createTempDir();
    symlinkSync('var', `${root}/var`);

    expect(await findDiskProblem(createNode(['EIO']), root, emptyView)).toEqual({
      problem: 'failed',
      path: root,
      mount: findMountPoint(root),
    });
  });
});

it.each<[Partial<NodeStatus>, boolean]>([
  [{}, true],
  [{ raft: null }, false],
  [{ raft: null, name: 'n3' }, true],
  [{ raft: null, removed: true }, true],
  [{ raft: null, clientUrls: [] }, true],
  [{ raft: null, role: 'worker' }, true],
  [{ raft: null, role: 'worker', damage: {} as NonNullable<NodeStatus['damage']> }, false],
  [{ disk: { problem: 'full', path } }, false],
  [{ disk: { problem: 'full', path, fault: 1 } }, true],
])('whether the disk of a node with %j counts as working is %s', (overrides, isWorking) => {
  const nodes = [nodeStatus('n1'), nodeStatus('n2', { clientUrls: ['url'], ...overrides })];

  expect(hasWorkingDisk({ ...stoppedStatus(plan), nodes }, 'n2')).toBe(isWorking);
});

it.each<[Effect[], string, string, string]>([
  [[{ delayMs: 3_000 }], 'running', '', 'ends early'],
  [[{ delayMs: 3_000 }], 'killed', '', 'fails'],
  [[{ error: true }], 'running', 'EIO', 'ends early'],
  [[{ error: true }], 'running', '', 'ends with the boot'],
  [[{ error: true }], 'killed', 'EIO', 'fails'],
  [[{ delayMs: 1 }], 'running', 'EIO', 'fails'],
  [[], 'running', 'EIO', 'fails'],
])(
  'with the faults %j on a %s node that logs "%s", the wait for a failing boot %s',
  async (effects, state, line, expected) => {
    const clock = new ManualClock();
    let hasBootEnded = false;
    const booted = clock.sleep(1_000).then(() => {
      hasBootEnded = true;
      throw new Error('fails');
    });
    let checkCount = 0;
    const findFault = () => {
      checkCount += 1;
      return inject(...effects);
    };
    const outcome = waitUnlessDiskFails(booted, {
      handle: createNode([line], state),
      findFault,
      clock,
    }).then(() => (hasBootEnded ? 'ends with the boot' : 'ends early'), errorMessage);
    await clock.advance(500);
    await clock.advance(500);

    expect(await outcome).toBe(expected);
    checkCount = 0;
    await clock.advance(1_000);
    expect(checkCount, 'checks after the wait').toBe(0);
  },
);

describe('a watched start', () => {
  const timeout = new ClusterError('E_TIMEOUT', 'timed out');
  const withDisk = (problem: 'full' | 'read-only' | 'stalled', fault?: number) => ({
    disk: { problem, path, ...(fault !== undefined && { fault }) },
  });

  /** Returns the error of a start that fails after three checks of the disks. */
  async function watch(
    overrides: readonly Partial<NodeStatus>[],
    { log = ['ENOSPC'], error = timeout, signal = new AbortController().signal } = {},
  ): Promise<unknown> {
    const clock = new ManualClock();
    let checkCount = 0;
    const nodes = () => {
      checkCount += 1;
      return Promise.resolve(overrides.map((node, index) => nodeStatus(`n${index + 1}`, node)));
    };
    const outcome = withDiskWatch(
      { nodes, getHandle: () => createNode(log), clock, signal },
      async () => {
        await clock.sleep(17_000);
        throw error;
      },
    ).catch((reason: unknown) => reason);
    for (let check = 0; check < 4; check += 1) await clock.advance(5_000);
    await outcome;
    checkCount = 0;
    await clock.advance(5_000);
    expect(checkCount, 'checks after the start').toBe(0);
    return outcome;
  }

  it('is given up for a read-only disk', async () => {
    expect(await watch([{}, withDisk('read-only')])).toMatchObject({
      code: 'E_FOLDER_UNFIT',
      message: `the disk of n2 is read-only (${path}): the store cannot save writes`,
      details: { disks: [{ node: 'n2', problem: 'read-only', path }] },
    });
  });

  it('is not given up for a stall or an injected fault, but names them when it fails', async () => {
    expect(await watch([withDisk('stalled'), withDisk('full', 1)])).toMatchObject({
      code: 'E_DISK_LOW',
      message: `the disk of n1 is stalled (${path}), the disk of n2 is full (injected by fault #1): timed out`,
      cause: timeout,
    });
  });

  it('reads the log only of a running node that does not respond', async () => {
    const nodes = [{}, { raft: null }, { raft: null, state: 'killed' }] as const;

    expect(await watch(nodes, { log: ['EROFS', 'a', 'b'] })).toMatchObject({
      message: `the disk of n2 is read-only (${path}): timed out`,
    });
  });

  it.each<[string, NonNullable<Parameters<typeof watch>[1]>]>([
    ['the logged problem is old', { log: ['ENOSPC', 'a', 'b', 'c'] }],
    ['it was aborted', { signal: AbortSignal.abort() }],
    ['the error has another cause', { error: new ClusterError('E_PORT_TAKEN', 'taken') }],
  ])('keeps its error if %s', async (_, options) => {
    expect(await watch([{ raft: null }], options)).toBe(options.error ?? timeout);
  });
});
