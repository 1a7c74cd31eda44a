// Tests how a leader batches proposals while its log is being written, and when it must not.
import { describe, expect, it } from 'vitest';
import { seededPrng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import { startCluster, runEventLoop } from '../../support/test-cluster.js';

const mebibyte = 1024 * 1024;

describe('proposal batching', () => {
  it('sends all client writes that arrive during a disk write in one append message', async () => {
    const cluster = startCluster();
    const leader = await cluster.leader();
    const [follower] = await cluster.followers();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    const appendSizes: number[] = [];
    cluster.network.shouldDrop = (message, _from, to) => {
      const entryCount =
        message.kind === 'append' && to === follower.id ? message.entries.length : 0;
      if (entryCount > 0) appendSizes.push(entryCount);
      return false;
    };
    for (const { storage } of cluster.members.values()) storage.hold();

    const writes = [cluster.write(leader, 'first')];
    for (const member of [leader, follower, leader]) {
      await runEventLoop();
      writes.push(cluster.write(member, `key-${writes.length}`));
    }
    await runEventLoop();
    expect(appendSizes, 'while the first write is being saved').toEqual([1]);
    for (const { storage } of cluster.members.values()) storage.release();

    expect(await cluster.waitFor(Promise.all(writes))).toHaveLength(4);
    expect(appendSizes).toEqual([1, 3]);
  });

  it('rejects writes above the limit of uncommitted bytes, even while the disks hang', async () => {
    const raft = { ...defaultConfig, random: seededPrng(1), maxUncommittedBytes: 4 * mebibyte };
    const cluster = startCluster(undefined, { raft });
    const leader = await cluster.leader();
    const [healthy, blocked] = await cluster.followers();
    await cluster.waitFor(cluster.write(leader, 'warm-up'));
    for (const { storage } of [leader, blocked]) storage.hold();

    const writes = Array.from({ length: 8 }, async (_, i) => {
      await runEventLoop(i);
      return cluster.write(healthy, `key-${i}`, 'x'.repeat(mebibyte));
    });
    const firstOutcome = await cluster.waitFor(Promise.race(writes));

    expect(firstOutcome).toEqual({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
  });

  it('does not hold back writes for a reelected leader whose disk hangs', async () => {
    const cluster = startCluster();
    const oldLeader = await cluster.leader();
    await cluster.waitFor(cluster.write(oldLeader, 'warm-up'));
    cluster.network.isolate(oldLeader.id);
    const lostWrites = Array.from({ length: 10 }, async (_, i) => {
      await runEventLoop(i);
      return cluster.write(oldLeader, `lost-${i}`);
    });
    const newLeader = await cluster.leader([oldLeader.id]);
    await cluster.waitFor(Promise.all(lostWrites));
    cluster.network.isolate(oldLeader.id, false);
    await cluster.leader();
    const [thirdMember] = [...cluster.members.values()].filter(
      ({ id }) => id !== oldLeader.id && id !== newLeader.id,
    );
    if (thirdMember === undefined) throw new Error('no third member');

    // Hang the old leader's disk as soon as it sends the first entry of its new term.
    cluster.network.shouldDrop = (message, from) => {
      if (from === oldLeader.id && message.kind === 'append') oldLeader.storage.hold();
      return false;
    };
    await cluster.until('the old leader to be reelected', () => {
      const { leaderId } = oldLeader.server.backend.raft;
      if (leaderId === oldLeader.id) return true;
      void cluster.member(leaderId ?? newLeader.id).server.handOver(1_000);
      return undefined;
    });

    expect(await cluster.waitFor(cluster.write(thirdMember, 'key'))).toMatchObject({ ok: true });
  });
});
