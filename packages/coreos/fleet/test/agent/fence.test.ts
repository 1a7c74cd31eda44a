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

/** Starts the fence of a machine that is cut off. The result collects the times at which it stops units. */
function startFence(clock: Clock, savedAgeMs?: number): readonly number[] {
  const stopTimesMs: number[] = [];
  const fence = new Fence({
    clock,
    ttlMs,
    logger: silentLogger,
    members: {
      refresh: () => Promise.resolve(),
      probeAll: () => Promise.resolve(['silent']),
      close: () => undefined,
    },
    peers: { hasPeers: true, confirmOutage: () => Promise.resolve(false) },
    storage: { ageMs: () => savedAgeMs, keep: () => undefined },
    onFence: () => Promise.resolve(void stopTimesMs.push(clock.now())),
  });
  onTestFinished(() => fence.close());
  return stopTimesMs;
}

describe('Fence', () => {
  it.each([
    [4_000, countdownMs - 4_000],
    [20_000, 0],
  ])('continues a countdown that an earlier daemon began %i ms ago', async (ageMs, stopMs) => {
    const clock = new ManualClock();
    const stopTimesMs = startFence(clock, ageMs);

    await clock.advance(countdownMs);

    expect(stopTimesMs).toEqual([stopMs]);
  });

  it.each([
    [8_000, countdownMs],
    [30_000, 30_000],
  ])('counts a pause of %i ms toward the countdown', async (pauseMs, stopMs) => {
    const clock = new PausableClock();
    const stopTimesMs = startFence(clock);

    await clock.pause(pauseMs);
    await clock.advance(countdownMs);

    expect(stopTimesMs).toEqual([stopMs]);
  });
});
