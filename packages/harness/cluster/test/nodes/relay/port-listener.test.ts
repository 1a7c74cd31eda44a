import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { listenRetryMs } from '../../../src/nodes/relay/connect-target.js';
import { PortListener } from '../../../src/nodes/relay/port-listener.js';

it('does not undo a newer mode when it retries after running out of descriptors', async () => {
  const clock = new ManualClock();
  const modes: string[] = [];
  const bind = (mode: string) => () =>
    modes.push(mode) === 1
      ? Promise.reject(Object.assign(new Error('too many files'), { code: 'EMFILE' }))
      : Promise.resolve(() => undefined);
  const listener = new PortListener({ open: bind('open'), blackhole: bind('blackhole') }, clock);
  await expect(listener.setMode('open')).rejects.toThrow('too many files');

  await listener.setMode('blackhole');
  await clock.advance(listenRetryMs);

  expect(modes).toEqual(['open', 'blackhole']);
});

describe('an address in use', () => {
  const hourMs = 3_600_000;
  const inUse = Object.assign(new Error('address already in use'), { code: 'EADDRINUSE' });

  /** The address is in use at first, and after each close, for `heldMs`. */
  function createListener(heldMs: number, error: Error = inUse) {
    const clock = new ManualClock();
    let freeAt = 0;
    const hold = (): void => void (freeAt = clock.now() + heldMs);
    const bind = () => (clock.now() < freeAt ? Promise.reject(error) : Promise.resolve(hold));
    const listener = new PortListener({ open: bind, blackhole: bind }, clock);
    const setMode = async (mode: 'open' | 'blackhole' | 'closed', withinMs: number) => {
      let outcome: unknown = 'pending';
      listener.setMode(mode).then(
        () => (outcome = 'done'),
        (reason: unknown) => (outcome = reason),
      );
      await clock.advance(withinMs);
      return outcome;
    };
    return { clock, hold, setMode };
  }

  it.for([
    ["the system's error", inUse],
    ['a wrapped error', new Error('cannot publish the port', { cause: inUse })],
  ] as const)('is awaited after a change of mode, given %s', async ([, error]) => {
    const { clock, setMode } = createListener(500, error);
    await setMode('open', hourMs);

    expect(await setMode('blackhole', 2_000)).toBe('done');
    await clock.advance(hourMs);
    expect(await setMode('open', 2_000)).toBe('done');
  });

  it('is awaited by a new listener, which may replace another', async () => {
    const { hold, setMode } = createListener(500);
    hold();

    expect(await setMode('open', 2_000)).toBe('done');
  });

  it('is reported if it is not released soon', async () => {
    const { setMode } = createListener(hourMs);
    await setMode('open', 0);

    expect(await setMode('blackhole', 2_000)).toBe(inUse);
  });

  it('is no longer awaited once the port is to be closed', async () => {
    const { hold, setMode } = createListener(hourMs);
    hold();
    await setMode('open', 0);

    expect(await setMode('closed', 100)).toBe('done');
  });

  it('is reported at once if the listener has not held it recently', async () => {
    const { clock, hold, setMode } = createListener(500);
    await clock.advance(hourMs);
    hold();

    expect(await setMode('open', 0)).toBe(inUse);
  });
});
