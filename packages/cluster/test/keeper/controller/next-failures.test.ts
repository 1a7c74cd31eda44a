// Tests how the daemon tracks `fail-next` faults, each of which waits for a matching request.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { NextFailures } from '../../../src/keeper/controller/next-failures.js';
import { MemoryRequests } from '../../support/memory-runtime.js';

const faultRequest = { name: 'Put /jobs/*', kind: 'refused', count: 1 } as const;
const { signal } = new AbortController();

function createFixture() {
  const [requests, clock] = [new MemoryRequests(), new ManualClock()];
  const faults = new NextFailures({ requests, clock, killLeader: () => Promise.resolve() });
  return { requests, clock, failures: faults };
}

it('resolves a waiting caller as soon as the fault hits a request', async () => {
  const { requests, failures: faults } = createFixture();
  const { id } = await faults.ask(faultRequest);
  const hit = { request: 'Put /jobs/1', answer: null };

  const status = faults.look(id, 1_000, signal);
  requests.end({ hit, problem: null });

  expect(await status).toEqual({ id, ...faultRequest, hit, problem: null, unwatched: 2 });
});

it('reports no hit when the timeout expires', async () => {
  const { clock, failures: faults } = createFixture();
  const { id } = await faults.ask(faultRequest);

  const status = faults.look(id, 1_000, signal);
  await clock.advance(1_000);

  expect(await status).toMatchObject({ hit: null, problem: null });
});

it('evicts a finished fault at the limit, but never a pending one', async () => {
  const { failures: faults } = createFixture();
  for (let i = 0; i < 1_000; i += 1) await faults.ask(faultRequest);
  await expect(faults.ask(faultRequest)).rejects.toThrow('1000 are already waiting');

  // In the fake runtime, this ends only the most recent fault.
  await faults.forget();
  await faults.ask(faultRequest);

  expect(await faults.look(1_000, 0, signal)).toBeUndefined();
  expect(await faults.look(1, 0, signal)).toMatchObject({ problem: null });
});
