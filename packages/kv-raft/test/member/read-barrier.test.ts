import { Counter } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { ReadBarrier } from '../../src/member/read-barrier.js';
import type { ReadOutcome } from '../../src/member/read-barrier.js';
import { turns } from '../support/test-cluster.js';

class Setup {
  readonly clock = new ManualClock();
  readonly asked: number[] = [];
  readonly readsSlow = new Counter('slow').fromZero();
  applied = 10;
  reachable = true;
  readonly barrier: ReadBarrier;

  constructor({ retryMs }: { readonly retryMs: number | undefined } = { retryMs: 1_000 }) {
    let last = 500;
    this.barrier = new ReadBarrier({
      clock: this.clock,
      timeoutMs: 7_000,
      retryMs,
      nextRound: () => (last += 1),
      ask: (round) => {
        if (this.reachable) this.asked.push(round);
        return this.reachable;
      },
      appliedIndex: () => this.applied,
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
  it('shares one round among waiting reads', async () => {
    const setup = new Setup();
    const first = setup.read();
    const second = setup.read();

    setup.barrier.flush();
    setup.barrier.confirm(501, 10);
    await turns(2);

    expect(setup.asked).toEqual([501]);
    expect([first, second]).toEqual([[ok], [ok]]);
  });

  it('forgets finished reads, and counts a read as slow at most once', async () => {
    const setup = new Setup();
    setup.read();
    setup.barrier.flush();
    setup.barrier.confirm(501, 10);
    setup.read();
    await setup.clock.advance(7_000);

    for (const _ of [1, 2]) setup.barrier.expire(() => 'E_RAFT_TIMEOUT');

    expect(setup.readsSlow.render().at(-1)).toBe('slow 1');
  });

  it('does not complete a read with a round that started before it', async () => {
    const setup = new Setup();
    setup.read();
    setup.barrier.flush();
    const late = setup.read();

    setup.barrier.confirm(501, 10);
    await turns(2);
    const early = [...late];
    setup.barrier.confirm(502, 10);
    await turns(2);

    expect(early).toEqual([]);
    expect(late).toEqual([ok]);
  });

  it('waits until the confirmed index is applied', async () => {
    const setup = new Setup();
    const read = setup.read();
    setup.barrier.flush();

    setup.barrier.confirm(501, 12);
    setup.barrier.expire(() => 'E_RAFT_TIMEOUT');
    setup.applied = 11;
    setup.barrier.applied();
    await turns(2);
    const before = [...read];
    setup.applied = 12;
    setup.barrier.applied();
    await turns(2);

    expect(before).toEqual([]);
    expect(read).toEqual([ok]);
  });

  it('retries a failed or overdue round, and ignores the old response', async () => {
    const setup = new Setup();
    await setup.clock.advance(5_000);
    const read = setup.read();
    setup.barrier.flush();
    setup.barrier.failAllRounds();
    setup.barrier.flush();
    await setup.clock.advance(999);
    setup.barrier.expire(() => 'E_RAFT_TIMEOUT');
    const early = [...setup.asked];
    await setup.clock.advance(1);
    setup.barrier.expire(() => 'E_RAFT_TIMEOUT');

    setup.barrier.confirm(501, 1);
    setup.barrier.confirm(502, 1);
    await turns(2);
    const before = [...read];
    setup.barrier.confirm(503, 10);
    await turns(2);

    expect(early).toEqual([501, 502]);
    expect(setup.asked).toEqual([501, 502, 503]);
    expect(before).toEqual([]);
    expect(read).toEqual([ok]);
  });

  it('keeps at most two rounds in flight, and later reads share the next', async () => {
    const setup = new Setup();
    const reads: ReadOutcome[][] = [];
    for (let i = 0; i < 5; i += 1) {
      reads.push(setup.read());
      setup.barrier.flush();
    }
    const atFirst = [...setup.asked];

    setup.barrier.confirm(501, 10);
    const next = [...setup.asked];
    for (const round of [502, 503]) setup.barrier.confirm(round, 10);
    await turns(2);

    expect(atFirst).toEqual([501, 502]);
    expect(next).toEqual([501, 502, 503]);
    expect(setup.asked).toEqual(next);
    expect(reads).toEqual(Array(5).fill([ok]));
  });

  it('times out both waiting and confirmed reads', async () => {
    const setup = new Setup();
    await setup.clock.advance(5_000);
    const confirmed = setup.read();
    setup.barrier.flush();
    setup.barrier.confirm(501, 99);
    setup.reachable = false;
    const waiting = setup.read();

    await setup.clock.advance(6_999);
    setup.barrier.expire(() => 'E_RAFT_TIMEOUT');
    await turns(2);
    const before = [...confirmed, ...waiting];
    await setup.clock.advance(1);
    setup.barrier.expire(() => 'E_RAFT_TIMEOUT');
    await turns(2);

    const failed = { ok: false, failure: 'E_RAFT_TIMEOUT' };
    expect(before).toEqual([]);
    expect([confirmed, waiting]).toEqual([[failed], [failed]]);
  });

  it('times out a read without a leader, with the failure that the callback chooses', async () => {
    const setup = new Setup();
    setup.reachable = false;
    const read = setup.read();

    await setup.clock.advance(6_999);
    setup.barrier.expire(() => 'E_RAFT_NO_LEADER');
    await turns(2);
    expect(read).toEqual([]);
    await setup.clock.advance(1);
    const began: number[] = [];
    setup.barrier.expire((startedAt) => {
      began.push(startedAt);
      return 'E_RAFT_NO_LEADER';
    });
    await turns(2);

    expect(read).toEqual([{ ok: false, failure: 'E_RAFT_NO_LEADER' }]);
    expect(began).toEqual([0]);
  });

  it('lets lost reads time out if retries are disabled, as in etcd', async () => {
    const setup = new Setup({ retryMs: undefined });
    const lost = [setup.read()];
    setup.barrier.flush();
    setup.barrier.fail(501);
    setup.barrier.fail(77);
    setup.barrier.flush();
    lost.push(setup.read());
    setup.barrier.flush();
    lost.push(setup.read());
    setup.barrier.loseAll();
    setup.barrier.flush();
    const whenLost = [...setup.asked];
    const unanswered = [setup.read(), setup.read()];
    for (const round of [503, 504]) {
      setup.barrier.flush();
      if (round === 503) unanswered.push(setup.read());
    }

    for (const round of [501, 502]) setup.barrier.confirm(round, 10);
    await setup.clock.advance(6_999);
    setup.barrier.expire(() => 'E_RAFT_TIMEOUT');
    await turns(2);
    const early = [...lost, ...unanswered].flat();
    await setup.clock.advance(1);
    setup.barrier.expire(() => 'E_RAFT_TIMEOUT');
    const next: ReadOutcome[][] = [];
    for (let i = 0; i < 2; i += 1) {
      next.push(setup.read());
      setup.barrier.flush();
    }
    const asked = [...setup.asked];
    for (const round of [505, 506]) setup.barrier.confirm(round, 10);
    await turns(2);

    expect(early).toEqual([]);
    const failed = { ok: false, failure: 'E_RAFT_TIMEOUT' };
    expect([...lost, ...unanswered]).toEqual(Array(6).fill([failed]));
    expect(whenLost, 'only new reads start a round').toEqual([501, 502]);
    expect(asked).toEqual([501, 502, 503, 504, 505, 506]);
    expect(next).toEqual([[ok], [ok]]);
  });

  it('fails all reads on shutdown', async () => {
    const setup = new Setup();
    const confirmed = setup.read();
    setup.barrier.flush();
    setup.barrier.confirm(501, 99);
    const asked = setup.read();
    setup.barrier.flush();
    const waiting = setup.read();

    setup.barrier.failAll('E_RAFT_STOPPED');
    setup.barrier.flush();
    await turns(2);

    const failed = { ok: false, failure: 'E_RAFT_STOPPED' };
    expect([confirmed, asked, waiting]).toEqual([[failed], [failed], [failed]]);
    expect(setup.asked).toEqual([501, 502]);
  });
});
