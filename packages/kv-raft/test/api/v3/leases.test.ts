// Leases in a three-member cluster on a manual clock. No lease expires early, and none is overlooked.
import { seededPrng } from '@corral/kit';
import { onTestFinished, describe, expect, it } from 'vitest';
import { commandType, encodeNumbers } from '../../../src/api/v3/machine/commands.js';
import { leaseCalls } from '../../../src/api/v3/calls/lease-calls.js';
import { LeaseKeeper } from '../../../src/api/v3/calls/lease-keeper.js';
import { V3Machine } from '../../../src/api/v3/machine/v3-machine.js';
import { V3Member } from '../../../src/api/v3/calls/v3-member.js';
import type { Failover } from '../../../src/config/failover.js';
import { putRequest } from '@corral/etcd3';
import { cluster } from '../../support/test-cluster.js';
import type { TestCluster } from '../../support/test-cluster.js';
import { anyone } from '../../support/anyone.js';

const electionMs = 1_000;

class LeasingCluster {
  readonly machines = new Map<string, V3Machine>();
  readonly members = new Map<string, V3Member>();
  readonly keepers = new Map<string, LeaseKeeper>();
  readonly cluster: TestCluster;

  constructor(failover: Failover = 'quick') {
    this.cluster = cluster(['a1', 'b2', 'c3'], {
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
      const keeper = new LeaseKeeper(member, this.cluster.clock, electionMs);
      onTestFinished(() => keeper.close());
      this.members.set(id, member);
      this.keepers.set(id, keeper);
    }
  }

  /** Grants a lease, and attaches a key that is named after its ID. */
  async grant(by: string, id: bigint, ttl: number): Promise<number> {
    const member = this.members.get(by)!;
    const calls = leaseCalls(member, { prng: seededPrng(1), ttlMin: 2 });
    const granted = await this.cluster.outcome(
      calls.leaseGrant({ id, ttl }, Buffer.alloc(0), anyone),
    );
    const put = putRequest.encode({ key: String(id), lease: id });
    await this.cluster.outcome(member.write(commandType.put, put, anyone));
    return granted.ttl;
  }

  /** The keys that a member holds. */
  keys(id: string): readonly string[] {
    const all = { key: '\0', rangeEnd: '\0' };
    const request = { ...putRangeZeros, ...all };
    const result = this.machines.get(id)!.store.range(request);
    return result.ok ? result.response.kvs.map(({ key }) => key) : [];
  }

  /** Advances the clock in small steps, so that the members' timers fire in order. */
  async pass(ms: number): Promise<void> {
    const end = this.cluster.clock.now() + ms;
    await this.cluster.until('the clock to advance', () =>
      this.cluster.clock.now() >= end ? true : undefined,
    );
  }
}

const putRangeZeros = {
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
    const leasing = new LeasingCluster();
    const leader = await leasing.cluster.leader();

    expect(await leasing.grant(leader.id, 5n, 1)).toBe(2);
    await leasing.grant(leader.id, 6n, 60);
    await leasing.pass(1_500);
    const before = leasing.keys('b2');
    await leasing.pass(2_500);

    expect(before).toEqual(['5', '6']);
    for (const id of ['a1', 'b2', 'c3']) expect(leasing.keys(id)).toEqual(['6']);
  });

  it.each<Failover>(['etcd', 'quick'])(
    'stays alive while a client renews it (%s)',
    async (failover) => {
      const leasing = new LeasingCluster(failover);
      const [follower] = await leasing.cluster.followers();
      await leasing.grant(follower.id, 5n, 3);

      for (let i = 0; i < 4; i += 1) {
        await leasing.pass(2_000);
        const renewed = leasing.keepers.get(follower.id)!.renew(5n);
        expect(await leasing.cluster.outcome(renewed)).toBe(3);
      }

      expect(leasing.keys(follower.id)).toEqual(['5']);
      const unknown = leasing.keepers.get(follower.id)!.renew(7n);
      expect(await leasing.cluster.outcome(unknown)).toBe(0);
    },
  );

  it('keeps its remaining TTL across a leader change', async () => {
    const leasing = new LeasingCluster();
    const first = await leasing.cluster.leader();
    await leasing.grant(first.id, 5n, 8);
    await leasing.pass(4_000);

    await leasing.cluster.kill(first.id);
    leasing.keepers.get(first.id)!.close();
    const next = await leasing.cluster.leader([first.id]);
    const early = leasing.keys(next.id);
    await leasing.pass(4_500);

    expect(early).toEqual(['5']);
    expect(leasing.keys(next.id)).toEqual([]);
  });

  it("gets its full TTL plus an election timeout under a new leader, with etcd's failover", async () => {
    const leasing = new LeasingCluster('etcd');
    const first = await leasing.cluster.leader();
    await leasing.grant(first.id, 5n, 8);
    await leasing.pass(4_000);

    await leasing.cluster.kill(first.id);
    leasing.keepers.get(first.id)!.close();
    const next = await leasing.cluster.leader([first.id]);
    const [follower] = [...leasing.cluster.members.keys()].filter((id) => id !== next.id);
    await leasing.pass(8_500);
    const late = leasing.keys(next.id);
    const left = leasing.machines.get(follower!)!.leaseTimes.left(5n);
    await leasing.pass(2_000);

    expect(late).toEqual(['5']);
    expect(left).toBeGreaterThan(0);
    expect(leasing.keys(next.id)).toEqual([]);
  });

  it('ignores an expiry that was proposed in an earlier term', async () => {
    const leasing = new LeasingCluster();
    const leader = await leasing.cluster.leader();
    const member = leasing.members.get(leader.id)!;
    await leasing.grant(leader.id, 5n, 60);
    const { term } = member.backend.raft;
    const end = (decidedIn: number): Promise<unknown> =>
      leasing.cluster.outcome(
        member.propose(commandType.leaseExpire, encodeNumbers([BigInt(decidedIn), 99n, 5n])),
      );

    await end(term - 1);
    const kept = leasing.keys(leader.id);
    await end(term);

    expect(kept).toEqual(['5']);
    expect(leasing.keys(leader.id)).toEqual([]);
  });
});

describe("a lease renewal with etcd's failover", () => {
  /** Calls `disruptLeader`, then renews a lease on `renewer`. Returns the TTL or error, and the elapsed time. */
  async function renewedWithout(
    lose: (leasing: LeasingCluster, leader: string) => unknown,
    by: 'follower' | 'leader',
  ): Promise<readonly [unknown, number]> {
    const leasing = new LeasingCluster('etcd');
    const leader = await leasing.cluster.leader();
    const [follower] = await leasing.cluster.followers();
    await leasing.grant(leader.id, 5n, 60);
    await lose(leasing, leader.id);
    const from = leasing.cluster.clock.now();
    const keeper = leasing.keepers.get(by === 'leader' ? leader.id : follower.id)!;
    const renewed = keeper.renew(5n).catch((error: unknown) => error);
    return [await leasing.cluster.outcome(renewed), leasing.cluster.clock.now() - from];
  }

  it('waits for a new leader after the old one exits, as does a TTL query', async () => {
    let looked: Promise<unknown> | undefined;
    const [ttl, ms] = await renewedWithout(async ({ cluster, keepers }, leader) => {
      const [follower] = await cluster.followers();
      await cluster.kill(leader);
      looked = keepers.get(follower.id)!.catchUp();
    }, 'follower');

    expect(ttl).toBe(60);
    expect(ms).toBeGreaterThan(electionMs);
    expect(ms).toBeLessThan(4 * electionMs);
    await looked;
  });

  it('is retried when the connection to the leader is lost and restored', async () => {
    const [ttl, ms] = await renewedWithout(async ({ cluster }, leader) => {
      const [{ server }] = await cluster.followers();
      cluster.network.drops = ({ kind }) => kind === 'propose';
      void cluster.clock.sleep(300).then(() => {
        cluster.network.drops = () => false;
        server.onPeerDown(leader, 'lost');
        server.onPeerUp(leader);
      });
    }, 'follower');

    expect(ttl).toBe(60);
    expect(ms).toBeLessThan(electionMs);
  });

  it('times out if the leader is unresponsive, even after a new election, as does a TTL query', async () => {
    let looked: Promise<unknown> | undefined;
    const [error, ms] = await renewedWithout(async ({ cluster, keepers }, leader) => {
      const [follower] = await cluster.followers();
      cluster.network.isolate(leader);
      looked = keepers
        .get(follower.id)!
        .catchUp()
        .catch((late: unknown) => late);
    }, 'follower');
    expect(await looked).toEqual(error);

    expect(error).toMatchObject({ code: 14, message: 'etcdserver: request timed out' });
    expect(ms).toBeGreaterThanOrEqual(7_000);
  });

  it('fails with "no leader" on an isolated member', async () => {
    const [error, ms] = await renewedWithout(
      ({ cluster }, leader) => cluster.network.isolate(leader),
      'leader',
    );

    expect(error).toMatchObject({ code: 14, message: 'etcdserver: no leader' });
    expect(ms).toBeGreaterThanOrEqual(7_000);
  });
});
