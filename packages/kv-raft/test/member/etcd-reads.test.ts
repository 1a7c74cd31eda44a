// Tests v3 reads in the `etcd` failover mode, where only one ReadIndex request is in flight at a time.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { EtcdReads } from '../../src/member/etcd-reads.js';
import { MemberMetrics } from '../../src/member/member-metrics.js';

const ok = 'ok';

class Fixture {
  readonly clock = new ManualClock();
  /** The round of each ReadIndex request sent, including retries. */
  readonly asked: number[] = [];
  readonly outcomes: string[] = [];
  readonly metrics = new MemberMetrics();
  applied = 5;
  #round = 0;
  readonly reads = new EtcdReads({
    clock: this.clock,
    timeoutMs: 7_000,
    nextRound: () => (this.#round += 1),
    ask: (round) => this.asked.push(round) > 0,
    appliedIndex: () => this.applied,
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
  get counted(): readonly (string | undefined)[] {
    const { readsFailed, readsSlow } = this.metrics;
    return [readsFailed, readsSlow].map((counter) => counter.render().at(-1)?.split(' ')[1]);
  }

  /** Returns the outcomes since the last call. */
  async told(): Promise<readonly string[]> {
    await this.clock.advance(0);
    return this.outcomes.splice(0);
  }
}

describe('EtcdReads', () => {
  it('shares one request among concurrent reads, and the next among later reads', async () => {
    const fixture = new Fixture();
    fixture.reads.flush();
    fixture.read('a', 'b');
    fixture.read('c');
    fixture.read('d');
    expect(fixture.asked).toEqual([1]);

    fixture.reads.confirm(2, 1);
    expect(await fixture.told()).toEqual([]);
    fixture.reads.confirm(1, 5);
    expect(await fixture.told()).toEqual(['a ok', 'b ok']);
    expect(fixture.asked).toEqual([1, 2]);
    fixture.reads.confirm(2, 5);
    expect(await fixture.told()).toEqual(['c ok', 'd ok']);
    fixture.reads.applied();
    expect([await fixture.told(), fixture.asked]).toEqual([[], [1, 2]]);
  });

  it('waits for the first confirmed index to be applied, despite a leader change or timeout', async () => {
    const fixture = new Fixture();
    fixture.read('a');
    fixture.reads.confirm(1, 7);
    fixture.reads.confirm(1, 9);
    fixture.reads.leaderChanged();
    fixture.reads.fail();
    await fixture.clock.advance(8_000);
    fixture.reads.expire();
    fixture.applied = 6;
    fixture.reads.applied();
    expect([await fixture.told(), fixture.asked]).toEqual([[], [1]]);

    fixture.applied = 7;
    fixture.reads.applied();

    expect(await fixture.told()).toEqual(['a ok']);
  });

  it('retries every 500 ms until the request times out', async () => {
    const fixture = new Fixture();
    fixture.reads.expire();
    await fixture.clock.advance(3);
    fixture.read('a');
    const requestCounts: number[] = [];
    for (const ms of [499, 1, 499, 1, 5_999]) {
      await fixture.clock.advance(ms);
      fixture.reads.expire();
      requestCounts.push(fixture.asked.length);
    }
    expect([await fixture.told(), requestCounts]).toEqual([[], [1, 2, 2, 3, 4]]);

    await fixture.clock.advance(1);
    fixture.reads.expire();

    expect([await fixture.told(), fixture.asked]).toEqual([['a E_RAFT_TIMEOUT'], [1, 1, 1, 1]]);
    expect(fixture.counted).toEqual(['0', '1']);
  });

  it('fails only the first read on a leader change, then all reads that shared the next request', async () => {
    const fixture = new Fixture();
    fixture.reads.leaderChanged();
    fixture.read('a', 'b');
    fixture.read('c');

    fixture.reads.leaderChanged();
    expect([await fixture.told(), fixture.asked]).toEqual([['a E_RAFT_LEADER_CHANGED'], [1, 2]]);
    fixture.read('d');
    fixture.reads.leaderChanged();
    expect(await fixture.told()).toEqual(['b E_RAFT_LEADER_CHANGED', 'c E_RAFT_LEADER_CHANGED']);

    fixture.reads.confirm(3, 1);
    expect([await fixture.told(), fixture.asked]).toEqual([['d ok'], [1, 2, 3]]);
    expect(fixture.counted).toEqual(['2', '0']);

    // A duplicate response counts as a slow read.
    fixture.reads.confirm(3, 1);
    expect(fixture.counted).toEqual(['2', '1']);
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

    expect(await fixture.told()).toEqual(['a E_RAFT_STOPPED', 'b E_RAFT_STOPPED']);
    expect(fixture.asked).toEqual([1]);
  });
});
