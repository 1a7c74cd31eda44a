// Tests both failover policies. In `etcd` mode, requests sent to a lost leader get no response, and
// elections wait for their timeout. The tests of `quick` mode cover its retries, and the errors
// that it reports on timeout.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import type { RequestFailure } from '../../src/member/backend.js';
import type { EtcdReads } from '../../src/member/etcd-reads.js';
import { EtcdFailover, QuickFailover, pacesOf, silenceMsOf } from '../../src/member/failover.js';
import type { FailoverParts } from '../../src/member/failover.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { Counter, add } from '../support/counter.js';
import { cluster, namesPublished, turns } from '../support/test-cluster.js';
import type { TestCluster, TestMember } from '../support/test-cluster.js';

const requestMs = 7_000;
const electionMs = 1_000;

type Led = {
  readonly all: TestCluster;
  readonly leader: TestMember;
  readonly followers: readonly [TestMember, TestMember];
};

async function started(): Promise<Led> {
  const all = cluster(undefined, { failover: 'etcd', makeV3: () => new Counter() });
  const leader = await all.leader();
  await namesPublished(all, leader);
  return { all, leader, followers: await all.followers() };
}

function failed(failure: RequestFailure): unknown {
  return { ok: false, failure };
}

/** Returns the result of `promise`, and the simulated milliseconds that it took. */
async function timed<T>(all: TestCluster, promise: Promise<T>): Promise<readonly [T, number]> {
  const from = all.clock.now();
  return [await all.outcome(promise), all.clock.now() - from];
}

describe('a write', () => {
  it('that the lost leader has, or was to get, is lost: only the next leader names the reason', async () => {
    const { all, leader, followers } = await started();
    // The leader is still up, but receives no more proposals.
    all.network.drops = (message) => message.kind === 'propose';
    const asked = followers.map((member) => all.write(member, `sent-${member.id}`));
    await turns();
    all.network.drops = () => false;
    await all.kill(leader.id);
    asked.push(...followers.map((member) => all.write(member, `meant-${member.id}`)));

    const next = await all.leader();
    const [outcomes, ms] = await timed(all, Promise.all(asked));

    const causes = followers.map(({ id }) =>
      failed(id === next.id ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT'),
    );
    expect(outcomes).toEqual([...causes, ...causes]);
    expect(ms).toBeGreaterThan(requestMs - 2 * electionMs - 500);
    for (const { id } of followers) {
      expect([all.value(next, `sent-${id}`), all.value(next, `meant-${id}`)]).toEqual([
        undefined,
        undefined,
      ]);
    }
  });

  it('that the lost leader had sent on succeeds, however late', async () => {
    const { all, leader, followers } = await started();
    const [follower] = followers;
    all.network.drops = (message, from) => message.kind === 'appendReply' && from !== leader.id;
    const asked = all.write(follower, 'key', 'kept');
    await turns();
    await all.kill(leader.id);
    all.network.drops = () => false;

    expect(await all.outcome(asked)).toMatchObject({ ok: true });
    expect(all.value(follower, 'key')).toBe('kept');
  });

  it('that was on its way when no member reached another succeeds with the next leader', async () => {
    const { all, leader, followers } = await started();
    all.network.stall(all.members.keys());
    const asked = Promise.all(followers.map((member) => all.write(member, `sent-${member.id}`)));
    await all.until('no leader', () =>
      leader.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    await all.clock.advance(2 * electionMs);
    all.network.stall([]);

    expect(await all.outcome(asked)).toMatchObject([{ ok: true }, { ok: true }]);
  });

  it('that a leader behind a cut gets much later is written, though its client was told of a time-out', async () => {
    const { all, leader, followers } = await started();
    all.network.stall([leader.id]);
    const asked = Promise.all(followers.map((member) => all.write(member, `sent-${member.id}`)));
    await turns();
    const next = await all.leader([leader.id]);
    const later = all.write(next, 'later');
    const outcomes = await all.outcome(asked);
    // Later successful writes must not cause it to be discarded as a duplicate.
    for (const member of followers) await all.outcome(all.write(member, 'behind'));
    all.network.stall([]);
    await all.until('the writes', () =>
      followers.every(({ id }) => all.value(next, `sent-${id}`) === 'x') ? true : undefined,
    );

    expect([...all.members.values()].flatMap(({ fatal }) => fatal)).toEqual([]);
    expect(await later).toMatchObject({ ok: true });
    expect(outcomes).toEqual(
      followers.map(({ id }) =>
        failed(id === next.id ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT'),
      ),
    );
  });

  it('that comes without a leader waits for the next one', async () => {
    const { all, leader, followers } = await started();
    const [follower] = followers;
    all.network.drops = (message) => message.kind === 'voteRequest';
    await all.kill(leader.id);
    await all.until('no leader', () =>
      follower.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    all.network.drops = () => false;

    const [outcome, ms] = await timed(all, all.write(follower, 'key'));

    expect(outcome).toMatchObject({ ok: true });
    expect(ms).toBeLessThan(3 * electionMs);
  });

  it('that never finds a leader ends in the words of each API', async () => {
    const { all, leader, followers } = await started();
    for (const { id } of followers) await all.kill(id);
    await all.until('no leader', () =>
      leader.server.backend.raft.leaderId === undefined ? true : undefined,
    );
    const { backend } = leader.server;

    const asked = Promise.all([backend.writeV3(add(1)), all.write(leader, 'key')]);
    const [outcomes, ms] = await timed(all, asked);

    expect(outcomes).toEqual([failed('E_RAFT_NEVER_SENT'), failed('E_RAFT_TIMEOUT')]);
    expect(ms).toBeGreaterThanOrEqual(requestMs - 100);
  });

  it('is dropped while leadership is handed over', async () => {
    const { all, leader, followers } = await started();
    // Keep the transfer pending by hiding it from the target.
    all.network.drops = (message) => message.kind === 'timeoutNow';
    void leader.server.handOver(500);
    await turns();

    const { backend } = leader.server;
    const own = await all.outcome(backend.writeV3(add(1)));
    const others = [all.write(leader, 'key'), followers[0].server.backend.writeV3(add(1))];
    const [outcomes, ms] = await timed(all, Promise.all<unknown>(others));

    expect(own).toEqual(failed('E_RAFT_DROPPED'));
    expect(outcomes).toEqual([failed('E_RAFT_TIMEOUT'), failed('E_RAFT_TIMEOUT')]);
    expect(ms).toBeGreaterThanOrEqual(requestMs - 100);
  });

  it('tells of a connection that was lost meanwhile', async () => {
    const { all, leader, followers } = await started();
    const [follower] = followers;
    all.network.drops = (message) => message.kind === 'propose';
    const asked = all.write(follower, 'key');
    await turns();
    follower.server.onPeerDown(leader.id, 'lost');
    follower.server.onPeerUp(leader.id);
    all.network.drops = () => false;

    expect(await all.outcome(asked)).toEqual(failed('E_RAFT_TIMEOUT_CONNECTION_LOST'));
    expect(all.value(follower, 'key')).toBeUndefined();
  });
});

describe('a read', () => {
  it('of the v3 API fails with the next leader if it came first, and those behind it succeed', async () => {
    const { all, leader, followers } = await started();
    const [follower] = followers;
    await all.kill(leader.id);
    const asked = follower.server.backend.readBarrierV3();
    const together = follower.server.backend.readBarrierV3();
    await turns();
    const behind = follower.server.backend.readBarrierV3();

    const [outcome, ms] = await timed(all, asked);

    expect(outcome).toEqual(failed('E_RAFT_LEADER_CHANGED'));
    expect(ms).toBeGreaterThanOrEqual(electionMs - 100);
    expect(await all.outcome(Promise.all([together, behind]))).toEqual([
      { ok: true },
      { ok: true },
    ]);
  });

  it('of the v3 API waits for the first leader, since etcd serves nobody before', async () => {
    const all = cluster(undefined, { failover: 'etcd' });
    const [member] = [...all.members.values()];

    const asked = member?.server.backend.readBarrierV3();

    expect(await all.outcome(Promise.resolve(asked))).toEqual({ ok: true });
  });

  it('of the v3 API is asked again when its question was lost', async () => {
    const { all, followers } = await started();
    const [follower] = followers;
    all.network.drops = (message) => message.kind === 'readIndex';
    const asked = follower.server.backend.readBarrierV3();
    await turns();
    all.network.drops = () => false;

    const [outcome, ms] = await timed(all, asked);

    expect(outcome).toEqual({ ok: true });
    expect(ms).toBeGreaterThan(400);
    expect(ms).toBeLessThan(700);
  });

  it('of the v3 API ends after the time-out of its question, and those behind it wait anew', async () => {
    const { all, leader } = await started();
    const { backend } = leader.server;
    all.network.isolate(leader.id);
    const asked = backend.readBarrierV3();
    await turns();
    const behind = backend.readBarrierV3();

    const [outcome, ms] = await timed(all, asked);
    await all.clock.advance(requestMs - 500);
    all.network.isolate(leader.id, false);

    expect(outcome).toEqual(failed('E_RAFT_TIMEOUT'));
    expect(ms).toBeGreaterThanOrEqual(requestMs - 100);
    expect(await all.outcome(behind)).toEqual(failed('E_RAFT_LEADER_CHANGED'));
  });

  it('with quorum of the v2 API is as lost as a write', async () => {
    const { all, leader, followers } = await started();
    await all.kill(leader.id);
    const asked = followers.map((member) => member.server.backend.readBarrier());

    const next = await all.leader();
    const outcomes = await all.outcome(Promise.all(asked));
    const later = await all.outcome(next.server.backend.readBarrier());

    const causes = followers.map(({ id }) =>
      failed(id === next.id ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT'),
    );
    expect(outcomes).toEqual(causes);
    expect(later).toEqual({ ok: true });
  });
});

it('a connection lasts through five minutes of silence, or an election time-out where all hurry', () => {
  expect([silenceMsOf('etcd', 900), silenceMsOf('quick', 900)]).toEqual([300_000, 900]);
});

describe('an election', () => {
  it('waits for its time-out, though the leader’s process is known to be gone', async () => {
    const { all, leader } = await started();
    await all.kill(leader.id);
    const from = all.clock.now();

    await all.leader();

    expect(all.clock.now() - from).toBeGreaterThanOrEqual(electionMs - 100);
  });
});

describe('a member that comes back', () => {
  it('stays with the leader that it has heard of, though another member connects behind that', async () => {
    const all = cluster(undefined, { failover: 'etcd' });
    await all.leader();
    const storage = await all.kill('a1');
    const { id: leader, server } = await all.leader();
    const { term } = server.backend.raft;
    all.network.isolate('a1');
    const { server: back } = all.start('a1', storage);
    await turns();

    // Without a known leader, a1 would campaign first. Drop all further heartbeats and appends.
    all.network.drops = ({ kind }) => kind === 'heartbeat' || kind === 'append';
    all.network.isolate('a1', false);
    back.onMessage({ kind: 'heartbeat', from: leader, to: 'a1', term, commit: 0, readRound: 0 });
    back.onPeerUp(leader);
    await turns();

    expect(back.backend.raft.leaderId).toBe(leader);
  });
});

/** Builds failover dependencies that record their method calls in order. */
function recordedParts(facts: Partial<FailoverParts> = {}) {
  const asked: string[] = [];
  const record = (name: string, more: object = {}): never =>
    new Proxy(more, {
      get: (target, method) =>
        (Reflect.get(target, method) as unknown) ??
        ((...given: unknown[]) => void asked.push([name, String(method), ...given].join(' '))),
    }) as never;
  const command = encodeRequest({ session: 1, sequence: 1, low: 1 }, { kind: 'v3', ...add(1) });
  const parts: FailoverParts = {
    clock: new ManualClock(),
    core: { role: 'follower', leader: undefined, voters: new Set(['a1', 'b2', 'c3']) },
    electionTimeoutMs: electionMs,
    leadership: { changes: 1, leaderSince: undefined, leaderlessSince: 0 },
    upSince: new Map(),
    proposals: record('proposals', {
      dataOf: (sequence: number) => [Buffer.of(), command][sequence],
    }),
    changes: record('changes'),
    reads: record('reads'),
    ...facts,
  };
  return { asked, parts, command, etcdReads: record('etcdReads') as EtcdReads };
}

describe('a quick member', () => {
  it('asks all again that a lost leader may have had, and that it did not take', () => {
    const { asked, parts } = recordedParts();
    const quick = new QuickFailover(parts);
    const all = ['proposals requeueAll', 'changes resend', 'reads failAllRounds'];

    quick.leaderLost();
    expect(asked.splice(0)).toEqual(['reads failAllRounds']);
    quick.leaderFound();
    expect(asked.splice(0)).toEqual(all);
    quick.leaderUnreachable();
    expect(asked.splice(0)).toEqual(all);
    expect(quick.asksAgain(7)).toBe(true);
    expect(asked).toEqual(['proposals requeue 7']);
  });

  it('asks again without an answer after two election time-outs, for a read after one', () => {
    expect(pacesOf('quick', electionMs)).toEqual({
      elections: {},
      resendMs: 2 * electionMs,
      readRetryMs: electionMs,
    });
  });

  it.each([
    ['E_RAFT_TIMEOUT', undefined],
    ['E_RAFT_NO_LEADER', 5],
  ])('ends a read as %s when there has been no leader since %s', (failure, leaderlessSince) => {
    const leadership = { changes: 1, leaderSince: 0, leaderlessSince };

    expect(new QuickFailover(recordedParts({ leadership }).parts).causeOfRead()).toBe(failure);
  });
});

describe('a write of a quick member whose time is over', () => {
  const [no, led] = [undefined, -1_000_000];
  it.each([
    [
      'E_RAFT_TIMEOUT',
      'the same leader all the time',
      { leaderlessSince: no, leaderSince: led },
      0,
    ],
    ['E_RAFT_TIMEOUT_LEADER_FAILED', 'a new leader', { leaderlessSince: no, leaderSince: 1 }, 0],
    ['E_RAFT_TIMEOUT_LEADER_FAILED', 'one soon', { leaderlessSince: no, leaderSince: 1_999 }, 0],
    ['E_RAFT_TIMEOUT', 'one much later', { leaderlessSince: no, leaderSince: 2_000 }, 0],
    ['E_RAFT_TIMEOUT', 'one from the start', { leaderlessSince: no, leaderSince: 0 }, 0],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'none any more',
      { leaderlessSince: 1, leaderSince: led },
      0,
    ],
    ['E_RAFT_NO_LEADER', 'none at any time', { leaderlessSince: 0, leaderSince: no }, undefined],
  ])('ends as %s with %s', (failure, _leader, leadership, sentAt) => {
    const parts = { leadership, electionTimeoutMs: electionMs } as unknown as FailoverParts;

    const cause = new QuickFailover(parts).causeOf({ data: Buffer.of(), startedAt: 0, sentAt });

    expect(cause).toBe(failure);
  });
});

describe('a member in the way of etcd', () => {
  const voters = new Set(['a1', 'b2', 'c3', 'd4', 'e5']);
  const follower = { role: 'follower', leader: 'b2', voters } as const;
  const leader = { ...follower, role: 'leader', leader: 'a1' } as const;
  const early = 10;

  it.each([
    ['E_RAFT_TIMEOUT', 'knows no leader', { ...follower, leader: undefined }, {}],
    ['E_RAFT_TIMEOUT', 'follows', follower, { b2: early }],
    ['E_RAFT_TIMEOUT_CONNECTION_LOST', 'lacks its leader', follower, { c3: early, d4: early }],
    ['E_RAFT_TIMEOUT_CONNECTION_LOST', 'lacked its leader', follower, { b2: early + 1 }],
    ['E_RAFT_TIMEOUT', 'leads a majority', leader, { b2: early, e5: early }],
    ['E_RAFT_TIMEOUT_CONNECTION_LOST', 'leads a minority', leader, { b2: early }],
    ['E_RAFT_TIMEOUT_CONNECTION_LOST', 'led a minority', leader, { b2: early, e5: early + 1 }],
  ])('ends a request as %s when it %s', (failure, _what, core, since) => {
    const upSince = new Map(Object.entries(since));
    const { parts, etcdReads } = recordedParts({ core, upSince });
    const failover = new EtcdFailover(parts, etcdReads);

    const data = Buffer.of();
    const causes = [
      failover.causeOfRead(early + 1),
      failover.causeOf({ data, startedAt: early + 1, sentAt: early + 1 }),
    ];

    expect(causes).toEqual([failure, failure]);
  });

  it('tells of the leader before it those that asked within two election time-outs', async () => {
    const clock = new ManualClock();
    const upSince = new Map([...voters].map((id) => [id, -1]));
    const { parts, etcdReads } = recordedParts({ clock, core: leader, upSince });
    const failover = new EtcdFailover(parts, etcdReads);
    await clock.advance(5_000);
    const before = failover.causeOfRead(4_000);
    failover.leaderFound();

    const causes = [3_000, 3_001, 4_999, 5_000].map((at) => failover.causeOfRead(at));

    const failed = 'E_RAFT_TIMEOUT_LEADER_FAILED';
    expect(before).toBe('E_RAFT_TIMEOUT');
    expect(causes).toEqual(['E_RAFT_TIMEOUT', failed, failed, 'E_RAFT_TIMEOUT']);
  });

  it('refuses what it drops itself to clients of v3 alone, and asks nothing again', () => {
    const { asked, parts, etcdReads } = recordedParts();
    const failover = new EtcdFailover(parts, etcdReads);

    const again = [0, 1, 2].map((sequence) => failover.asksAgain(sequence, true));
    again.push(failover.asksAgain(1, false));

    expect(again).toEqual([false, false, false, false]);
    expect(asked).toEqual(['proposals refuse 1 E_RAFT_DROPPED']);
  });
});
