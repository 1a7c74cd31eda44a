// Tests how the daemon tracks `fail-next` faults, each of which waits for a matching request.
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { RequestFaultTracker } from '../../../src/daemon/controller/request-faults.js';
import { MemoryRequestFaults } from '../../support/memory-runtime.js';

const faultRequest = { name: 'Put /jobs/*', kind: 'refused', count: 1 } as const;
const { signal } = new AbortController();

function createFixture() {
  const [requests, clock] = [new MemoryRequestFaults(), new ManualClock()];
  const faults = new RequestFaultTracker({ requests, clock, killLeader: () => Promise.resolve() });
  return { requests, clock, faults };
}

it('resolves a waiting caller as soon as the fault hits a request', async () => {
  const { requests, faults } = createFixture();
  const { id } = await faults.add(faultRequest);
  const hit = { request: 'Put /jobs/1', answer: null };

  const status = faults.getStatus(id, 1_000, signal);
  requests.resolveLast({ hit, problem: null });

  expect(await status).toEqual({ id, ...faultRequest, hit, problem: null, unwatched: 2 });
});

it('reports no hit when the timeout expires', async () => {
  const { clock, faults } = createFixture();
  const { id } = await faults.add(faultRequest);

  const status = faults.getStatus(id, 1_000, signal);
  await clock.advance(1_000);

  expect(await status).toMatchObject({ hit: null, problem: null });
});

it('makes room at the limit of 1,000 faults by evicting a finished one, never a pending one', async () => {
  const { faults } = createFixture();
  for (let i = 0; i < 1_000; i += 1) await faults.add(faultRequest);
  await expect(faults.add(faultRequest)).rejects.toThrow('1000 are already waiting');

  // The fake runtime cancels only the most recently added fault, so the other 999 stay pending.
  await faults.cancelPending();
  await faults.add(faultRequest);

  expect(await faults.getStatus(1_000, 0, signal)).toBeUndefined();
  expect(await faults.getStatus(1, 0, signal)).toMatchObject({ problem: null });
});
