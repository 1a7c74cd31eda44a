import { describe, expect, it } from 'vitest';
import { ManualClock } from '../../src/testing/manual-clock.js';
import { RecordingLog } from '../../src/testing/recording-log.js';
import { PeriodicTask } from '../../src/work/periodic-task.js';
import type { PeriodicTaskOptions } from '../../src/work/periodic-task.js';

const startTask = (
  round: (clock: ManualClock) => Promise<void>,
  overrides: Partial<PeriodicTaskOptions> = {},
): { readonly task: PeriodicTask; readonly clock: ManualClock; readonly log: RecordingLog } => {
  const clock = new ManualClock();
  const log = new RecordingLog();
  const options = { clock, periodMs: 1_000, gatherMs: 50, logger: log, failure: 'round failed' };
  const task = new PeriodicTask({ ...options, ...overrides, round: () => round(clock) });
  return { task, clock, log };
};

it('runs immediately, then periodically, and soon after wake()', async () => {
  const startTimes: number[] = [];
  const { task, clock } = startTask((roundClock) =>
    Promise.resolve(void startTimes.push(roundClock.now())),
  );
  await clock.advance(1_500);

  task.wake();
  task.wake();
  await clock.advance(1_100);

  expect(startTimes).toEqual([0, 1_000, 1_550, 2_550]);
  await task.close();
  expect(clock.pendingTimers).toBe(0);
});

it('runs again if wake() is called during a round that fails', async () => {
  const startTimes: number[] = [];
  const { task, clock, log } = startTask(async (roundClock) => {
    startTimes.push(roundClock.now());
    await roundClock.sleep(200);
    if (startTimes.length === 1) throw new Error('no');
  });
  await clock.advance(100);
  task.wake();
  await clock.advance(300);

  expect(startTimes).toEqual([0, 250]);
  expect(log.lines).toMatchObject([{ message: 'round failed', fields: { error: 'no' } }]);
  const closed = task.close();
  await clock.advance(1_000);
  await closed;
  expect(startTimes).toHaveLength(2);
});

it('retries after retryMs when a round fails', async () => {
  const startTimes: number[] = [];
  const failTwice = (roundClock: ManualClock): Promise<void> => {
    startTimes.push(roundClock.now());
    return startTimes.length < 3 ? Promise.reject(new Error('no')) : Promise.resolve();
  };
  const { task, clock } = startTask(failTwice, { periodMs: 1_000, retryMs: 100 });

  await clock.advance(1_300);

  expect(startTimes).toEqual([0, 100, 200, 1_200]);
  await task.close();
});

it('starts a round before idleUntilMs only after wake() or a failure', async () => {
  const startTimes: number[] = [];
  let untilMs = 5_000;
  const failSecond = (roundClock: ManualClock): Promise<void> => {
    startTimes.push(roundClock.now());
    return startTimes.length === 2 ? Promise.reject(new Error('no')) : Promise.resolve();
  };
  const { task, clock } = startTask(failSecond, { idleUntilMs: () => untilMs });

  await clock.advance(2_000);
  task.wake();
  await clock.advance(2_000);
  untilMs = 7_000;
  await clock.advance(4_000);

  expect(startTimes).toEqual([0, 2_050, 3_050, 7_000, 8_000]);
  await task.close();
});

describe('with a cooldown', () => {
  /**
   * Returns the start times of rounds that take `durationMs` each, when `wake` is called at the
   * times in `wakeAtMs`.
   */
  const recordStartTimes = async (options: {
    readonly durationMs: number;
    readonly wakeAtMs: readonly number[];
    readonly isFailing?: boolean;
    readonly skipAtMs?: number;
  }): Promise<readonly number[]> => {
    const startTimes: number[] = [];
    const round = async (roundClock: ManualClock): Promise<void> => {
      startTimes.push(roundClock.now());
      await roundClock.sleep(options.durationMs);
      if (options.isFailing === true) throw new Error('no');
    };
    const { task, clock } = startTask(round, { rest: 9, periodMs: 30_000 });
    if (options.skipAtMs !== undefined) clock.setTimer(options.skipAtMs, () => task.skipDelay());
    for (const ms of options.wakeAtMs) {
      await clock.advance(ms - clock.now());
      task.wake();
    }
    await clock.advance(9_900 - clock.now());
    const closed = task.close();
    await clock.advance(options.durationMs);
    await closed;
    return startTimes;
  };

  it('delays a wake() until the cooldown ends', async () => {
    expect(await recordStartTimes({ durationMs: 100, wakeAtMs: [50] })).toEqual([0, 1_000]);
  });

  it.each([
    ['the round', 60, 100],
    ['the debounce delay', 120, 120],
    ['the cooldown', 400, 400],
  ])('skips one delay on a request during %s', async (_, skipAtMs, startMs) => {
    expect(await recordStartTimes({ durationMs: 100, wakeAtMs: [50, 600], skipAtMs })).toEqual([
      0,
      startMs,
      startMs + 1_000,
    ]);
  });

  it('handles a wake() promptly after the cooldown has ended', async () => {
    expect(await recordStartTimes({ durationMs: 100, wakeAtMs: [5_000] })).toEqual([0, 5_050]);
  });

  it('caps the cooldown at 1 second, and skips it after a failed round', async () => {
    expect(await recordStartTimes({ durationMs: 4_000, wakeAtMs: [50] })).toEqual([0, 5_000]);
    expect(await recordStartTimes({ durationMs: 4_000, wakeAtMs: [50], isFailing: true })).toEqual([
      0, 4_050,
    ]);
  });
});
