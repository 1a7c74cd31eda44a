// Tests how much an event stream buffers, and how much it writes at once.
import { EventEmitter } from 'node:events';
import type { Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { setImmediate } from 'node:timers/promises';
import { ManualClock } from '@corral/kit/testing';
import type { FastifyReply } from 'fastify';
import { expect, it } from 'vitest';
import { sendEvents } from '../../src/server/event-stream.js';

it('pauses the source when the queued messages reach the length limit', async () => {
  const raw = new EventEmitter();
  const reply = { raw, type: () => reply, header: () => reply, send: () => reply };
  let yieldedCount = 0;
  async function* messages() {
    for (; yieldedCount < 1_000; yieldedCount += 1)
      yield await Promise.resolve({ data: 'x'.repeat(65_536) });
  }

  sendEvents(
    reply as unknown as FastifyReply,
    { clock: new ManualClock(), whenFull: 'wait' },
    messages,
  );
  await setImmediate();
  raw.emit('close');

  expect(yieldedCount).toBe(64);
});

it('writes a burst of messages in order, in batches of a limited size', async () => {
  const { promise: body, resolve: send } = Promise.withResolvers<Readable>();
  const reply = { raw: new EventEmitter(), type: () => reply, header: () => reply, send };
  const texts = Array.from({ length: 200 }, (_, i) => String(i).padStart(1_014, '0'));
  async function* messages() {
    // The stream is waiting for messages by then, as it is while a log is being read.
    await setImmediate();
    for (const data of texts) yield { data };
  }

  sendEvents(
    reply as unknown as FastifyReply,
    { clock: new ManualClock(), whenFull: 'wait' },
    messages,
  );
  const writes: string[] = [];
  await finished((await body).on('data', (chunk: Buffer) => writes.push(chunk.toString())));

  const [, ...batches] = writes;
  expect(batches.join('')).toBe(texts.map((text) => `data: "${text}"\n\n`).join(''));
  expect(batches.map(({ length }) => length / 1_024)).toEqual([64, 64, 64, 8]);
});
