// Tests the fast election, which starts without waiting for the election timeout when the leader's
// process is gone or a connection is restored.
import { describe, expect, it } from 'vitest';
import type { RaftConfig } from '../src/index.js';
import {
  Harness,
  voteRequest,
  voteReply,
  heartbeat,
  filterByKind,
  preVoteReply,
  fireWake,
  lastWakeToken,
} from './support/harness.js';

function createFollowerOfLostLeader(
  config: Partial<RaftConfig> = {},
  voters = ['a', 'b', 'c', 'd', 'e'],
): Harness {
  const harness = new Harness({ term: 1, voters, config });
  harness.step(heartbeat('b', 1));
  harness.core.leaderLost('b');
  harness.drain();
  return harness;
}

describe('fast failover', () => {
  const random = { next: () => 0.5 };

  it("staggers the followers' elections by rank when the leader is lost", () => {
    const delays = ['a', 'b', 'd'].map((id) => {
      const harness = new Harness({
        voters: ['a', 'b', 'c', 'd'],
        config: { id, random, quickRankMs: 15, quickJitterMs: 2 },
      });
      harness.core.step({ ...heartbeat('c', 1), to: id });
      harness.drain();
      harness.core.leaderLost('c');
      return harness.takeReady().wake?.afterMs;
    });

    expect(delays).toEqual([1, 16, 31]);
  });

  it('starts a pre-vote on wake-up, unless the token is stale or a leader has appeared', () => {
    const harness = new Harness({ term: 1, config: { preVote: true } });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    const firstWake = harness.takeReady().wake!;
    harness.core.wake(firstWake.token + 1);
    const afterStaleToken = harness.core.role;

    harness.step(heartbeat('b', 1));
    harness.core.wake(firstWake.token);
    const afterLeader = harness.core.role;
    harness.core.leaderLost('b');
    harness.core.wake(harness.takeReady().wake!.token);

    expect([afterStaleToken, afterLeader, harness.core.role]).toEqual([
      'follower',
      'follower',
      'preCandidate',
    ]);
  });

  it('votes for another candidate only after the current leader is reported lost', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));
    const before = harness.step(voteRequest('c', 2, [0, 0]));

    harness.core.leaderLost('c');
    const afterWrongLeader = harness.step(voteRequest('c', 2, [0, 0]));
    harness.core.leaderLost('b');
    const after = harness.step(voteRequest('c', 2, [0, 0]));

    expect([before, afterWrongLeader]).toEqual([[], []]);
    expect(after).toMatchObject([{ granted: true, term: 2 }]);
  });

  it('limits the number of fast election attempts', () => {
    const harness = new Harness({ term: 1, config: { preVote: true, quickAttempts: 3 } });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    let rounds = 0;

    for (let wake = harness.takeReady().wake; wake !== undefined; wake = harness.takeReady().wake) {
      harness.core.wake(wake.token);
      if (harness.core.hasReady()) rounds += 1;
    }

    expect(rounds).toBe(3);
  });

  it('starts no fast election when quickAttempts is 0', () => {
    const harness = new Harness({ term: 1, config: { preVote: true, quickAttempts: 0 } });
    harness.step(heartbeat('b', 1));

    harness.core.leaderLost('b');
    const afterLoss = [harness.core.leader, harness.core.hasReady()];
    harness.campaign();
    harness.core.tick();
    harness.drain();
    harness.core.reportReachable('b');

    expect(afterLoss).toEqual(['b', false]);
    expect(harness.takeReady().wake).toBeUndefined();
  });

  it("retries a split vote without waiting for the lost leader's vote", () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    const fireNextWake = (): void => {
      const { wake } = harness.takeReady();
      if (wake === undefined) throw new Error('no wake-up was requested');
      harness.core.wake(wake.token);
    };

    fireNextWake();
    const before = [harness.core.role, harness.core.term];
    const { token = 0 } = harness.takeReady().wake ?? {};
    harness.step(voteReply('c', 2, false));
    harness.core.wake(token);

    expect([before, harness.core.term]).toEqual([['candidate', 2], 3]);
  });

  it('counts the vote of a lost leader that restarts in a two-voter cluster', () => {
    const harness = new Harness({ term: 1, voters: ['a', 'b'], config: { preVote: true } });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    harness.core.wake(harness.takeReady().wake!.token);
    harness.drain();

    harness.step(preVoteReply('b', 2));
    harness.step(voteReply('b', 2));

    expect(harness.core.role).toBe('leader');
  });

  it('follows a leader that was wrongly reported lost again after its next heartbeat', () => {
    const harness = new Harness({ term: 1 });
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');

    harness.step(heartbeat('b', 1));

    expect([harness.core.leader, harness.core.term]).toEqual(['b', 1]);
  });
});

describe('fast election', () => {
  const grantsPreVote = (harness: Harness): boolean | undefined =>
    filterByKind(harness.step(voteRequest('d', 9, [9, 9], { preVote: true })), 'voteReply')[0]
      ?.granted;

  it.each([true, false])(
    'requests votes from all voters for the next term (preVote: %s)',
    (preVote) => {
      const harness = createFollowerOfLostLeader({ preVote, quickAttempts: 10 });
      harness.core.wake(lastWakeToken(harness));

      const requests = filterByKind(harness.drain(), 'voteRequest').map(
        ({ to, term }) => `${to} ${term}`,
      );

      expect(requests).toEqual(['b 2', 'c 2', 'd 2', 'e 2']);
    },
  );

  it('grants pre-votes again if the candidate that this member voted for did not win', () => {
    const harness = createFollowerOfLostLeader({ preVote: true, quickAttempts: 10 });
    harness.step(voteRequest('c', 2, [0, 0]));
    fireWake(harness);

    const sent = harness.step(voteRequest('d', 9, [9, 9], { preVote: true }));

    expect(harness.core.role).toBe('preCandidate');
    expect(filterByKind(sent, 'voteReply')).toMatchObject([{ to: 'd', granted: true }]);
  });

  it('starts again after its last attempt only when a voter becomes reachable', () => {
    const harness = createFollowerOfLostLeader({ preVote: true, quickAttempts: 1 });
    fireWake(harness);
    fireWake(harness);
    const oldToken = lastWakeToken(harness);
    fireWake(harness);
    const afterStaleWake = lastWakeToken(harness);
    harness.core.tick();

    harness.core.reportReachable('c');
    harness.drain();

    expect([afterStaleWake, lastWakeToken(harness)]).toEqual([oldToken, oldToken + 1]);
  });

  it('rejects pre-votes while the candidate that it voted for may still win', () => {
    const harness = createFollowerOfLostLeader();
    const before = grantsPreVote(harness);

    harness.step(voteRequest('c', 2, [0, 0]));
    const afterVote = grantsPreVote(harness);
    fireWake(harness);

    expect([before, afterVote]).toEqual([true, false]);
    expect([harness.core.role, harness.core.term]).toEqual(['candidate', 3]);
  });

  it('does not start a new attempt while a candidate is waiting for votes', () => {
    const harness = createFollowerOfLostLeader();

    fireWake(harness);
    fireWake(harness);

    expect([harness.core.role, harness.core.term]).toEqual(['candidate', 2]);
  });

  it('counts the vote of the lost leader if it comes back', () => {
    const harness = createFollowerOfLostLeader();
    fireWake(harness);

    harness.step(voteReply('b', 2));
    harness.step(voteReply('c', 2, false));
    harness.step(voteReply('d', 2));

    expect(harness.core.role).toBe('leader');
  });

  it('ends when another member becomes leader', () => {
    const harness = createFollowerOfLostLeader();
    harness.step(heartbeat('c', 2));
    harness.campaign();

    expect([harness.core.role, grantsPreVote(harness)]).toEqual(['candidate', true]);
  });

  it('ends when this member wins the election', () => {
    const harness = createFollowerOfLostLeader({}, ['a', 'b', 'c']);
    fireWake(harness);
    harness.step(voteReply('c', 2));
    harness.tick(20);
    harness.campaign();

    expect([harness.core.role, grantsPreVote(harness)]).toEqual(['candidate', true]);
  });

  it('ignores a wake-up from an earlier fast election', () => {
    const harness = createFollowerOfLostLeader();
    const staleToken = lastWakeToken(harness);
    harness.step(heartbeat('b', 1));
    harness.core.leaderLost('b');
    harness.drain();

    harness.core.wake(staleToken);

    expect(harness.core.role).toBe('follower');
  });
});

describe('a restored connection', () => {
  const countWakes = (harness: Harness): number =>
    harness.readys.filter((ready) => ready.wake !== undefined).length;

  it('does not make a follower start an election', () => {
    const harness = new Harness();
    harness.tick(5);

    harness.core.reportReachable('b');
    harness.drain();

    expect(countWakes(harness)).toBe(0);
  });

  it('starts one fast election, and only if the peer is a voter', () => {
    const harness = new Harness({ config: { preVote: true } });
    harness.campaign();
    harness.core.tick();
    const wakeCounts = ['stranger', 'b', 'c'].map((node) => {
      harness.core.reportReachable(node);
      harness.drain();
      return countWakes(harness);
    });

    expect(wakeCounts).toEqual([0, 1, 1]);
  });
});
