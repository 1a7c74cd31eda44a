// Tests that a check without a result never leaves a cluster healthy, and that a single timeout does.
import { notObserved, observed, systemClock } from '@corral/kit';
import { expect, it, vi } from 'vitest';
import { DamageTracker } from '../../../src/daemon/controller/node-damage.js';
import { StatusCollector } from '../../../src/daemon/controller/status-collector.js';
import type { NodeHandle } from '../../../src/model/runtime/runtime.js';
import { MembershipTracker } from '../../../src/model/status/membership-tracker.js';
import { describeProblems, summarizeUnconfirmed } from '../../../src/model/status/problems.js';
import type { StoreAdapter } from '../../../src/model/store-adapters/store-adapter.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { MemoryNode, MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

type Check = 'units' | 'mounts' | 'member list';

/** A cluster with one member and a healthy worker. `failures` holds how many more times each check of the member times out. */
function createFixture(failures: Partial<Record<Check, number>>) {
  const mount = [{ nodes: 'all', source: import.meta.dirname, path: '/app', isWritable: false }];
  const plan = { ...testPlan({ central: 1, workers: 1 }), mount };
  const fake = { faults: [] as string[], needsPassword: false };
  const fails = (check: Check): boolean => (failures[check] = (failures[check] ?? 0) - 1) >= 0;
  const timeout = notObserved('no response within 1 s');
  const handles = plan.nodes.map((node): NodeHandle => {
    const info = { state: 'running', pid: 1, container: 'c', root: null, units: [] } as const;
    if (node.role === 'worker')
      return Object.assign(new MemoryNode(node), { inspect: () => Promise.resolve(info) });
    return Object.assign(new MemoryNode(node), {
      clientUrls: ['n1'],
      inspect: () =>
        Promise.resolve({ ...info, missingUnits: fails('units') ? timeout : undefined }),
      listReplacedMounts: () => Promise.resolve(fails('mounts') ? timeout : observed([])),
    });
  });
  const store: StoreAdapter = {
    ...v2Adapter,
    getRaftStatus: () =>
      Promise.resolve({
        role: 'leader',
        term: 2,
        commit: 5,
        applied: 5,
        memberId: '1',
        leaderId: '1',
      }),
    listMembers() {
      if (fake.needsPassword)
        return Promise.resolve({ kind: 'refused', reason: 'no user', isFinal: true });
      const value = [{ id: '1', name: 'n1', peerUrls: [], clientUrls: [] }];
      return Promise.resolve(fails('member list') ? undefined : { kind: 'done', value });
    },
  };
  const collector = new StatusCollector({
    runtime: new MemoryRuntime(),
    store,
    membership: new MembershipTracker(systemClock, store),
    damage: new DamageTracker(systemClock),
    clock: systemClock,
    getPlan: () => plan,
    getTimings: () => ({ total: 0, steps: [] }),
    listWarnings: () => [],
    listFaults: () => fake.faults,
    findDiskFault: () => undefined,
    findPortProblem: () => undefined,
  });
  const collect = async (isThorough = true): Promise<readonly string[]> => {
    const status = await collector.collect(handles, (handle) => handle.inspect(), isThorough);
    return [status.state, ...describeProblems(status), ...summarizeUnconfirmed(status)];
  };
  return { fake, handles, collect };
}

const checks = ['units', 'mounts', 'member list'] as const;

it.for(checks)('is not healthy until the %s can be checked', async (check) => {
  const { collect } = createFixture({ [check]: 6 });
  const degraded = ['degraded', `${check} on n1 could not be checked: no response within 1 s`];

  expect(await collect()).toEqual(degraded);
  // A failure that has been reported is not retried, so that it does not delay every status.
  expect(await collect()).toEqual(degraded);
  expect(await collect()).toEqual(['healthy']);
});

it.for(checks)(
  'stays healthy if the check of the %s succeeds at the fifth attempt',
  async (check) => {
    expect(await createFixture({ [check]: 4 }).collect()).toEqual(['healthy']);
  },
);

it.for(checks)('neither lists nor retries a check of the %s during a fault', async (check) => {
  const failures = { [check]: 9 };
  const { fake, collect } = createFixture(failures);
  fake.faults = ['clock'];

  expect(await collect()).toEqual(['degraded']);
  expect(failures[check]).toBe(8);
});

it('names a member list that needs a password, but stays healthy', async () => {
  const { fake, collect } = createFixture({});
  fake.needsPassword = true;

  expect(await collect()).toEqual(['healthy', 'member list not confirmed on n1']);
});

it('queries only the node with the failed check again', async () => {
  const { handles, collect } = createFixture({ units: 1 });
  const spies = handles.map((handle) => vi.spyOn(handle, 'inspect'));

  await collect();

  expect(spies.map(({ mock }) => mock.lastCall)).toEqual([
    [{ units: true, fresh: true }],
    [{ units: true, asTold: true }],
  ]);
});

it('says that a quick status has skipped checks', async () => {
  const { collect } = createFixture({ mounts: 9, 'member list': 9 });

  expect(await collect(false)).toEqual(['healthy', 'services not checked']);
});
