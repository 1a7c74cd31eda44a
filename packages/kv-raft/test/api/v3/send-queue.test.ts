// Message ordering in a stream, where a large message takes several event-loop iterations.
import { expect, it } from 'vitest';
import { SendQueue } from '../../../src/api/v3/send-queue.js';

it('ends the stream and drops queued messages if a large message fails to encode', async () => {
  const steps: string[] = [];
  const write = (message: string): boolean | Promise<boolean> => {
    steps.push(message);
    return message === 'long' ? Promise.reject(new Error('cannot encode')) : true;
  };
  const outbox = new SendQueue(
    write,
    () => steps.push('free'),
    () => outbox.end(() => steps.push('ended')),
  );

  outbox.send('long');
  outbox.send('queued');
  await new Promise((resolve) => setImmediate(resolve));

  expect(steps).toEqual(['long', 'ended']);
});
