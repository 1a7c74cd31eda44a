// Tests leases in a three-member cluster on a manual clock. No lease may expire early, and every
// lease must expire eventually.
import { errorMessage, seededPrng } from '@corral/kit';
import { onTestFinished, describe, expect, it } from 'vitest';
import { commandType, encodeInt64List } from '../../../src/api/v3/machine/commands.js';
import { leaseCalls } from '../../../src/api/v3/calls/lease-calls.js';
import { LeaseManager } from '../../../src/api/v3/calls/lease-manager.js';
import { V3Machine } from '../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../src/api/v3/calls/v3-member.js';
import type { FailoverMode } from '../../../src/config/failover.js';
import { putRequest } from '@corral/v3-protocol';
import { startCluster } from '../../support/test-cluster.js';
import type { TestCluster } from '../../support/test-cluster.js';
import { anonymousCaller } from '../../support/api/anonymous-caller.js';

const electionMs = 1_000;

class LeaseCluster {
  readonly machines = new Map<string, V3Machine>();
  readonly members = new Map<string, V3Member>();
  readonly leaseManagers = new Map<string, LeaseManager>();
  readonly cluster: TestCluster;

  constructor(failover: FailoverMode = 'quick') {
    this.cluster = startCluster(['a1', 'b2', 'c3'], {
      failover,
      makeV3: (id, clock) => {
        const defer = (run: () => void): void => void setImmediate(run);
        const machine = new V3Machine({ clock, defer });
        this.machines.set(id, machine);
        return machine;
      },
    });
    for (const [id, { server }] of this.cluster.members) {
      const member = new V3Member(server.backend, this.machines.get(id)!, this.cluster.clock);
      const leaseManager = new LeaseManager(member, this.cluster.clock, electionMs);
      onTestFinished(() => leaseManager.close());
      this.members.set(id, member);
      this.leaseManagers.set(id, leaseManager);
    }
  }

  /** Grants a lease, and attaches a key that is named after its ID. */
  async grant(memberId: string, id: bigint, ttl: number): Promise<number> {
    const member = this.members.get(memberId)!;
    const calls = leaseCalls(member, { prng: seededPrng(1), ttlMin: 2 });
    const granted = await this.cluster.waitFor(
      calls.leaseGrant({ id, ttl }, Buffer.alloc(0), anonymousCaller),
    );
    const put = putRequest.encode({ key: String(id), lease: id });
    await this.cluster.waitFor(member.write(commandType.put, put, anonymousCaller));
    return granted.ttl;
  }

  keys(id: string): readonly string[] {
    const allKeys = { key: '\0', rangeEnd: '\0' };
    const request = { ...defaultRange, ...allKeys };
    const result = this.machines.get(id)!.store.range(request);
    return result.ok ? result.response.kvs.map(({ key }) => key) : [];
  }

  /** Advances the clock in small steps, so that the members' timers fire in order. */
  async advance(elapsedMs: number): Promise<void> {
    const end = this.cluster.clock.now() + elapsedMs;
    await this.cluster.until('the clock to advance', () =>
      this.cluster.clock.now() >= end ? true : undefined,
    );
  }
}

const defaultRange = {
  limit: 0,
  revision: 0,
  sortOrder: 0,
  sortTarget: 0,
  serializable: true,
  keysOnly: false,
  countOnly: false,
  minModRevision: 0,
  maxModRevision: 0,
  minCreateRevision: 0,
  maxCreateRevision: 0,
};

describe('a lease', () => {
  it('expires with its keys on all members', async () => {
    const fixture = new LeaseCluster();
    const leader = await fixture.cluster.leader();

    expect(await fixture.grant(leader.id, 5n, 1)).toBe(2);
    await fixture.grant(leader.id, 6n, 60);
    await fixture.advance(1_500);
    const keysBeforeExpiry = fixture.keys('b2');
    await fixture.advance(2_500);

    expect(keysBeforeExpiry).toEqual(['5', '6']);
    for (const id of ['a1', 'b2', 'c3']) expect(fixture.keys(id)).toEqual(['6']);
  });

  it.each<FailoverMode>(['etcd', 'quick'])(
    'stays alive while a client renews it (%s)',
    async (failover) => {
      const fixture = new LeaseCluster(failover);
      const [follower] = await fixture.cluster.followers();
      await fixture.grant(follower.id, 5n, 3);

      for (let i = 0; i < 4; i += 1) {
        await fixture.advance(2_000);
        const renewal = fixture.leaseManagers.get(follower.id)!.renew(5n);
        expect(await fixture.cluster.waitFor(renewal)).toBe(3);
      }

      expect(fixture.keys(follower.id)).toEqual(['5']);
      const unknownRenewal = fixture.leaseManagers.get(follower.id)!.renew(7n);
      expect(await fixture.cluster.waitFor(unknownRenewal)).toBe(0);
    },
  );

  it('keeps its remaining TTL across a leader change', async () => {
    const fixture = new LeaseCluster();
    const oldLeader = await fixture.cluster.leader();
    await fixture.grant(oldLeader.id, 5n, 8);
    await fixture.advance(4_000);

    await fixture.cluster.kill(oldLeader.id);
    fixture.leaseManagers.get(oldLeader.id)!.close();
    const newLeader = await fixture.cluster.leader([oldLeader.id]);
    const keysAfterElection = fixture.keys(newLeader.id);
    await fixture.advance(4_500);

    expect(keysAfterElection).toEqual(['5']);
    expect(fixture.keys(newLeader.id)).toEqual([]);
  });

  it('gets its full TTL plus an election timeout after a leader change (--failover=etcd)', async () => {
    const fixture = new LeaseCluster('etcd');
    const oldLeader = await fixture.cluster.leader();
    await fixture.grant(oldLeader.id, 5n, 8);
    await fixture.advance(4_000);

    await fixture.cluster.kill(oldLeader.id);
    fixture.leaseManagers.get(oldLeader.id)!.close();
    const newLeader = await fixture.cluster.leader([oldLeader.id]);
    const [follower] = [...fixture.cluster.members.keys()].filter((id) => id !== newLeader.id);
    await fixture.advance(8_500);
    const keysAfterTtl = fixture.keys(newLeader.id);
    const remainingMs = fixture.machines.get(follower!)!.leaseTimes.left(5n);
    await fixture.advance(2_000);

    expect(keysAfterTtl).toEqual(['5']);
    expect(remainingMs).toBeGreaterThan(0);
    expect(fixture.keys(newLeader.id)).toEqual([]);
  });

  it('ignores an expiry that was proposed in an earlier term', async () => {
    const fixture = new LeaseCluster();
    const leader = await fixture.cluster.leader();
    const member = fixture.members.get(leader.id)!;
    await fixture.grant(leader.id, 5n, 60);
    const { term } = member.backend.raft;
    const expire = (proposalTerm: number): Promise<unknown> =>
      fixture.cluster.waitFor(
        member.propose(commandType.leaseExpire, encodeInt64List([BigInt(proposalTerm), 99n, 5n])),
      );

    await expire(term - 1);
    const keysAfterStaleExpiry = fixture.keys(leader.id);
    await expire(term);

    expect(keysAfterStaleExpiry).toEqual(['5']);
    expect(fixture.keys(leader.id)).toEqual([]);
  });
});

describe('a lease renewal with --failover=etcd', () => {
  /** Calls `disruptLeader`, then renews a lease on `renewer`. Returns the TTL or error, and the elapsed time. */
  async function renewAfterLeaderLoss(
    disruptLeader: (fixture: LeaseCluster, leader: string) => unknown,
    renewer: 'follower' | 'leader',
  ): Promise<readonly [unknown, number]> {
    const fixture = new LeaseCluster('etcd');
    const leader = await fixture.cluster.leader();
    const [follower] = await fixture.cluster.followers();
    await fixture.grant(leader.id, 5n, 60);
    await disruptLeader(fixture, leader.id);
    const startedAt = fixture.cluster.clock.now();
    const leaseManager = fixture.leaseManagers.get(renewer === 'leader' ? leader.id : follower.id)!;
    const renewal = leaseManager.renew(5n).catch((error: unknown) => error);
    return [await fixture.cluster.waitFor(renewal), fixture.cluster.clock.now() - startedAt];
  }

  it('succeeds once a new leader is elected after the old one exits', async () => {
    let catchUpPromise: Promise<unknown> | undefined;
    const [ttl, elapsedMs] = await renewAfterLeaderLoss(
      async ({ cluster, leaseManagers }, leader) => {
        const [follower] = await cluster.followers();
        await cluster.kill(leader);
        catchUpPromise = leaseManagers.get(follower.id)!.readBarrier();
      },
      'follower',
    );

    expect(ttl).toBe(60);
    expect(elapsedMs).toBeGreaterThan(electionMs);
    expect(elapsedMs).toBeLessThan(4 * electionMs);
    await catchUpPromise;
  });

  it('is retried when the connection to the leader is lost and restored', async () => {
    const [ttl, elapsedMs] = await renewAfterLeaderLoss(async ({ cluster }, leader) => {
      const [{ server }] = await cluster.followers();
      cluster.network.shouldDrop = ({ kind }) => kind === 'propose';
      void cluster.clock.sleep(300).then(() => {
        cluster.network.shouldDrop = () => false;
        server.onPeerDown(leader, 'lost');
        server.onPeerUp(leader);
      });
    }, 'follower');

    expect(ttl).toBe(60);
    expect(elapsedMs).toBeLessThan(electionMs);
  });

  it('times out if it was sent to an unresponsive leader, even after a new election', async () => {
    let catchUpPromise: Promise<unknown> | undefined;
    const [error, elapsedMs] = await renewAfterLeaderLoss(
      async ({ cluster, leaseManagers }, leader) => {
        const [follower] = await cluster.followers();
        cluster.network.isolate(leader);
        catchUpPromise = leaseManagers
          .get(follower.id)!
          .readBarrier()
          .catch((rejection: unknown) => rejection);
      },
      'follower',
    );
    expect(await catchUpPromise).toEqual(error);

    expect(error).toMatchObject({ code: 14, message: 'etcdserver: request timed out' });
    expect(elapsedMs).toBeGreaterThanOrEqual(7_000);
  });

  it('fails with "no leader" on an isolated member', async () => {
    const [error, elapsedMs] = await renewAfterLeaderLoss(
      ({ cluster }, leader) => cluster.network.isolate(leader),
      'leader',
    );

    expect(error).toMatchObject({ code: 14, message: 'etcdserver: no leader' });
    expect(elapsedMs).toBeGreaterThanOrEqual(7_000);
  });
});

it('does not make a renewal wait for the timeout of an earlier one on a stalled disk', async () => {
  const fixture = new LeaseCluster();
  const [{ id, storage }] = await fixture.cluster.followers();
  await fixture.grant(id, 5n, 60);
  storage.hold();
  const errors: string[] = [];

  for (let i = 0; i < 2; i += 1) {
    fixture.leaseManagers
      .get(id)!
      .renew(5n)
      .catch((error: unknown) => errors.push(errorMessage(error)));
    await fixture.advance(100);
  }
  await fixture.advance(8_100);

  expect(errors).toEqual(['etcdserver: request timed out', 'etcdserver: request timed out']);
});
