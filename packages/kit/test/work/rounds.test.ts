import { describe, expect, it } from 'vitest';
import { ManualClock } from '../../src/testing/manual-clock.js';
import { RecordingLog } from '../../src/testing/recording-log.js';
import { Rounds } from '../../src/work/rounds.js';

const start = (
  round: (clock: ManualClock) => Promise<void>,
  more: { readonly rest?: number; readonly periodMs?: number; readonly retryMs?: number } = {},
): { readonly rounds: Rounds; readonly clock: ManualClock; readonly log: RecordingLog } => {
  const clock = new ManualClock();
  const log = new RecordingLog();
  const options = { clock, periodMs: 1_000, gatherMs: 50, logger: log, failure: 'round failed' };
  const rounds = new Rounds({ ...options, ...more, round: () => round(clock) });
  return { rounds, clock, log };
};

it('runs immediately, then periodically, and soon after wake()', async () => {
  const at: number[] = [];
  const { rounds, clock } = start((time) => Promise.resolve(void at.push(time.now())));
  await clock.advance(1_500);

  rounds.wake();
  rounds.wake();
  await clock.advance(1_100);

  expect(at).toEqual([0, 1_000, 1_550, 2_550]);
  await rounds.close();
  expect(clock.pendingTimers).toBe(0);
});

it('runs again after a wake() during a failing round, and logs the failure', async () => {
  const at: number[] = [];
  const { rounds, clock, log } = start(async (time) => {
    at.push(time.now());
    await time.sleep(200);
    if (at.length === 1) throw new Error('no');
  });
  await clock.advance(100);
  rounds.wake();
  await clock.advance(300);

  expect(at).toEqual([0, 250]);
  expect(log.lines).toMatchObject([{ message: 'round failed', fields: { error: 'no' } }]);
  const closed = rounds.close();
  await clock.advance(1_000);
  await closed;
  expect(at).toHaveLength(2);
});

it('retries after retryMs when a round fails', async () => {
  const at: number[] = [];
  const fail = (time: ManualClock): Promise<void> => {
    at.push(time.now());
    return at.length < 3 ? Promise.reject(new Error('no')) : Promise.resolve();
  };
  const { rounds, clock } = start(fail, { periodMs: 1_000, retryMs: 100 });

  await clock.advance(1_300);

  expect(at).toEqual([0, 100, 200, 1_200]);
  await rounds.close();
});

describe('with a cooldown', () => {
  /**
   * Returns the start times of rounds that take `durationMs` each, when `wake` is called at the
   * times in `wakeAtMs`.
   */
  const beginnings = async (options: {
    readonly lengthMs: number;
    readonly newsMs: readonly number[];
    readonly isFailing?: boolean;
  }): Promise<readonly number[]> => {
    const at: number[] = [];
    const round = async (time: ManualClock): Promise<void> => {
      at.push(time.now());
      await time.sleep(options.lengthMs);
      if (options.isFailing === true) throw new Error('no');
    };
    const { rounds, clock } = start(round, { rest: 9, periodMs: 30_000 });
    for (const ms of options.newsMs) {
      await clock.advance(ms - clock.now());
      rounds.wake();
    }
    await clock.advance(9_900 - clock.now());
    const closed = rounds.close();
    await clock.advance(options.lengthMs);
    await closed;
    return at;
  };

  it('delays a wake() until the cooldown ends', async () => {
    expect(await beginnings({ lengthMs: 100, newsMs: [50] })).toEqual([0, 1_000]);
  });

  it('handles a wake() promptly after the cooldown has ended', async () => {
    expect(await beginnings({ lengthMs: 100, newsMs: [5_000] })).toEqual([0, 5_050]);
  });

  it('caps the cooldown after a very long round, and skips it after a failure', async () => {
    expect(await beginnings({ lengthMs: 4_000, newsMs: [50] })).toEqual([0, 5_000]);
    expect(await beginnings({ lengthMs: 4_000, newsMs: [50], isFailing: true })).toEqual([
      0, 4_050,
    ]);
  });
});
