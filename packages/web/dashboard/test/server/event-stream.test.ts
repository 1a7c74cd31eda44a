// Tests that an event stream buffers a limited amount for a client that does not read.
import { EventEmitter } from 'node:events';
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
