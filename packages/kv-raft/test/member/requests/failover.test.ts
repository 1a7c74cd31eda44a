// Tests what happens to client requests when the leader is lost. In `etcd` mode, they are not
// retried, and the election waits for its timeout. In `quick` mode, they are retried.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { RequestFailure } from '../../../src/member/common/backend.js';
import type { EtcdReadQueue } from '../../../src/member/requests/etcd-read-queue.js';
import {
  EtcdFailover,
  QuickFailover,
  failoverTiming,
  peerSilenceTimeoutMs,
} from '../../../src/member/requests/failover.js';
import type { FailoverDependencies } from '../../../src/member/requests/failover.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import { Counter, addCommand } from '../../support/counter-machine.js';
import { startCluster, waitForPublishedNames, runEventLoop } from '../../support/test-cluster.js';
import type { TestCluster, TestMember } from '../../support/test-cluster.js';

const requestTimeoutMs = 7_000;
const electionTimeoutMs = 1_000;

type Fixture = {
  readonly cluster: TestCluster;
  readonly leader: TestMember;
  readonly followers: readonly [TestMember, TestMember];
};

async function startFixture(): Promise<Fixture> {
  const cluster = startCluster(undefined, { failover: 'etcd', makeV3: () => new Counter() });
  const leader = await cluster.leader();
  await waitForPublishedNames(cluster, leader);
  return { cluster, leader, followers: await cluster.followers() };
}

function failedOutcome(failure: RequestFailure): unknown {
  return { ok: false, failure };
}

/** Returns the result of `promise`, and the simulated milliseconds that it took. */
async function timed<T>(cluster: TestCluster, promise: Promise<T>): Promise<readonly [T, number]> {
  const startTime = cluster.clock.now();
  return [await cluster.waitFor(promise), cluster.clock.now() - startTime];
}

describe('a write in etcd failover mode', () => {
  it('times out without being applied if the leader dies before receiving it', async () => {
    const { cluster, leader, followers } = await startFixture();
    // Drop the forwarded writes while the leader is still running.
    cluster.network.shouldDrop = (message) => message.kind === 'propose';
    const pending = followers.map((member) => cluster.write(member, `sent-${member.id}`));
    await runEventLoop();
    cluster.network.shouldDrop = () => false;
    await cluster.kill(leader.id);
    pending.push(...followers.map((member) => cluster.write(member, `queued-${member.id}`)));

    const newLeader = await cluster.leader();
    const [outcomes, elapsedMs] = await timed(cluster, Promise.all(pending));

    const expectedFailures = followers.map(({ id }) =>
      failedOutcome(id === newLeader.id ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT'),
    );
    expect(outcomes).toEqual([...expectedFailures, ...expectedFailures]);
    expect(elapsedMs).toBeGreaterThan(requestTimeoutMs - 2 * electionTimeoutMs - 500);
    for (const { id } of followers) {
      expect([
        cluster.localValue(newLeader, `sent-${id}`),
        cluster.localValue(newLeader, `queued-${id}`),
      ]).toEqual([undefined, undefined]);
    }
  });

  it('succeeds if the lost leader had already replicated it', async () => {
    const { cluster, leader, followers } = await startFixture();
    const [follower] = followers;
    cluster.network.shouldDrop = (message, from) =>
      message.kind === 'appendReply' && from !== leader.id;
    const pending = cluster.write(follower, 'key', 'kept');
    await runEventLoop();
    await cluster.kill(leader.id);
    cluster.network.shouldDrop = () => false;

    expect(await cluster.waitFor(pending)).toMatchObject({ ok: true });
    expect(cluster.localValue(follower, 'key')).toBe('kept');
  });

  it('succeeds after a partition of all members heals, if it was already in flight', async () => {
    const { cluster, leader, followers } = await startFixture();
    cluster.network.stall(cluster.members.keys());
    const pending = Promise.all(
      followers.map((member) => cluster.write(member, `sent-${member.id}`)),
    );
    await cluster.until('no leader', () =>
      leader.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    await cluster.clock.advance(2 * electionTimeoutMs);
    cluster.network.stall([]);

    expect(await cluster.waitFor(pending)).toMatchObject([{ ok: true }, { ok: true }]);
  });

  it('can still be applied after it timed out, when a partitioned leader comes back', async () => {
    const { cluster, leader, followers } = await startFixture();
    cluster.network.stall([leader.id]);
    const pending = Promise.all(
      followers.map((member) => cluster.write(member, `sent-${member.id}`)),
    );
    await runEventLoop();
    const newLeader = await cluster.leader([leader.id]);
    const laterWrite = cluster.write(newLeader, 'later');
    const outcomes = await cluster.waitFor(pending);
    // Complete some later writes first. They must not cause the delayed writes to be discarded as
    // duplicates.
    for (const member of followers) await cluster.waitFor(cluster.write(member, 'afterward'));
    cluster.network.stall([]);
    await cluster.until('the writes', () =>
      followers.every(({ id }) => cluster.localValue(newLeader, `sent-${id}`) === 'x')
        ? true
        : undefined,
    );

    expect([...cluster.members.values()].flatMap(({ fatalErrors }) => fatalErrors)).toEqual([]);
    expect(await laterWrite).toMatchObject({ ok: true });
    expect(outcomes).toEqual(
      followers.map(({ id }) =>
        failedOutcome(id === newLeader.id ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT'),
      ),
    );
  });

  it('waits for the next leader if it arrives while there is none', async () => {
    const { cluster, leader, followers } = await startFixture();
    const [follower] = followers;
    cluster.network.shouldDrop = (message) => message.kind === 'voteRequest';
    await cluster.kill(leader.id);
    await cluster.until('no leader', () =>
      follower.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    cluster.network.shouldDrop = () => false;

    const [outcome, elapsedMs] = await timed(cluster, cluster.write(follower, 'key'));

    expect(outcome).toMatchObject({ ok: true });
    expect(elapsedMs).toBeLessThan(3 * electionTimeoutMs);
  });

  it('fails with E_RAFT_NEVER_SENT in v3 and E_RAFT_TIMEOUT in v2 if there is no leader', async () => {
    const { cluster, leader, followers } = await startFixture();
    for (const { id } of followers) await cluster.kill(id);
    await cluster.until('no leader', () =>
      leader.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    const { backend } = leader.server;

    const pending = Promise.all([backend.writeV3(addCommand(1)), cluster.write(leader, 'key')]);
    const [outcomes, elapsedMs] = await timed(cluster, pending);

    expect(outcomes).toEqual([failedOutcome('E_RAFT_NEVER_SENT'), failedOutcome('E_RAFT_TIMEOUT')]);
    expect(elapsedMs).toBeGreaterThanOrEqual(requestTimeoutMs - 100);
  });

  it('is dropped during a leadership transfer', async () => {
    const { cluster, leader, followers } = await startFixture();
    // Drop the message that tells the target to campaign, so that the transfer stays in progress.
    cluster.network.shouldDrop = (message) => message.kind === 'timeoutNow';
    void leader.server.handOver(500);
    await runEventLoop();

    const { backend } = leader.server;
    const localV3Outcome = await cluster.waitFor(backend.writeV3(addCommand(1)));
    const otherWrites = [
      cluster.write(leader, 'key'),
      followers[0].server.backend.writeV3(addCommand(1)),
    ];
    const [outcomes, elapsedMs] = await timed(cluster, Promise.all<unknown>(otherWrites));

    expect(localV3Outcome).toEqual(failedOutcome('E_RAFT_DROPPED'));
    expect(outcomes).toEqual([failedOutcome('E_RAFT_TIMEOUT'), failedOutcome('E_RAFT_TIMEOUT')]);
    expect(elapsedMs).toBeGreaterThanOrEqual(requestTimeoutMs - 100);
  });

  it('reports a lost connection if the link to the leader drops while it is pending', async () => {
    const { cluster, leader, followers } = await startFixture();
    const [follower] = followers;
    cluster.network.shouldDrop = (message) => message.kind === 'propose';
    const pending = cluster.write(follower, 'key');
    await runEventLoop();
    follower.server.onPeerDown(leader.id, 'lost');
    follower.server.onPeerUp(leader.id);
    cluster.network.shouldDrop = () => false;

    expect(await cluster.waitFor(pending)).toEqual(failedOutcome('E_RAFT_TIMEOUT_CONNECTION_LOST'));
    expect(cluster.localValue(follower, 'key')).toBeUndefined();
  });
});

describe('a read in etcd failover mode', () => {
  it('fails on a leader change only if it is first in the v3 read queue', async () => {
    const { cluster, leader, followers } = await startFixture();
    const [follower] = followers;
    await cluster.kill(leader.id);
    const pending = follower.server.backend.readBarrierV3();
    const concurrentRead = follower.server.backend.readBarrierV3();
    await runEventLoop();
    const queuedRead = follower.server.backend.readBarrierV3();

    const [outcome, elapsedMs] = await timed(cluster, pending);

    expect(outcome).toEqual(failedOutcome('E_RAFT_LEADER_CHANGED'));
    expect(elapsedMs).toBeGreaterThanOrEqual(electionTimeoutMs - 100);
    expect(await cluster.waitFor(Promise.all([concurrentRead, queuedRead]))).toEqual([
      { ok: true },
      { ok: true },
    ]);
  });

  it("waits for the cluster's first election instead of failing", async () => {
    const cluster = startCluster(undefined, { failover: 'etcd' });
    const [member] = [...cluster.members.values()];

    const pending = member?.server.backend.readBarrierV3();

    expect(await cluster.waitFor(Promise.resolve(pending))).toEqual({ ok: true });
  });

  it('is retried if its ReadIndex request is lost (v3)', async () => {
    const { cluster, followers } = await startFixture();
    const [follower] = followers;
    cluster.network.shouldDrop = (message) => message.kind === 'readIndex';
    const pending = follower.server.backend.readBarrierV3();
    await runEventLoop();
    cluster.network.shouldDrop = () => false;

    const [outcome, elapsedMs] = await timed(cluster, pending);

    expect(outcome).toEqual({ ok: true });
    expect(elapsedMs).toBeGreaterThan(400);
    expect(elapsedMs).toBeLessThan(700);
  });

  it('times out on a partitioned leader without failing the read queued after it (v3)', async () => {
    const { cluster, leader } = await startFixture();
    const { backend } = leader.server;
    cluster.network.isolate(leader.id);
    const pending = backend.readBarrierV3();
    await runEventLoop();
    const queuedRead = backend.readBarrierV3();

    const [outcome, elapsedMs] = await timed(cluster, pending);
    await cluster.clock.advance(requestTimeoutMs - 500);
    cluster.network.isolate(leader.id, false);

    expect(outcome).toEqual(failedOutcome('E_RAFT_TIMEOUT'));
    expect(elapsedMs).toBeGreaterThanOrEqual(requestTimeoutMs - 100);
    expect(await cluster.waitFor(queuedRead)).toEqual(failedOutcome('E_RAFT_LEADER_CHANGED'));
  });

  it('times out like a write if the leader dies (v2 quorum read)', async () => {
    const { cluster, leader, followers } = await startFixture();
    await cluster.kill(leader.id);
    const pending = followers.map((member) => member.server.backend.readBarrier());

    const newLeader = await cluster.leader();
    const outcomes = await cluster.waitFor(Promise.all(pending));
    const laterRead = await cluster.waitFor(newLeader.server.backend.readBarrier());

    const expectedFailures = followers.map(({ id }) =>
      failedOutcome(id === newLeader.id ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT'),
    );
    expect(outcomes).toEqual(expectedFailures);
    expect(laterRead).toEqual({ ok: true });
  });
});

it('allows five minutes of peer silence in etcd mode, and one election timeout in quick mode', () => {
  expect([peerSilenceTimeoutMs('etcd', 900), peerSilenceTimeoutMs('quick', 900)]).toEqual([
    300_000, 900,
  ]);
});

describe('an election in etcd failover mode', () => {
  it('waits for the election timeout even if the leader is known to have exited', async () => {
    const { cluster, leader } = await startFixture();
    await cluster.kill(leader.id);
    const startTime = cluster.clock.now();

    await cluster.leader();

    expect(cluster.clock.now() - startTime).toBeGreaterThanOrEqual(electionTimeoutMs - 100);
  });
});

describe('a restarted member', () => {
  it('does not campaign when a peer connects if it already knows the leader', async () => {
    const cluster = startCluster(undefined, { failover: 'etcd' });
    await cluster.leader();
    const storage = await cluster.kill('a1');
    const { id: leader, server } = await cluster.leader();
    const { term } = server.backend.raft;
    cluster.network.isolate('a1');
    const { server: restarted } = cluster.start('a1', storage);
    await runEventLoop();

    // a1 has the lowest ID, so it would campaign as soon as a peer connects if it knew no leader.
    // Drop heartbeats and appends, so that only the injected heartbeat tells it about one.
    cluster.network.shouldDrop = ({ kind }) => kind === 'heartbeat' || kind === 'append';
    cluster.network.isolate('a1', false);
    restarted.onMessage({
      kind: 'heartbeat',
      from: leader,
      to: 'a1',
      term,
      commit: 0,
      readRound: 0,
    });
    restarted.onPeerUp(leader);
    await runEventLoop();

    expect(restarted.backend.raft.leaderId).toBe(leader);
  });
});

/** Builds failover dependencies that record their method calls in order. */
function recordingDependencies(overrides: Partial<FailoverDependencies> = {}) {
  const calls: string[] = [];
  const record = (name: string, stubs: object = {}): never =>
    new Proxy(stubs, {
      get: (target, method) =>
        (Reflect.get(target, method) as unknown) ??
        ((...args: unknown[]) => void calls.push([name, String(method), ...args].join(' '))),
    }) as never;
  const command = encodeRequest(
    { session: 1, sequence: 1, low: 1 },
    { kind: 'v3', ...addCommand(1) },
  );
  const dependencies: FailoverDependencies = {
    clock: new ManualClock(),
    core: { role: 'follower', leader: undefined, voters: new Set(['a1', 'b2', 'c3']) },
    electionTimeoutMs,
    leadership: { changeCount: 1, leaderSince: undefined, leaderlessSince: 0 },
    connectedSince: new Map(),
    proposals: record('proposals', {
      dataOf: (sequence: number) => [Buffer.of(), command][sequence],
    }),
    changes: record('changes'),
    reads: record('reads'),
    ...overrides,
  };
  return { calls, dependencies, command, etcdReads: record('etcdReads') as EtcdReadQueue };
}

describe('QuickFailover', () => {
  it('retries pending requests after a leader change, a disconnect or a rejection', () => {
    const { calls, dependencies } = recordingDependencies();
    const quick = new QuickFailover(dependencies);
    const retryCalls = ['proposals requeueAll', 'changes resend', 'reads failAllRounds'];

    quick.onLeaderLost();
    expect(calls.splice(0)).toEqual(['reads failAllRounds']);
    quick.onLeaderElected();
    expect(calls.splice(0)).toEqual(retryCalls);
    quick.onLeaderUnreachable();
    expect(calls.splice(0)).toEqual(retryCalls);
    expect(quick.retryProposal(7)).toBe(true);
    expect(calls).toEqual(['proposals requeue 7']);
  });

  it('resends proposals after two election timeouts, and reads after one', () => {
    expect(failoverTiming('quick', electionTimeoutMs)).toEqual({
      elections: {},
      resendMs: 2 * electionTimeoutMs,
      readRetryMs: electionTimeoutMs,
    });
  });

  it.each([
    ['E_RAFT_TIMEOUT', undefined],
    ['E_RAFT_NO_LEADER', 5],
  ])('reports a read timeout as %s if leaderlessSince is %s', (failure, leaderlessSince) => {
    const leadership = { changeCount: 1, leaderSince: 0, leaderlessSince };

    expect(
      new QuickFailover(recordingDependencies({ leadership }).dependencies).classifyReadTimeout(),
    ).toBe(failure);
  });
});

describe('a write that times out in quick failover mode', () => {
  const [unset, longAgo] = [undefined, -1_000_000];
  it.each([
    [
      'E_RAFT_TIMEOUT',
      'the leader did not change',
      { leaderlessSince: unset, leaderSince: longAgo },
      0,
    ],
    [
      'E_RAFT_TIMEOUT_LEADER_FAILED',
      'a leader was elected right after the write started',
      { leaderlessSince: unset, leaderSince: 1 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT_LEADER_FAILED',
      'a leader was elected within two election timeouts',
      { leaderlessSince: unset, leaderSince: 1_999 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT',
      'a leader was elected after two election timeouts',
      { leaderlessSince: unset, leaderSince: 2_000 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT',
      'a leader was elected just as the write started',
      { leaderlessSince: unset, leaderSince: 0 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'the leader was lost after the write was sent',
      { leaderlessSince: 1, leaderSince: longAgo },
      0,
    ],
    [
      'E_RAFT_NO_LEADER',
      'there never was a leader',
      { leaderlessSince: 0, leaderSince: unset },
      undefined,
    ],
  ])('fails with %s if %s', (failure, _label, leadership, sentAt) => {
    const dependencies = { leadership, electionTimeoutMs } as unknown as FailoverDependencies;

    const actual = new QuickFailover(dependencies).classifyProposalTimeout({
      data: Buffer.of(),
      startedAt: 0,
      sentAt,
    });

    expect(actual).toBe(failure);
  });
});

describe('EtcdFailover', () => {
  const voters = new Set(['a1', 'b2', 'c3', 'd4', 'e5']);
  const follower = { role: 'follower', leader: 'b2', voters } as const;
  const leader = { ...follower, role: 'leader', leader: 'a1' } as const;
  const connectedAt = 10;

  it.each([
    ['E_RAFT_TIMEOUT', 'knows no leader', { ...follower, leader: undefined }, {}],
    ['E_RAFT_TIMEOUT', 'is connected to its leader', follower, { b2: connectedAt }],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'is disconnected from its leader',
      follower,
      { c3: connectedAt, d4: connectedAt },
    ],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'reconnected to its leader meanwhile',
      follower,
      { b2: connectedAt + 1 },
    ],
    ['E_RAFT_TIMEOUT', 'leads a connected majority', leader, { b2: connectedAt, e5: connectedAt }],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'leads without a connected majority',
      leader,
      { b2: connectedAt },
    ],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'regained its majority meanwhile',
      leader,
      { b2: connectedAt, e5: connectedAt + 1 },
    ],
  ])('reports %s on a timeout if the member %s', (failure, _label, core, connectTimes) => {
    const connectedSince = new Map(Object.entries(connectTimes));
    const { dependencies, etcdReads } = recordingDependencies({ core, connectedSince });
    const failover = new EtcdFailover(dependencies, etcdReads);

    const data = Buffer.of();
    const failures = [
      failover.classifyReadTimeout(connectedAt + 1),
      failover.classifyProposalTimeout({
        data,
        startedAt: connectedAt + 1,
        sentAt: connectedAt + 1,
      }),
    ];

    expect(failures).toEqual([failure, failure]);
  });

  it('blames the old leader for timeouts of requests from shortly before the election', async () => {
    const clock = new ManualClock();
    const connectedSince = new Map([...voters].map((id) => [id, -1]));
    const { dependencies, etcdReads } = recordingDependencies({
      clock,
      core: leader,
      connectedSince,
    });
    const failover = new EtcdFailover(dependencies, etcdReads);
    await clock.advance(5_000);
    const beforeElection = failover.classifyReadTimeout(4_000);
    failover.onLeaderElected();

    const failures = [3_000, 3_001, 4_999, 5_000].map((startedAt) =>
      failover.classifyReadTimeout(startedAt),
    );

    const leaderFailed = 'E_RAFT_TIMEOUT_LEADER_FAILED';
    expect(beforeElection).toBe('E_RAFT_TIMEOUT');
    expect(failures).toEqual(['E_RAFT_TIMEOUT', leaderFailed, leaderFailed, 'E_RAFT_TIMEOUT']);
  });

  it('never retries a dropped proposal, and reports it only to local v3 clients', () => {
    const { calls, dependencies, etcdReads } = recordingDependencies();
    const failover = new EtcdFailover(dependencies, etcdReads);

    const retried = [0, 1, 2].map((sequence) => failover.retryProposal(sequence, true));
    retried.push(failover.retryProposal(1, false));

    expect(retried).toEqual([false, false, false, false]);
    expect(calls).toEqual(['proposals reject 1 E_RAFT_DROPPED']);
  });
});
