// Tests connections on a link that is cut while data is in flight.
import { seededPrng } from '@corral/kit';
import { expect, it } from 'vitest';
import { Network } from '../../src/network/network.js';
import { EventLoop } from '../../src/time/event-loop.js';
import { SimProcess } from '../../src/time/process.js';

const clockState = { rate: 1, offsetMs: 0 };
const times = { delayMs: 5, tailMs: 5, loss: 0.1, resendMs: 20 };

it("delivers a connection's frames in order although the link is repeatedly cut and restored", async () => {
  for (let seed = 1; seed <= 50; seed += 1) {
    const loop = new EventLoop();
    const prng = seededPrng(seed);
    const network = new Network(loop, { prng, times, silenceMs: 10_000 });
    const received: number[] = [];
    const createEndpoint = (host: string, number: number) => ({
      host,
      process: new SimProcess(loop, { number, state: clockState, passMs: 0 }),
      onFrame: (type: number) => received.push(type),
      onClose: () => undefined,
    });
    const [socket] = network.connect(createEndpoint('a', 1), createEndpoint('b', 2));
    const sent = Array.from({ length: 50 }, (_, i) => i);
    for (const frame of sent) {
      loop.scheduleAt(prng.below(5) + 4 * frame, () => socket.send(frame, Buffer.alloc(0)));
    }
    for (let i = 0; i < 5; i += 1) {
      const from = prng.below(200);
      loop.scheduleAt(from, () => network.cut('a', 'b'));
      loop.scheduleAt(from + prng.below(50), () => network.restore('a', 'b'));
    }

    await loop.runUntil(1000);

    expect(received, `seed ${seed}`).toEqual(sent);
  }
});

it('notices that the peer closed a connection soon after a cut link is restored, without waiting for the timeout', async () => {
  const loop = new EventLoop();
  const network = new Network(loop, {
    prng: seededPrng(1),
    times,
    silenceMs: 1_000_000,
    noticeMs: 1_000,
  });
  const closed: string[] = [];
  const createEndpoint = (host: string, number: number) => ({
    host,
    process: new SimProcess(loop, { number, state: clockState, passMs: 0 }),
    onFrame: () => undefined,
    onClose: () => closed.push(host),
  });
  const [, remoteSocket] = network.connect(createEndpoint('a', 1), createEndpoint('b', 2));
  network.cut('b', 'a');
  remoteSocket.close();
  loop.scheduleAt(5_000, () => closed.push('healed'));
  loop.scheduleAt(5_000, () => network.restore('b', 'a'));
  await loop.runUntil(8_000);

  expect(closed).toEqual(['healed', 'a']);
});
