// Tests v3 reads in the `etcd` failover mode, where only one ReadIndex request is in flight at a time.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { EtcdReads } from '../../src/member/etcd-reads.js';
import { MemberMetrics } from '../../src/member/member-metrics.js';

const ok = 'ok';

class Reader {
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
    return [readsFailed, readsSlow].map((one) => one.render().at(-1)?.split(' ')[1]);
  }

  /** Returns the outcomes since the last call. */
  async told(): Promise<readonly string[]> {
    await this.clock.advance(0);
    return this.outcomes.splice(0);
  }
}

describe('EtcdReads', () => {
  it('shares one request among concurrent reads, and the next among later reads', async () => {
    const reader = new Reader();
    reader.reads.flush();
    reader.read('a', 'b');
    reader.read('c');
    reader.read('d');
    expect(reader.asked).toEqual([1]);

    reader.reads.confirm(2, 1);
    expect(await reader.told()).toEqual([]);
    reader.reads.confirm(1, 5);
    expect(await reader.told()).toEqual(['a ok', 'b ok']);
    expect(reader.asked).toEqual([1, 2]);
    reader.reads.confirm(2, 5);
    expect(await reader.told()).toEqual(['c ok', 'd ok']);
    reader.reads.applied();
    expect([await reader.told(), reader.asked]).toEqual([[], [1, 2]]);
  });

  it('waits for the first confirmed index to be applied, despite a leader change or timeout', async () => {
    const reader = new Reader();
    reader.read('a');
    reader.reads.confirm(1, 7);
    reader.reads.confirm(1, 9);
    reader.reads.leaderChanged();
    reader.reads.fail();
    await reader.clock.advance(8_000);
    reader.reads.expire();
    reader.applied = 6;
    reader.reads.applied();
    expect([await reader.told(), reader.asked]).toEqual([[], [1]]);

    reader.applied = 7;
    reader.reads.applied();

    expect(await reader.told()).toEqual(['a ok']);
  });

  it('retries every 500 ms until the request times out', async () => {
    const reader = new Reader();
    reader.reads.expire();
    await reader.clock.advance(3);
    reader.read('a');
    const asked: number[] = [];
    for (const ms of [499, 1, 499, 1, 5_999]) {
      await reader.clock.advance(ms);
      reader.reads.expire();
      asked.push(reader.asked.length);
    }
    expect([await reader.told(), asked]).toEqual([[], [1, 2, 2, 3, 4]]);

    await reader.clock.advance(1);
    reader.reads.expire();

    expect([await reader.told(), reader.asked]).toEqual([['a E_RAFT_TIMEOUT'], [1, 1, 1, 1]]);
    expect(reader.counted).toEqual(['0', '1']);
  });

  it('fails only the first read on a leader change, then all reads that shared the next request', async () => {
    const reader = new Reader();
    reader.reads.leaderChanged();
    reader.read('a', 'b');
    reader.read('c');

    reader.reads.leaderChanged();
    expect([await reader.told(), reader.asked]).toEqual([['a E_RAFT_LEADER_CHANGED'], [1, 2]]);
    reader.read('d');
    reader.reads.leaderChanged();
    expect(await reader.told()).toEqual(['b E_RAFT_LEADER_CHANGED', 'c E_RAFT_LEADER_CHANGED']);

    reader.reads.confirm(3, 1);
    expect([await reader.told(), reader.asked]).toEqual([['d ok'], [1, 2, 3]]);
    expect(reader.counted).toEqual(['2', '0']);

    // A duplicate response counts as a slow read.
    reader.reads.confirm(3, 1);
    expect(reader.counted).toEqual(['2', '1']);
  });

  it('fails all reads on shutdown and sends no further requests', async () => {
    const reader = new Reader();
    reader.reads.failAll('E_RAFT_STOPPED');
    reader.read('a');
    reader.read('b');

    reader.reads.failAll('E_RAFT_STOPPED');
    await reader.clock.advance(1_000);
    reader.reads.expire();
    reader.reads.flush();

    expect(await reader.told()).toEqual(['a E_RAFT_STOPPED', 'b E_RAFT_STOPPED']);
    expect(reader.asked).toEqual([1]);
  });
});
