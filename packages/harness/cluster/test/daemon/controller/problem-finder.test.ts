// Tests which problems the status reports for members and workers, and when.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { ProblemFinder } from '../../../src/daemon/controller/problem-finder.js';
import type { NodeUnitInfo } from '../../../src/model/runtime/runtime.js';
import { describeProblems, summarizeUnconfirmed } from '../../../src/model/status/problems.js';
import { assessHealth } from '../../../src/model/status/status.js';
import type { NodeStatus } from '../../../src/model/status/status.js';
import { toUnitStatus } from '../../../src/model/status/unit-status.js';
import type { RaftStatus } from '../../../src/model/store-adapters/store-adapter.js';
import { MemoryNode } from '../../support/memory-runtime.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

type FakeNode = {
  /** Null for a member that does not respond. */
  member?: Partial<RaftStatus> | null;
  status?: Partial<NodeStatus>;
  units?: readonly NodeUnitInfo[];
  /** The IDs in the member's own list, or null if that request times out. */
  list?: readonly string[] | null;
  /** How many entries the member applies between two requests. */
  progress?: number;
  /** Whether the member stops responding after the next request. */
  isFailing?: boolean;
};

/** The cluster has the members n1 (the leader), n2 and n3, and the worker w1. Sleeping advances its time. */
function createFixture(fakes: Record<string, FakeNode>) {
  const plan = testPlan({ central: 3, workers: 1 });
  const time = { ms: 0 };
  const clock: Clock = {
    now: () => time.ms,
    wallTime: () => time.ms,
    sleep: (ms) => Promise.resolve(void (time.ms += ms)),
    setTimer: (...args) => systemClock.setTimer(...args),
    every: (...args) => systemClock.every(...args),
  };
  const query = (name: string): RaftStatus | 'none' => {
    const fake = (fakes[name] ??= {});
    if (fake.member === null || name === 'w1') return 'none';
    const { applied = 50, ...member } = fake.member ?? {};
    fake.member = { ...member, applied: applied + (fake.progress ?? 0) };
    if (fake.isFailing === true) fake.member = null;
    const role = name === 'n1' ? 'leader' : 'follower';
    return { role, term: 2, commit: 50, applied, memberId: name, leaderId: 'n1', ...member };
  };
  const listMembers = (name: string) => {
    if (fakes[name]?.list === null) return Promise.resolve(undefined);
    const ids = fakes[name]?.list ?? ['n1', 'n2', 'n3'];
    const value = ids.map((id) => ({ id, name: id, peerUrls: [], clientUrls: [] }));
    return Promise.resolve({ kind: 'done', value } as const);
  };
  const finder = new ProblemFinder({
    clock,
    getPlan: () => plan,
    store: { getRaftStatus: (name) => Promise.resolve(query(name)), listMembers },
  });
  const check = async (): Promise<readonly string[]> => {
    const observations = plan.nodes.map((node) => {
      const units = [
        { name: 'etcd2.service', state: 'active' },
        ...(fakes[node.name]?.units ?? []),
      ];
      const info = { state: 'running', pid: 1, container: null, root: null, units } as const;
      return { handle: new MemoryNode(node), info, result: query(node.name) };
    });
    const queried = observations.map(({ handle: { plan: node }, info, result }) =>
      nodeStatus(node.name, {
        role: node.role,
        memberId: node.name,
        clientUrls: node.role === 'central' ? [node.name] : [],
        raft: result === 'none' ? null : result,
        units: info.units.map(toUnitStatus),
        ...fakes[node.name]?.status,
      }),
    );
    const nodes = await finder.addProblems(
      { nodes: queried, otherMembers: [] },
      observations,
      true,
    );
    return [
      assessHealth(nodes).state,
      ...describeProblems({ nodes }),
      ...summarizeUnconfirmed({ nodes }),
    ];
  };
  return { check, time, finder };
}

describe('a member', () => {
  it.each<[string, FakeNode, RegExp]>([
    ['has stopped applying', { member: { applied: 40 } }, /on n3 has stopped applying .* 40/],
    ['receives nothing', { member: { commit: 40, applied: 40 } }, /on n3 .* receives no entries/],
    ['is a learner that is down', { member: null, status: { learner: true } }, /n3 is a learner/],
    [
      'leads a cluster of its own in the same term',
      { member: { role: 'leader' }, list: ['n3'] },
      /on n3 leads a separate etcd cluster/,
    ],
    [
      'leads although it is not in the member list',
      { member: { role: 'leader' }, status: { removed: true, raft: null } },
      /on n3 leads a separate etcd cluster/,
    ],
    [
      'leads in the same term, and its member list cannot be read',
      { member: { role: 'leader' }, list: null },
      /on n3 could not be checked: n1 is the leader too/,
    ],
    [
      'is behind, and stops responding',
      { member: { applied: 40 }, isFailing: true },
      /on n3 could not be checked: it is behind/,
    ],
  ])('is named by the first status if it %s', async (_title, n3, expected) => {
    expect(await createFixture({ n3 }).check()).toEqual([
      'degraded',
      expect.stringMatching(expected),
    ]);
  });

  it.each<[string, FakeNode]>([
    ['makes progress', { member: { applied: 10 }, progress: 1 }],
    ['works on a snapshot', { member: { applied: 10, isCatchingUp: true } }],
  ])('is not stalled while it %s', async (_title, n3) => {
    const { check, time } = createFixture({ n3 });

    await check();
    time.ms += 60_000;

    expect(await check()).toEqual(['healthy']);
  });

  it('is not named if a fault keeps it behind', async () => {
    const n3 = { member: { applied: 40 }, status: { faults: ['slow:n1>n3'] } };

    expect(await createFixture({ n3 }).check()).toEqual(['degraded']);
  });
});

describe('a service that cannot use etcd', () => {
  const units = [{ name: 'fleet.service', state: 'active', reason: 'cannot use etcd: x' }];
  const degraded = ['degraded', 'fleet.service on n2 cannot use etcd: x'];

  it('is not named during a loss of quorum, nor until it has had time to recover', async () => {
    const fakes: Record<string, FakeNode> = {
      n1: { member: null },
      n2: { units },
      n3: { member: null },
    };
    const { check, time } = createFixture(fakes);

    expect(await check()).toEqual(['no-quorum']);
    Object.assign(fakes, { n1: {}, n3: {} });
    expect(await check()).toEqual(['healthy', 'fleet not confirmed on n2']);
    time.ms += 10_000;
    expect(await check()).toEqual(degraded);
  });

  it('stays named if it was broken before a fault', async () => {
    const { check, finder } = createFixture({ n2: { units } });

    await check();
    finder.startRecoveryPeriod();

    expect(await check()).toEqual(degraded);
  });

  it('is excused by a fault if it only had a limit before', async () => {
    const reason = 'waiting for x: this node shares the network of the host';
    const n2 = { units: [{ name: 'fleet.service', state: 'active', reason }] };
    const { check, finder } = createFixture({ n2 });

    await check();
    finder.startRecoveryPeriod();
    n2.units = units;

    expect(await check()).toEqual(['healthy', 'fleet not confirmed on n2']);
  });
});

describe("a worker's proxy", () => {
  it('is named if it reaches no member', async () => {
    const { url } = await serve((request, response) => {
      response.statusCode = request.url === '/version' ? 503 : 200;
      response.end('{"message":"proxy: zero endpoints currently available"}');
    });

    expect(await createFixture({ w1: { status: { clientUrls: [url] } } }).check()).toEqual([
      'degraded',
      'etcd2.service on w1 cannot forward requests to a member: proxy: zero endpoints currently available',
    ]);
  });

  it('is named even right after a boot if it does not respond', async () => {
    const { url } = await serve((request) => request.socket.destroy());
    const { check, finder } = createFixture({ w1: { status: { clientUrls: [url] } } });

    finder.startRecoveryPeriod();

    expect(await check()).toEqual([
      'degraded',
      `etcd2.service on w1 is running, but does not respond at ${url}`,
    ]);
  });
});
