import { silentLogger } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { Fence } from '../../src/agent/fence.js';

const ttlMs = 12_000;
const countdownMs = 11_000;

/** Simulates a paused process, whose overdue timers all see the time at which it resumed. */
class PausableClock extends ManualClock {
  #resumedAtMs = 0;

  override now(): number {
    return Math.max(super.now(), this.#resumedAtMs);
  }

  override setTimer(delayMs: number, callback: () => void): ReturnType<Clock['setTimer']> {
    return super.setTimer(this.now() - super.now() + Math.max(0, delayMs), callback);
  }

  async pause(ms: number): Promise<void> {
    await this.advance(0);
    this.#resumedAtMs = this.now() + ms;
    await this.advance(ms);
  }
}

type StartedFence = Record<
  'stopTimesMs' | 'probeTimesMs' | 'refreshTimesMs' | 'saveTimesMs',
  readonly number[]
> & {
  readonly fence: Fence;
};

/** Starts the fence of a machine that reaches no member. The result collects the times of its actions. */
function startFence(
  clock: Clock,
  savedAgeMs?: number,
  hasPeers = true,
  confirmOutage = (): Promise<number | undefined> => Promise.resolve(undefined),
): StartedFence {
  const stopTimesMs: number[] = [];
  const probeTimesMs: number[] = [];
  const refreshTimesMs: number[] = [];
  const saveTimesMs: number[] = [];
  const fence = new Fence({
    clock,
    ttlMs,
    logger: silentLogger,
    members: {
      isComplete: true,
      refresh: () => Promise.resolve(void refreshTimesMs.push(clock.now())),
      probeAll: () => {
        probeTimesMs.push(clock.now());
        return Promise.resolve(['silent']);
      },
      close: () => undefined,
    },
    peers: { hasPeers, confirmOutage },
    storage: { ageMs: () => savedAgeMs, keep: () => void saveTimesMs.push(clock.now()) },
    onFence: () => Promise.resolve(void stopTimesMs.push(clock.now())),
  });
  onTestFinished(() => fence.close());
  return { fence, stopTimesMs, probeTimesMs, refreshTimesMs, saveTimesMs };
}

describe('Fence', () => {
  it('probes the members from a late heartbeat until the deadline', async () => {
    const clock = new ManualClock();
    const { fence, probeTimesMs } = startFence(clock);
    fence.recordHeartbeat(0);

    await clock.advance(5 * ttlMs);

    expect([probeTimesMs.find((ms) => ms > 0), probeTimesMs.at(-1)]).toEqual([2_400, 10_900]);
  });

  it('keeps probing while it wins votes', async () => {
    const clock = new ManualClock();
    const { probeTimesMs } = startFence(clock, 0, true, () => Promise.resolve(clock.now()));

    await clock.advance(2 * ttlMs);

    expect(probeTimesMs.at(-1)).toBe(2 * ttlMs);
  });

  it.each([
    ['counts a slow poll from its start', 6_000, 2_000 + countdownMs],
    ['ignores a poll that is won after the deadline', 12_000, countdownMs],
  ])('%s', async (_title, wonAtMs, stopMs) => {
    const clock = new ManualClock();
    const results = [clock.sleep(wonAtMs).then(() => 2_000)];
    const { stopTimesMs } = startFence(clock, 0, true, () => Promise.resolve(results.shift()));

    await clock.advance(1.5 * ttlMs);

    expect(stopTimesMs).toEqual([stopMs]);
  });

  it('does not overwrite the saved countdown when a poll is won after it has closed', async () => {
    const clock = new ManualClock();
    const results = [clock.sleep(6_000).then(() => 2_000)];
    const { fence, saveTimesMs } = startFence(clock, 0, true, () =>
      Promise.resolve(results.shift()),
    );
    await clock.advance(5_000);

    await fence.close();
    await clock.advance(ttlMs);

    expect(results).toEqual([]);
    expect(saveTimesMs).toEqual([]);
  });

  it('polls again while earlier polls are open, until the deadline', async () => {
    const clock = new ManualClock();
    const pollTimesMs: number[] = [];
    startFence(clock, 0, true, () => new Promise(() => void pollTimesMs.push(clock.now())));

    await clock.advance(2 * ttlMs);

    expect(pollTimesMs).toEqual([2_000, 3_500, 5_000, 6_500, 8_000, 9_500]);
  });

  it.each([
    [true, 2],
    [false, 12],
  ])('with peers: %s, lists the members %i times in two TTLs', async (hasPeers, count) => {
    const clock = new ManualClock();
    const { fence, refreshTimesMs } = startFence(clock, undefined, hasPeers);

    while (clock.now() < 2 * ttlMs) {
      fence.recordHeartbeat(clock.now());
      await clock.advance(ttlMs / 6);
    }

    expect(refreshTimesMs).toHaveLength(count);
  });

  it.each([
    [4_000, countdownMs - 4_000],
    [20_000, 0],
  ])('continues a countdown that an earlier daemon began %i ms ago', async (ageMs, stopMs) => {
    const clock = new ManualClock();
    const { stopTimesMs } = startFence(clock, ageMs);

    await clock.advance(countdownMs);

    expect(stopTimesMs).toEqual([stopMs]);
  });

  it.each([
    [8_000, countdownMs],
    [30_000, 30_000],
  ])('counts a pause of %i ms toward the countdown', async (pauseMs, stopMs) => {
    const clock = new PausableClock();
    const { stopTimesMs } = startFence(clock);

    await clock.pause(pauseMs);
    await clock.advance(countdownMs);

    expect(stopTimesMs).toEqual([stopMs]);
  });
});
