// Message ordering in a stream, where a large message takes several event-loop iterations.
import { expect, it } from 'vitest';
import { Outbox } from '../../../src/api/v3/outbox.js';

it('a long message that cannot be made ends the stream, and nothing follows it', async () => {
  const steps: string[] = [];
  const put = (message: string): boolean | Promise<boolean> => {
    steps.push(message);
    return message === 'long' ? Promise.reject(new Error('not made')) : true;
  };
  const outbox = new Outbox(
    put,
    () => steps.push('free'),
    () => outbox.end(() => steps.push('ended')),
  );

  outbox.send('long');
  outbox.send('behind it');
  await new Promise((resolve) => setImmediate(resolve));

  expect(steps).toEqual(['long', 'ended']);
});
