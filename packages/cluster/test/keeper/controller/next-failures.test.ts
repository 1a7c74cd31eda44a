// Tests how the daemon tracks `fail-next` faults, each of which waits for a matching request.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { NextFailures } from '../../../src/keeper/controller/next-failures.js';
import { MemoryRequests } from '../../support/memory-runtime.js';

const order = { name: 'Put /jobs/*', kind: 'refused', count: 1 } as const;
const { signal } = new AbortController();

function failuresOf() {
  const [requests, clock] = [new MemoryRequests(), new ManualClock()];
  const failures = new NextFailures({ requests, clock, killLeader: () => Promise.resolve() });
  return { requests, clock, failures };
}

it('resolves a waiting caller as soon as the fault hits a request', async () => {
  const { requests, failures } = failuresOf();
  const { id } = await failures.ask(order);
  const hit = { request: 'Put /jobs/1', answer: null };

  const looked = failures.look(id, 1_000, signal);
  requests.end({ hit, problem: null });

  expect(await looked).toEqual({ id, ...order, hit, problem: null, unwatched: 2 });
});

it('reports no hit when the timeout expires', async () => {
  const { clock, failures } = failuresOf();
  const { id } = await failures.ask(order);

  const looked = failures.look(id, 1_000, signal);
  await clock.advance(1_000);

  expect(await looked).toMatchObject({ hit: null, problem: null });
});

it('evicts a finished fault at the limit, but never a pending one', async () => {
  const { failures } = failuresOf();
  for (let i = 0; i < 1_000; i += 1) await failures.ask(order);
  await expect(failures.ask(order)).rejects.toThrow('1000 are already waiting');

  // In the fake runtime, this ends only the most recent fault.
  await failures.forget();
  await failures.ask(order);

  expect(await failures.look(1_000, 0, signal)).toBeUndefined();
  expect(await failures.look(1, 0, signal)).toMatchObject({ problem: null });
});
