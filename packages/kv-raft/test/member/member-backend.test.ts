// Tests `MemberBackend` on top of stubbed components.
import { ManualClock } from '@corral/kit/testing';
import type { Status } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { Applier } from '../../src/member/state/applier.js';
import { runtimeMemberId } from '../../src/member/common/ids.js';
import { MemberBackend } from '../../src/member/member-backend.js';
import type { BackendComponents } from '../../src/member/member-backend.js';
import type { ProposalOutcome } from '../../src/member/common/backend.js';
import { RaftStats } from '../../src/member/raft/raft-stats.js';
import type { ReadOutcome } from '../../src/member/requests/read-barrier.js';
import { noopListener } from '../support/applier-helpers.js';
import { addCommand } from '../support/counter-machine.js';
import { entry, makeHardState, identity, memberEntry } from '../support/disk/entries.js';
import { setCommand } from '../support/test-cluster.js';

type FixtureOptions = {
  readonly core?: Partial<Status>;
  readonly leadership?: object;
  readonly options?: object;
  readonly outcome?: ProposalOutcome;
  readonly read?: ReadOutcome;
  readonly isDiskFull?: boolean;
  readonly members?: readonly string[];
};

const electionTimeoutMs = 1_000;

/** Creates member a1, whose recovered log ends at entry 5 and is committed up to entry 3. */
async function createFixture(overrides: FixtureOptions = {}) {
  const clock = new ManualClock({ wallTime: 999_950 });
  await clock.advance(50);
  const calls: unknown[] = [];
  const stub =
    <T>(name: string, result: T) =>
    (...args: unknown[]): Promise<T> => {
      calls.push([name, ...args]);
      return Promise.resolve(result);
    };
  const applier = new Applier(noopListener);
  for (const [i, id] of (overrides.members ?? ['a1', 'b2']).entries()) {
    applier.apply(memberEntry(i + 1, id));
  }
  const read = overrides.read ?? { ok: true };
  const components = {
    options: {
      name: 'one',
      recovered: { identity, hardState: makeHardState(1, 3), entries: [entry(5, 1)] },
      clock,
      failover: 'quick',
      quorumRead: 'index',
      raft: { electionTicks: 10 },
      tickMs: electionTimeoutMs / 10,
      storage: { stats: { fsyncs: 4, lastSavedIndex: 5, lastFsyncMs: 1 } },
      setLogLevel: (level: string) => void calls.push(['setLogLevel', level]),
      ...overrides.options,
    },
    applier,
    core: { role: 'follower', term: 3, commit: 4, lastIndex: 5, leader: 'b2', ...overrides.core },
    proposals: {
      add: stub('propose', overrides.outcome ?? { ok: true, answer: undefined }),
      size: 7,
    },
    reads: { wait: stub('read', read) },
    v3Reads: { wait: stub('readV3', read) },
    changes: { submit: stub('change', { ok: true }) },
    leadership: { changeCount: 6, leaderSinceWallTime: 9, ...overrides.leadership },
    stats: new RaftStats(clock),
    linkTo: (id: string) => (id === 'b2' ? 5 : 'silent'),
    isPublished: () => true,
    isDiskFull: () => overrides.isDiskFull === true,
    isRestoring: () => false,
    schedule: () => void calls.push('schedule'),
  };
  const backend = new MemberBackend(components as unknown as BackendComponents);
  return { clock, calls, applier, backend };
}

describe('MemberBackend.caughtUp', () => {
  const times = [0, electionTimeoutMs - 1, electionTimeoutMs];
  it.each([
    ['is true once the whole recovered log is applied', 5, ['a1', 'b2'], [true, true, true]],
    [
      'is true after an election timeout if the committed entries are applied',
      4,
      ['a1', 'b2'],
      [false, false, true],
    ],
    [
      'stays false in a single-member cluster until the whole log is applied',
      4,
      ['a1'],
      [false, false, false],
    ],
    ['stays false while committed entries are unapplied', 2, ['a1', 'b2'], [false, false, false]],
  ])('%s', async (_label, applied, members, caughtUp) => {
    const { clock, applier, backend } = await createFixture({ members });
    for (let i = members.length + 1; i <= applied; i += 1) {
      applier.apply({ ...entry(i, 1), kind: 'noop', data: Buffer.of() } as never);
    }

    const actual: boolean[] = [];
    for (const [i, time] of times.entries()) {
      await clock.advance(time - (times[i - 1] ?? 0));
      actual.push(backend.caughtUp);
    }

    expect(actual).toEqual(caughtUp);
  });

  it('is true if the recovered log is empty', async () => {
    const recovered = { identity, hardState: makeHardState(0), entries: [] };

    const { backend } = await createFixture({ members: [], options: { recovered } });

    expect(backend.caughtUp).toBe(true);
  });
});

describe('MemberBackend requests', () => {
  const result = { ok: true, event: {} };
  const timedOut = { ok: false, failure: 'E_RAFT_TIMEOUT' } as const;

  it.each([
    ['the result of a write', { ok: true, answer: result }, result, { ok: true, answer: result }],
    [
      'E_RAFT_CANCELLED for a v2 write without a result',
      { ok: true, answer: undefined },
      { ok: false, failure: 'E_RAFT_CANCELLED' },
      { ok: true, answer: undefined },
    ],
    ['the failure of a write', timedOut, timedOut, timedOut],
  ] as const)('returns %s', async (_label, outcome, v2Outcome, v3Outcome) => {
    const { calls, backend } = await createFixture({ outcome });

    expect(await backend.write(setCommand('key'))).toEqual(v2Outcome);
    expect(await backend.writeV3(addCommand(1))).toEqual(v3Outcome);
    expect(calls).toEqual([
      ['propose', setCommand('key')],
      'schedule',
      ['propose', { kind: 'v3', ...addCommand(1) }],
      'schedule',
    ]);
  });

  it('rejects writes immediately while the disk is full', async () => {
    const { calls, backend } = await createFixture({ isDiskFull: true });

    const outcomes = [await backend.write(setCommand('key')), await backend.writeV3(addCommand(1))];

    const diskFull = { ok: false, failure: 'E_DISK_FULL' };
    expect([outcomes, calls]).toEqual([[diskFull, diskFull], []]);
  });

  it.each([
    ['index', { ok: true }, [['read'], 'schedule', ['readV3'], 'schedule']],
    ['index', timedOut, [['read'], 'schedule', ['readV3'], 'schedule']],
    [
      'log',
      { ok: true },
      [['propose', { kind: 'barrier' }], 'schedule', ['propose', { kind: 'barrier' }], 'schedule'],
    ],
  ] as const)(
    'serves linearizable reads with quorumRead=%s and returns the outcome %o',
    async (quorumRead, read, expectedCalls) => {
      const { calls, backend } = await createFixture({ options: { quorumRead }, read });

      const outcomes = [await backend.readBarrier(), await backend.readBarrierV3()];

      expect(outcomes).toStrictEqual([read, read]);
      expect(calls).toEqual(expectedCalls);
    },
  );

  it('submits membership changes with sorted URLs', async () => {
    const { clock, calls, backend } = await createFixture();
    const urls = ['http://y:1', 'http://x:1'];
    const peerUrls = [...urls].sort();

    await backend.addMember(urls);
    await clock.advance(999);
    await backend.addLearner(urls);
    await backend.promoteMember('b2');
    await backend.removeMember('b2');
    await backend.updateMember('b2', urls);

    const id = runtimeMemberId(urls, 1_000_000);
    expect(calls).toEqual(
      [
        { kind: 'add', id, peerUrls },
        { kind: 'addLearner', id, peerUrls },
        { kind: 'promote', id: 'b2', peerUrls: [] },
        { kind: 'remove', id: 'b2', peerUrls: [] },
        { kind: 'update', id: 'b2', peerUrls },
      ].map((change) => ['change', change]),
    );
  });
});

it('moveLeader gives up after one election timeout', async () => {
  const core = { role: 'leader', transferLeadership: () => ({ ok: true }) } as Partial<Status>;
  const { clock, calls, backend } = await createFixture({ core });
  void backend.moveLeader('b2').then((moved) => calls.push(moved));

  await clock.advance(electionTimeoutMs - 1);
  expect(calls).toEqual(['schedule']);
  await clock.advance(1);
  expect(calls).toEqual(['schedule', false]);
});

describe('MemberBackend status', () => {
  it('reports its identity, the leader and the cluster state', async () => {
    const { applier, calls, backend } = await createFixture();

    backend.setLogLevel('debug');

    expect(calls).toEqual([['setLogLevel', 'debug']]);
    expect([backend.clusterId, backend.memberId]).toEqual(['c1', 'a1']);
    expect([backend.failover, backend.isPublished, backend.isLearner]).toEqual([
      'quick',
      true,
      false,
    ]);
    expect([backend.store, backend.auth]).toEqual([applier.store, applier.auth]);
    expect(backend.members().map(({ id }) => id)).toEqual(['a1', 'b2']);
    expect(backend.leader()?.id).toBe('b2');
    expect([backend.linkTo('b2'), backend.linkTo('c3')]).toEqual([5, 'silent']);
    expect([backend.isRemoved('b2'), backend.versions]).toEqual([
      false,
      { server: '2.3.8', cluster: undefined },
    ]);
  });

  it('reports the configured server version, and an undefined leader if there is none', async () => {
    const { backend } = await createFixture({
      options: { version: '3.6.14' },
      core: { leader: undefined },
    });

    expect([backend.versions.server, backend.leader()]).toEqual(['3.6.14', undefined]);
  });

  it.each([
    ['with a leader', 'follower', 'b2', undefined, 0, 'follower'],
    ['without a leader', 'preCandidate', undefined, 30, 20, 'follower'],
    ['as a candidate', 'candidate', undefined, 50, 0, 'candidate'],
  ] as const)(
    'reports the Raft state %s',
    async (_label, role, leader, leaderlessSince, leaderlessMs, reportedRole) => {
      const { backend } = await createFixture({
        core: { role, leader },
        leadership: { leaderlessSince },
      });

      expect(backend.raft).toEqual({
        term: 3,
        appliedIndex: 2,
        commitIndex: 4,
        lastIndex: 5,
        leaderId: leader,
        leaderlessMs,
        role: reportedRole,
      });
    },
  );

  it('reports statistics and counters', async () => {
    const status = { role: 'leader', learners: [], progress: new Map(), id: 'a1', term: 3 };
    const core = { status: () => status } as Partial<Status>;
    const { clock, backend } = await createFixture({ core });
    await clock.advance(1_000);

    const { name, id, startTime, leaderSince } = backend.selfStats();

    expect([name, id, startTime, leaderSince]).toEqual(['one', 'a1', 1_000_000, 9]);
    expect(backend.followerStats().map((follower) => follower.id)).toEqual(['b2']);
    expect(backend.raftStatus()).toMatchObject({ id: 'a1', term: 3, raftState: 'StateLeader' });
    expect(Object.fromEntries(backend.counters())).toMatchObject({
      etcd_server_is_leader: 1,
      etcd_server_leader_changes_seen_total: 6,
      etcd_server_proposals_pending: 7,
      corral_wal_fsyncs_total: 4,
    });
  });
});
