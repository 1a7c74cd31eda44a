// Tests what a change of the link rule does to data that is already queued.
import { PassThrough } from 'node:stream';
import { seededPrng } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { healthyLinkRule } from '../../../src/model/runtime/runtime.js';
import type { LinkRule } from '../../../src/model/runtime/runtime.js';
import { ShapedPipe } from '../../../src/nodes/relay/shaped-pipe.js';
import type { Endpoint } from '../../../src/nodes/relay/shaped-pipe.js';

function createEndpoint(): Endpoint {
  return Object.assign(new PassThrough(), { resetAndDestroy: () => undefined });
}

function startPipe(initialRule: Partial<LinkRule>) {
  const [from, to, clock] = [createEndpoint(), createEndpoint(), new ManualClock()];
  const pipe = new ShapedPipe({ from, to, clock, prng: seededPrng(1) });
  const setRule = (rule: Partial<LinkRule>): void => pipe.setRule({ ...healthyLinkRule, ...rule });
  let received = '';
  to.on('data', (chunk: Buffer) => (received += chunk.toString()));
  to.on('end', () => (received += '<end>'));
  setRule(initialRule);
  pipe.start();
  return {
    from,
    setRule,
    send: async (text: string): Promise<void> => {
      for (const character of text) {
        from.write(character);
        await clock.advance(0);
      }
    },
    /** Returns all that has arrived so far. */
    receiveAfter: async (ms: number): Promise<string> => {
      await clock.advance(ms);
      return received;
    },
  };
}

it.each([{ delayMs: 60_000 }, { jitterMs: 3_600_000 }, { bytesPerSecond: 0.1 }])(
  'delivers the queued data and the end of the stream at once when %o is healed',
  async (rule) => {
    const { from, send, setRule, receiveAfter } = startPipe(rule);
    await send('abc');
    from.end();
    expect(await receiveAfter(1_000)).toBe('');

    setRule({});

    expect(await receiveAfter(0)).toBe('abc<end>');
  },
);

it('applies the remaining delay to queued data, counted from its arrival', async () => {
  const { send, setRule, receiveAfter } = startPipe({ delayMs: 60_500 });
  await send('a');
  await receiveAfter(300);
  await send('b');

  setRule({ delayMs: 500 });

  expect(await receiveAfter(199)).toBe('');
  expect(await receiveAfter(1)).toBe('a');
  expect(await receiveAfter(300)).toBe('ab');
});

it.each([
  ['higher', 10, 50, 100],
  ['lower', 0.5, 1_000, 2_000],
  ['unchanged', 1, 500, 1_000],
])('sends the rest of the queue at a %s rate', async (_, bytesPerSecond, halfByteMs, byteMs) => {
  const { send, setRule, receiveAfter } = startPipe({ bytesPerSecond: 1 });
  await send('ab');
  await receiveAfter(500);

  setRule({ bytesPerSecond });
  await send('c');

  expect(await receiveAfter(halfByteMs - 1)).toBe('');
  expect(await receiveAfter(1)).toBe('a');
  expect(await receiveAfter(byteMs)).toBe('ab');
  expect(await receiveAfter(byteMs)).toBe('abc');
});

it('does not charge a new rate limit for the backlog of a healed one', async () => {
  const { send, setRule, receiveAfter } = startPipe({ bytesPerSecond: 0.01 });
  await send('ab');

  setRule({});
  setRule({ bytesPerSecond: 10 });
  await send('c');

  expect(await receiveAfter(99)).toBe('ab');
  expect(await receiveAfter(1)).toBe('abc');
});

it('holds the data of a healed rate limit until a cut is healed too', async () => {
  const { send, setRule, receiveAfter } = startPipe({ bytesPerSecond: 0.01 });
  await send('ab');

  setRule({ cut: true });
  await send('c');
  expect(await receiveAfter(1_000)).toBe('');
  setRule({});

  expect(await receiveAfter(0)).toBe('abc');
});
