import { Counter } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { ReadBarrier } from '../../../src/member/requests/read-barrier.js';
import type { ReadOutcome } from '../../../src/member/requests/read-barrier.js';
import { runEventLoop } from '../../support/test-cluster.js';

class Fixture {
  readonly clock = new ManualClock();
  readonly requestedRounds: number[] = [];
  readonly readsSlow = new Counter('slow').fromZero();
  appliedIndex = 10;
  reachable = true;
  readonly barrier: ReadBarrier;

  constructor({ retryMs }: { readonly retryMs: number | undefined } = { retryMs: 1_000 }) {
    let lastRound = 500;
    this.barrier = new ReadBarrier({
      clock: this.clock,
      timeoutMs: 7_000,
      retryMs,
      nextRound: () => (lastRound += 1),
      requestReadIndex: (round) => {
        if (this.reachable) this.requestedRounds.push(round);
        return this.reachable;
      },
      appliedIndex: () => this.appliedIndex,
      metrics: { readsSlow: this.readsSlow },
    });
  }

  /** Starts a read. Its outcome is later pushed to the returned array. */
  read(): ReadOutcome[] {
    const outcomes: ReadOutcome[] = [];
    void this.barrier.wait().then((outcome) => outcomes.push(outcome));
    return outcomes;
  }
}

const ok = { ok: true } as const;

describe('ReadBarrier', () => {
  it('sends one ReadIndex request for all waiting reads', async () => {
    const fixture = new Fixture();
    const first = fixture.read();
    const second = fixture.read();

    fixture.barrier.flush();
    fixture.barrier.confirm(501, 10);
    await runEventLoop(2);

    expect(fixture.requestedRounds).toEqual([501]);
    expect([first, second]).toEqual([[ok], [ok]]);
  });

  it('counts a timed-out read as slow once, and a completed read not at all', async () => {
    const fixture = new Fixture();
    fixture.read();
    fixture.barrier.flush();
    fixture.barrier.confirm(501, 10);
    fixture.read();
    await fixture.clock.advance(7_000);

    for (const _ of [1, 2]) fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');

    expect(fixture.readsSlow.render().at(-1)).toBe('slow 1');
  });

  it('does not complete a read with a ReadIndex request that was sent before it', async () => {
    const fixture = new Fixture();
    fixture.read();
    fixture.barrier.flush();
    const laterRead = fixture.read();

    fixture.barrier.confirm(501, 10);
    await runEventLoop(2);
    const afterFirstRound = [...laterRead];
    fixture.barrier.confirm(502, 10);
    await runEventLoop(2);

    expect(afterFirstRound).toEqual([]);
    expect(laterRead).toEqual([ok]);
  });

  it('waits until the confirmed index is applied', async () => {
    const fixture = new Fixture();
    const read = fixture.read();
    fixture.barrier.flush();

    fixture.barrier.confirm(501, 12);
    fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');
    fixture.appliedIndex = 11;
    fixture.barrier.onApplied();
    await runEventLoop(2);
    const before = [...read];
    fixture.appliedIndex = 12;
    fixture.barrier.onApplied();
    await runEventLoop(2);

    expect(before).toEqual([]);
    expect(read).toEqual([ok]);
  });

  it('retries a failed or overdue ReadIndex request, and ignores late responses to it', async () => {
    const fixture = new Fixture();
    await fixture.clock.advance(5_000);
    const read = fixture.read();
    fixture.barrier.flush();
    fixture.barrier.failAllRounds();
    fixture.barrier.flush();
    await fixture.clock.advance(999);
    fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');
    const roundsBeforeRetry = [...fixture.requestedRounds];
    await fixture.clock.advance(1);
    fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');

    fixture.barrier.confirm(501, 1);
    fixture.barrier.confirm(502, 1);
    await runEventLoop(2);
    const before = [...read];
    fixture.barrier.confirm(503, 10);
    await runEventLoop(2);

    expect(roundsBeforeRetry).toEqual([501, 502]);
    expect(fixture.requestedRounds).toEqual([501, 502, 503]);
    expect(before).toEqual([]);
    expect(read).toEqual([ok]);
  });

  it('keeps at most two ReadIndex requests in flight, and batches the remaining reads', async () => {
    const fixture = new Fixture();
    const reads: ReadOutcome[][] = [];
    for (let i = 0; i < 5; i += 1) {
      reads.push(fixture.read());
      fixture.barrier.flush();
    }
    const initialRounds = [...fixture.requestedRounds];

    fixture.barrier.confirm(501, 10);
    const roundsAfterConfirm = [...fixture.requestedRounds];
    for (const round of [502, 503]) fixture.barrier.confirm(round, 10);
    await runEventLoop(2);

    expect(initialRounds).toEqual([501, 502]);
    expect(roundsAfterConfirm).toEqual([501, 502, 503]);
    expect(fixture.requestedRounds).toEqual(roundsAfterConfirm);
    expect(reads).toEqual(Array(5).fill([ok]));
  });

  it('times out a read whether or not its index has been confirmed', async () => {
    const fixture = new Fixture();
    await fixture.clock.advance(5_000);
    const confirmed = fixture.read();
    fixture.barrier.flush();
    fixture.barrier.confirm(501, 99);
    fixture.reachable = false;
    const waiting = fixture.read();

    await fixture.clock.advance(6_999);
    fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');
    await runEventLoop(2);
    const before = [...confirmed, ...waiting];
    await fixture.clock.advance(1);
    fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');
    await runEventLoop(2);

    const failure = { ok: false, failure: 'E_RAFT_TIMEOUT' };
    expect(before).toEqual([]);
    expect([confirmed, waiting]).toEqual([[failure], [failure]]);
  });

  it('times out a read without a leader, with the error that the callback returns', async () => {
    const fixture = new Fixture();
    fixture.reachable = false;
    const read = fixture.read();

    await fixture.clock.advance(6_999);
    fixture.barrier.expire(() => 'E_RAFT_NO_LEADER');
    await runEventLoop(2);
    expect(read).toEqual([]);
    await fixture.clock.advance(1);
    const startTimes: number[] = [];
    fixture.barrier.expire((startedAt) => {
      startTimes.push(startedAt);
      return 'E_RAFT_NO_LEADER';
    });
    await runEventLoop(2);

    expect(read).toEqual([{ ok: false, failure: 'E_RAFT_NO_LEADER' }]);
    expect(startTimes).toEqual([0]);
  });

  it('lets reads time out if their request fails and retries are disabled', async () => {
    const fixture = new Fixture({ retryMs: undefined });
    const lost = [fixture.read()];
    fixture.barrier.flush();
    fixture.barrier.fail(501);
    fixture.barrier.fail(77);
    fixture.barrier.flush();
    lost.push(fixture.read());
    fixture.barrier.flush();
    lost.push(fixture.read());
    fixture.barrier.dropAll();
    fixture.barrier.flush();
    const roundsAfterLoss = [...fixture.requestedRounds];
    const inFlight = [fixture.read(), fixture.read()];
    for (const round of [503, 504]) {
      fixture.barrier.flush();
      if (round === 503) inFlight.push(fixture.read());
    }

    for (const round of [501, 502]) fixture.barrier.confirm(round, 10);
    await fixture.clock.advance(6_999);
    fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');
    await runEventLoop(2);
    const beforeTimeout = [...lost, ...inFlight].flat();
    await fixture.clock.advance(1);
    fixture.barrier.expire(() => 'E_RAFT_TIMEOUT');
    const newReads: ReadOutcome[][] = [];
    for (let i = 0; i < 2; i += 1) {
      newReads.push(fixture.read());
      fixture.barrier.flush();
    }
    const requestedRounds = [...fixture.requestedRounds];
    for (const round of [505, 506]) fixture.barrier.confirm(round, 10);
    await runEventLoop(2);

    expect(beforeTimeout).toEqual([]);
    const failure = { ok: false, failure: 'E_RAFT_TIMEOUT' };
    expect([...lost, ...inFlight]).toEqual(Array(6).fill([failure]));
    expect(roundsAfterLoss, 'only new reads start a round').toEqual([501, 502]);
    expect(requestedRounds).toEqual([501, 502, 503, 504, 505, 506]);
    expect(newReads).toEqual([[ok], [ok]]);
  });

  it('fails all reads on shutdown', async () => {
    const fixture = new Fixture();
    const confirmed = fixture.read();
    fixture.barrier.flush();
    fixture.barrier.confirm(501, 99);
    const inFlight = fixture.read();
    fixture.barrier.flush();
    const waiting = fixture.read();

    fixture.barrier.failAll('E_RAFT_STOPPED');
    fixture.barrier.flush();
    await runEventLoop(2);

    const failure = { ok: false, failure: 'E_RAFT_STOPPED' };
    expect([confirmed, inFlight, waiting]).toEqual([[failure], [failure], [failure]]);
    expect(fixture.requestedRounds).toEqual([501, 502]);
  });
});
