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

describe('a write in etcd failover mode', () => {
  it('is lost with its leader, and only the new leader reports the leader failure', async () => {
    const { all, leader, followers } = await started();
    // The leader is still up, but receives no more proposals.
    all.network.drops = (message) => message.kind === 'propose';
    const asked = followers.map((member) => all.write(member, `sent-${member.id}`));
    await turns();
    all.network.drops = () => false;
    await all.kill(leader.id);
    asked.push(...followers.map((member) => all.write(member, `queued-${member.id}`)));

    const next = await all.leader();
    const [outcomes, ms] = await timed(all, Promise.all(asked));

    const causes = followers.map(({ id }) =>
      failed(id === next.id ? 'E_RAFT_TIMEOUT_LEADER_FAILED' : 'E_RAFT_TIMEOUT'),
    );
    expect(outcomes).toEqual([...causes, ...causes]);
    expect(ms).toBeGreaterThan(requestMs - 2 * electionMs - 500);
    for (const { id } of followers) {
      expect([all.value(next, `sent-${id}`), all.value(next, `queued-${id}`)]).toEqual([
        undefined,
        undefined,
      ]);
    }
  });

  it('succeeds if the lost leader had already replicated it', async () => {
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

  it('succeeds under the next leader if it was in flight during a full partition', async () => {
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

  it('is applied after its client timed out, if a partitioned leader receives it late', async () => {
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

  it('waits for the next leader if it arrives while there is none', async () => {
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

  it("fails with each API's own error if no leader is elected", async () => {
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

  it('is dropped during a leadership transfer', async () => {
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

  it('reports a connection loss that happened while it was pending', async () => {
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

describe('a read in etcd failover mode', () => {
  it('fails on a leader change if it is the first v3 read, while those after it succeed', async () => {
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

  it('waits for the first leader without failing, because etcd serves no clients before then', async () => {
    const all = cluster(undefined, { failover: 'etcd' });
    const [member] = [...all.members.values()];

    const asked = member?.server.backend.readBarrierV3();

    expect(await all.outcome(Promise.resolve(asked))).toEqual({ ok: true });
  });

  it('is retried if its v3 ReadIndex request is lost', async () => {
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

  it('times out with its v3 ReadIndex request, while a queued read gets a new timeout', async () => {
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

  it('is lost like a write if it is a v2 quorum read', async () => {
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

it('allows five minutes of peer silence in etcd mode, and one election timeout in quick mode', () => {
  expect([silenceMsOf('etcd', 900), silenceMsOf('quick', 900)]).toEqual([300_000, 900]);
});

describe('an election in etcd failover mode', () => {
  it('waits for the election timeout even if the leader is known to have exited', async () => {
    const { all, leader } = await started();
    await all.kill(leader.id);
    const from = all.clock.now();

    await all.leader();

    expect(all.clock.now() - from).toBeGreaterThanOrEqual(electionMs - 100);
  });
});

describe('a restarted member', () => {
  it('keeps following a known leader when a peer connects afterward', async () => {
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

describe('QuickFailover', () => {
  it('retries requests that a lost leader may have received, and rejected proposals', () => {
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

  it('resends proposals after two election timeouts, and reads after one', () => {
    expect(pacesOf('quick', electionMs)).toEqual({
      elections: {},
      resendMs: 2 * electionMs,
      readRetryMs: electionMs,
    });
  });

  it.each([
    ['E_RAFT_TIMEOUT', undefined],
    ['E_RAFT_NO_LEADER', 5],
  ])('fails a read with %s if leaderlessSince is %s', (failure, leaderlessSince) => {
    const leadership = { changes: 1, leaderSince: 0, leaderlessSince };

    expect(new QuickFailover(recordedParts({ leadership }).parts).causeOfRead()).toBe(failure);
  });
});

describe('a write that times out in quick failover mode', () => {
  const [no, led] = [undefined, -1_000_000];
  it.each([
    ['E_RAFT_TIMEOUT', 'an unchanged leader', { leaderlessSince: no, leaderSince: led }, 0],
    [
      'E_RAFT_TIMEOUT_LEADER_FAILED',
      'a leader elected right after it started',
      { leaderlessSince: no, leaderSince: 1 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT_LEADER_FAILED',
      'a leader elected within two election timeouts',
      { leaderlessSince: no, leaderSince: 1_999 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT',
      'a leader elected after two election timeouts',
      { leaderlessSince: no, leaderSince: 2_000 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT',
      'a leader elected as it started',
      { leaderlessSince: no, leaderSince: 0 },
      0,
    ],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'a leader that was lost',
      { leaderlessSince: 1, leaderSince: led },
      0,
    ],
    [
      'E_RAFT_NO_LEADER',
      'no leader at any time',
      { leaderlessSince: 0, leaderSince: no },
      undefined,
    ],
  ])('fails with %s given %s', (failure, _leader, leadership, sentAt) => {
    const parts = { leadership, electionTimeoutMs: electionMs } as unknown as FailoverParts;

    const cause = new QuickFailover(parts).causeOf({ data: Buffer.of(), startedAt: 0, sentAt });

    expect(cause).toBe(failure);
  });
});

describe('EtcdFailover', () => {
  const voters = new Set(['a1', 'b2', 'c3', 'd4', 'e5']);
  const follower = { role: 'follower', leader: 'b2', voters } as const;
  const leader = { ...follower, role: 'leader', leader: 'a1' } as const;
  const early = 10;

  it.each([
    ['E_RAFT_TIMEOUT', 'knows no leader', { ...follower, leader: undefined }, {}],
    ['E_RAFT_TIMEOUT', 'is connected to its leader', follower, { b2: early }],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'is disconnected from its leader',
      follower,
      { c3: early, d4: early },
    ],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'reconnected to its leader meanwhile',
      follower,
      { b2: early + 1 },
    ],
    ['E_RAFT_TIMEOUT', 'leads a connected majority', leader, { b2: early, e5: early }],
    ['E_RAFT_TIMEOUT_CONNECTION_LOST', 'leads without a connected majority', leader, { b2: early }],
    [
      'E_RAFT_TIMEOUT_CONNECTION_LOST',
      'regained its majority meanwhile',
      leader,
      { b2: early, e5: early + 1 },
    ],
  ])('reports %s on a timeout if the member %s', (failure, _what, core, since) => {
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

  it('reports a leader failure for requests that started up to two election timeouts before its election', async () => {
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

  it('rejects only local v3 proposals that it drops, and never retries', () => {
    const { asked, parts, etcdReads } = recordedParts();
    const failover = new EtcdFailover(parts, etcdReads);

    const again = [0, 1, 2].map((sequence) => failover.asksAgain(sequence, true));
    again.push(failover.asksAgain(1, false));

    expect(again).toEqual([false, false, false, false]);
    expect(asked).toEqual(['proposals reject 1 E_RAFT_DROPPED']);
  });
});
