// Tests of `backoff` and `poll`.
import { describe, expect, it } from 'vitest';
import { seededPrng } from '../../src/seams/prng.js';
import { ManualClock } from '../../src/testing/manual-clock.js';
import { PollTimeoutError, backoff, poll } from '../../src/work/retry.js';
import { CountingSignal } from '../seams/clock.contract.js';

describe('backoff', () => {
  it('doubles up to the maximum, and starts over after a reset', () => {
    const delays = backoff({ firstMs: 10, maxMs: 50 });

    const sequence = [delays.next(), delays.next(), delays.next(), delays.next(), delays.next()];
    delays.reset();

    expect(sequence).toEqual([10, 20, 40, 50, 50]);
    expect(delays.next()).toBe(10);
  });

  it('caps the first delay at the maximum', () => {
    const delays = backoff({ firstMs: 100, maxMs: 50 });

    const first = delays.next();
    delays.reset();

    expect([first, delays.next()]).toEqual([50, 50]);
  });

  it('varies each delay by up to the jitter fraction', () => {
    const delays = backoff({ firstMs: 100, maxMs: 100, jitter: 0.2, prng: seededPrng(7) });

    const samples = Array.from({ length: 500 }, () => delays.next());

    expect(Math.min(...samples)).toBeGreaterThanOrEqual(80);
    expect(Math.max(...samples)).toBeLessThanOrEqual(120);
    expect(Math.max(...samples) - Math.min(...samples)).toBeGreaterThan(35);
  });
});

describe('poll', () => {
  it('returns the first result that is not undefined, even if it is falsy', async () => {
    const clock = new ManualClock();
    let attempts = 0;

    const result = poll(() => ((attempts += 1) < 3 ? undefined : false), {
      clock,
      what: 'the third attempt',
      timeoutMs: 1_000,
    });
    await clock.advance(100);

    expect(await result).toBe(false);
    expect(attempts).toBe(3);
  });

  it('names the condition and the timeout when it times out', async () => {
    const clock = new ManualClock();
    const outcome = poll(() => undefined, { clock, what: 'a leader', timeoutMs: 250 }).catch(
      (error: unknown) => error,
    );

    await clock.advance(250);

    expect(await outcome).toBeInstanceOf(PollTimeoutError);
    expect(await outcome).toMatchObject({
      code: 'E_TIMEOUT',
      message: 'a leader: timed out after 250 ms',
    });
  });

  it('times out even if an attempt hangs', async () => {
    const clock = new ManualClock();
    const hanging = poll(() => new Promise<true>(() => undefined), {
      clock,
      what: 'a response',
      timeoutMs: 250,
    }).catch((error: unknown) => error);

    await clock.advance(250);

    expect(await hanging).toMatchObject({ code: 'E_TIMEOUT' });
  });

  it('rejects immediately with the abort reason, even if an attempt hangs', async () => {
    const clock = new ManualClock();
    const controller = new AbortController();
    const reason = new Error('the user has left');
    const options = { clock, what: 'x', timeoutMs: 10_000, signal: controller.signal };
    const hanging = poll(() => new Promise<true>(() => undefined), options);
    const pausing = poll(() => undefined, options);

    controller.abort(reason);

    await expect(hanging).rejects.toBe(reason);
    await expect(pausing).rejects.toBe(reason);
    await expect(poll(() => true, options)).rejects.toBe(reason);
  });

  it('rethrows an error from an attempt, and leaves no timer or listener behind', async () => {
    const clock = new ManualClock();
    const signal = new CountingSignal();
    const attemptError = new Error('broken');

    const outcome = poll(
      () => {
        throw attemptError;
      },
      { clock, what: 'x', timeoutMs: 10_000, signal: signal.signal },
    );

    await expect(outcome).rejects.toBe(attemptError);
    expect([clock.pendingTimers, signal.listeners]).toEqual([0, 0]);
  });

  it('increases the wait between attempts up to intervalMaxMs', async () => {
    const clock = new ManualClock();
    const times: number[] = [];
    const outcome = poll(() => void times.push(clock.now()), {
      clock,
      what: 'x',
      timeoutMs: 100,
      intervalMs: 10,
      intervalMaxMs: 30,
    }).catch(() => undefined);

    await clock.advance(100);
    await outcome;

    expect(times).toEqual([0, 10, 30, 60, 90]);
  });
});
