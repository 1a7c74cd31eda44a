import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import { systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { frameType } from '../../src/peer/codec.js';
import { frameHeaderBytes } from '../../src/peer/frame.js';
import { Link } from '../../src/peer/link.js';

it('sends all frames of one event-loop iteration in a single write', async () => {
  const writes: number[] = [];
  const socket = new Duplex({
    read: () => undefined,
    writev(chunks, done) {
      writes.push(Buffer.concat(chunks.map(({ chunk }) => chunk as Buffer)).length);
      done();
    },
  });
  const noop = (): void => undefined;
  const link = new Link({
    socket: Object.assign(socket, { setNoDelay: noop }) as unknown as Socket,
    clock: systemClock,
    silenceMs: 60_000,
    pingMs: 60_000,
    onFrame: noop,
    onPartialFrame: noop,
    onClose: noop,
  });
  onTestFinished(() => link.destroy('the test is over'));

  link.send([{ type: frameType.ping, parts: [] }]);
  link.send([{ type: frameType.ping, parts: [] }]);
  await new Promise(setImmediate);

  expect(writes).toEqual([2 * frameHeaderBytes]);
});
