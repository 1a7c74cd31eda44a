// Tests v3 reads in the `etcd` failover mode, where only one ReadIndex request is in flight at a time.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { EtcdReadQueue } from '../../../src/member/requests/etcd-read-queue.js';
import { MemberMetrics } from '../../../src/member/common/member-metrics.js';

const ok = 'ok';

class Fixture {
  readonly clock = new ManualClock();
  /** The round of each ReadIndex request sent, including retries. */
  readonly requestedRounds: number[] = [];
  readonly outcomes: string[] = [];
  readonly metrics = new MemberMetrics();
  appliedIndex = 5;
  hasDiskProblem = false;
  #round = 0;
  readonly reads = new EtcdReadQueue({
    clock: this.clock,
    timeoutMs: 7_000,
    nextRound: () => (this.#round += 1),
    requestReadIndex: (round) => this.requestedRounds.push(round) > 0,
    appliedIndex: () => this.appliedIndex,
    hasDiskProblem: () => this.hasDiskProblem,
    metrics: this.metrics,
  });

  /** Starts reads that arrive together. */
  read(...names: string[]): void {
    for (const name of names) {
      void this.reads.wait().then((outcome) => {
        this.outcomes.push(`${name} ${outcome.ok ? ok : outcome.failure}`);
      });
    }
    this.reads.flush();
  }

  /** The values of the `readsFailed` and `readsSlow` metrics. */
  get failedAndSlowCounts(): readonly (string | undefined)[] {
    const { readsFailed, readsSlow } = this.metrics;
    return [readsFailed, readsSlow].map((counter) => counter.render().at(-1)?.split(' ')[1]);
  }

  async takeOutcomes(): Promise<readonly string[]> {
    await this.clock.advance(0);
    return this.outcomes.splice(0);
  }
}

describe('EtcdReadQueue', () => {
  it('batches concurrent reads into one ReadIndex request, and later reads into the next', async () => {
    const fixture = new Fixture();
    fixture.reads.flush();
    fixture.read('a', 'b');
    fixture.read('c');
    fixture.read('d');
    expect(fixture.requestedRounds).toEqual([1]);

    fixture.reads.confirm(2, 1);
    expect(await fixture.takeOutcomes()).toEqual([]);
    fixture.reads.confirm(1, 5);
    expect(await fixture.takeOutcomes()).toEqual(['a ok', 'b ok']);
    expect(fixture.requestedRounds).toEqual([1, 2]);
    fixture.reads.confirm(2, 5);
    expect(await fixture.takeOutcomes()).toEqual(['c ok', 'd ok']);
    fixture.reads.onApplied();
    expect([await fixture.takeOutcomes(), fixture.requestedRounds]).toEqual([[], [1, 2]]);
  });

  it('keeps a confirmed read waiting for its index, despite a leader change or timeout', async () => {
    const fixture = new Fixture();
    fixture.read('a');
    fixture.reads.confirm(1, 7);
    fixture.reads.confirm(1, 9);
    fixture.reads.onLeaderChanged();
    fixture.reads.fail();
    await fixture.clock.advance(8_000);
    fixture.reads.expire();
    fixture.appliedIndex = 6;
    fixture.reads.onApplied();
    expect([await fixture.takeOutcomes(), fixture.requestedRounds]).toEqual([[], [1]]);

    fixture.appliedIndex = 7;
    fixture.reads.onApplied();

    expect(await fixture.takeOutcomes()).toEqual(['a ok']);
  });

  it.each([true, false])(
    'times out each read from its arrival if the disk has a problem (index known: %s)',
    async (isConfirmed) => {
      const fixture = new Fixture();
      fixture.hasDiskProblem = true;
      fixture.read('a');
      if (isConfirmed) fixture.reads.confirm(1, 7);
      await fixture.clock.advance(1_000);
      fixture.read('b');

      const outcomes = [];
      for (const ms of [5_999, 1, 999, 1]) {
        await fixture.clock.advance(ms);
        fixture.reads.expire();
        outcomes.push(await fixture.takeOutcomes());
      }

      expect(outcomes).toEqual([[], ['a E_RAFT_TIMEOUT'], [], ['b E_RAFT_TIMEOUT']]);
    },
  );

  it('resends an unanswered ReadIndex request every 500 ms until it times out', async () => {
    const fixture = new Fixture();
    fixture.reads.expire();
    await fixture.clock.advance(3);
    fixture.read('a');
    const requestCounts: number[] = [];
    for (const ms of [499, 1, 499, 1, 5_999]) {
      await fixture.clock.advance(ms);
      fixture.reads.expire();
      requestCounts.push(fixture.requestedRounds.length);
    }
    expect([await fixture.takeOutcomes(), requestCounts]).toEqual([[], [1, 2, 2, 3, 4]]);

    await fixture.clock.advance(1);
    fixture.reads.expire();

    expect([await fixture.takeOutcomes(), fixture.requestedRounds]).toEqual([
      ['a E_RAFT_TIMEOUT'],
      [1, 1, 1, 1],
    ]);
    expect(fixture.failedAndSlowCounts).toEqual(['0', '1']);
  });

  it('fails only the first read on a leader change, and the rest on a second change', async () => {
    const fixture = new Fixture();
    fixture.reads.onLeaderChanged();
    fixture.read('a', 'b');
    fixture.read('c');

    fixture.reads.onLeaderChanged();
    expect([await fixture.takeOutcomes(), fixture.requestedRounds]).toEqual([
      ['a E_RAFT_LEADER_CHANGED'],
      [1, 2],
    ]);
    fixture.read('d');
    fixture.reads.onLeaderChanged();
    expect(await fixture.takeOutcomes()).toEqual([
      'b E_RAFT_LEADER_CHANGED',
      'c E_RAFT_LEADER_CHANGED',
    ]);

    fixture.reads.confirm(3, 1);
    expect([await fixture.takeOutcomes(), fixture.requestedRounds]).toEqual([['d ok'], [1, 2, 3]]);
    expect(fixture.failedAndSlowCounts).toEqual(['2', '0']);

    // A duplicate response counts as a slow read.
    fixture.reads.confirm(3, 1);
    expect(fixture.failedAndSlowCounts).toEqual(['2', '1']);
  });

  it('fails all reads on shutdown and sends no further requests', async () => {
    const fixture = new Fixture();
    fixture.reads.failAll('E_RAFT_STOPPED');
    fixture.read('a');
    fixture.read('b');

    fixture.reads.failAll('E_RAFT_STOPPED');
    await fixture.clock.advance(1_000);
    fixture.reads.expire();
    fixture.reads.flush();

    expect(await fixture.takeOutcomes()).toEqual(['a E_RAFT_STOPPED', 'b E_RAFT_STOPPED']);
    expect(fixture.requestedRounds).toEqual([1]);
  });
});
