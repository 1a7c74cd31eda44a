// Tests how a leader batches proposals while its log is being written, and when it must not.
import { describe, expect, it } from 'vitest';
import { seededPrng } from '@corral/kit';
import { defaultConfig } from '@corral/raft';
import { cluster, turns } from '../support/test-cluster.js';

const mebibyte = 1024 * 1024;

describe('proposal batching', () => {
  it('sends all writes that arrive during a log write in one append', async () => {
    const three = cluster();
    const leader = await three.leader();
    const [follower] = await three.followers();
    await three.outcome(three.write(leader, 'warm-up'));
    const sent: number[] = [];
    three.network.drops = (message, _from, to) => {
      const entries = message.kind === 'append' && to === follower.id ? message.entries.length : 0;
      if (entries > 0) sent.push(entries);
      return false;
    };
    for (const { storage } of three.members.values()) storage.hold();

    const asked = [three.write(leader, 'first')];
    for (const member of [leader, follower, leader]) {
      await turns();
      asked.push(three.write(member, `key-${asked.length}`));
    }
    await turns();
    expect(sent, 'while the first write is being saved').toEqual([1]);
    for (const { storage } of three.members.values()) storage.release();

    expect(await three.outcome(Promise.all(asked))).toHaveLength(4);
    expect(sent).toEqual([1, 3]);
  });

  it('rejects writes once too much is uncommitted, even while the disks hang', async () => {
    const raft = { ...defaultConfig, random: seededPrng(1), maxUncommittedBytes: 4 * mebibyte };
    const three = cluster(undefined, { raft });
    const leader = await three.leader();
    const [awake, hanging] = await three.followers();
    await three.outcome(three.write(leader, 'warm-up'));
    for (const { storage } of [leader, hanging]) storage.hold();

    const asked = Array.from({ length: 8 }, async (_, i) => {
      await turns(i);
      return three.write(awake, `key-${i}`, 'x'.repeat(mebibyte));
    });
    const first = await three.outcome(Promise.race(asked));

    expect(first).toEqual({ ok: false, failure: 'E_RAFT_TOO_MANY_REQUESTS' });
  });

  it('does not wait for the hung disk of a reelected leader whose earlier proposals were lost', async () => {
    const three = cluster();
    const old = await three.leader();
    await three.outcome(three.write(old, 'warm-up'));
    three.network.isolate(old.id);
    const lost = Array.from({ length: 10 }, async (_, i) => {
      await turns(i);
      return three.write(old, `lost-${i}`);
    });
    const next = await three.leader([old.id]);
    await three.outcome(Promise.all(lost));
    three.network.isolate(old.id, false);
    await three.leader();
    const [heir] = [...three.members.values()].filter(({ id }) => id !== old.id && id !== next.id);
    if (heir === undefined) throw new Error('no third member');

    // Hang the old leader's disk as soon as it sends the first entry of its new term.
    three.network.drops = (message, from) => {
      if (from === old.id && message.kind === 'append') old.storage.hold();
      return false;
    };
    await three.until('the old leader leads again', () => {
      const { leaderId } = old.server.backend.raft;
      if (leaderId === old.id) return true;
      void three.member(leaderId ?? next.id).server.handOver(1_000);
      return undefined;
    });

    expect(await three.outcome(three.write(heir, 'key'))).toMatchObject({ ok: true });
  });
});
