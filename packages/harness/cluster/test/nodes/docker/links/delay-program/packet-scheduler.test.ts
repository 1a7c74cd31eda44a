// e2e/tests/harness/container-links.ts tests the whole program on a real kernel.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { PacketScheduler } from '../../../../../src/nodes/docker/links/delay-program/packet-scheduler.js';

/** Each packet takes the next of `jitterShares`. `releases` has entries such as "queue 1 up to 2 at 100". */
function createScheduler(jitterShares: number[] = []) {
  const clock = new ManualClock();
  const start = clock.now();
  const releases: string[] = [];
  const scheduler = new PacketScheduler({
    clock,
    prng: { next: () => jitterShares.shift() ?? 0 },
    release: (queue, id) => releases.push(`queue ${queue} up to ${id} at ${clock.now() - start}`),
  });
  return { clock, scheduler, releases };
}

it('delays each packet from its own arrival, and each link by its own delay', async () => {
  const { clock, scheduler, releases } = createScheduler();
  scheduler.setDelays([
    { queue: 1, delayMs: 100, jitterMs: 0 },
    { queue: 2, delayMs: 10, jitterMs: 0 },
  ]);

  scheduler.add(1, 1);
  await clock.advance(30);
  for (const queue of [1, 2, 3]) scheduler.add(queue, 2);
  await clock.advance(1_000);

  expect(releases).toEqual([
    'queue 3 up to 2 at 30',
    'queue 2 up to 2 at 40',
    'queue 1 up to 1 at 100',
    'queue 1 up to 2 at 130',
  ]);
});

it('makes a packet with less jitter wait for the packets before it', async () => {
  const { clock, scheduler, releases } = createScheduler([0.5, 0, 1]);
  scheduler.setDelays([{ queue: 1, delayMs: 100, jitterMs: 40 }]);

  for (const id of [1, 2, 3]) scheduler.add(1, id);
  await clock.advance(1_000);

  expect(releases).toEqual(['queue 1 up to 2 at 120', 'queue 1 up to 3 at 140']);
});

it('applies new delays to the waiting packets, and releases only those of a healed link', async () => {
  const { clock, scheduler, releases } = createScheduler();
  const queues = [1, 2, 3, 4];
  scheduler.setDelays(queues.map((queue) => ({ queue, delayMs: 100, jitterMs: 0 })));
  for (const queue of queues) scheduler.add(queue, 1);
  await clock.advance(20);

  scheduler.setDelays([50, 100, 200].map((delayMs, i) => ({ queue: i + 2, delayMs, jitterMs: 0 })));
  await clock.advance(1_000);

  expect(releases).toEqual([
    'queue 1 up to 1 at 20',
    'queue 2 up to 1 at 50',
    'queue 3 up to 1 at 100',
    'queue 4 up to 1 at 200',
  ]);
});

it('spaces packets by the rate limit, and then adds the delay', async () => {
  const { clock, scheduler, releases } = createScheduler();
  scheduler.setDelays([{ queue: 1, delayMs: 10, jitterMs: 0, bytesPerSecond: 1_000 }]);

  scheduler.add(1, 1, 100);
  scheduler.add(1, 2, 200);
  await clock.advance(1_000);

  expect(releases).toEqual(['queue 1 up to 1 at 110', 'queue 1 up to 2 at 310']);
});
