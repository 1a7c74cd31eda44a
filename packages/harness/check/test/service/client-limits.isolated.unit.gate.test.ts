// Tests that the limits of a check's clients never count against the service, and what a slow setup shows.
import { ClusterError, systemClock } from '@corral/kit';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ClientPool } from '../../src/service/client-pool.js';
import { waitForWrites } from '../../src/service/overtime.js';
import { runServiceCheck } from '../../src/service/service-check.js';
import type { ServiceCheckOptions } from '../../src/service/service-check.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import { RegisterWorkload } from '../../src/workload/register-workload.js';
import { retryCall } from '../../src/workload/service-calls.js';
import { installFakeClock } from '../support/fake-clock.js';
import { toRound } from '../support/fake-service.js';
import { SimulatedService } from '../support/simulated-service.js';
import type { SimulationOptions } from '../support/simulated-service.js';

function check(service: SimulatedService, options: Partial<ServiceCheckOptions>) {
  const send = vi
    .spyOn(ClientPool.prototype, 'send')
    .mockImplementation((request, context) => service.send(request, context));
  onTestFinished(() => send.mockRestore());
  return installFakeClock().settle(
    runServiceCheck(service, {
      client: { command: '', cwd: '', environment: {}, log: () => undefined },
      workload: 'set',
      seed: 1,
      forMs: 1,
      clients: 3,
      rate: 15,
      schedule: { version: 1, rounds: [toRound('kill w1')] },
      ...options,
    }),
  );
}

it.for<[Partial<ServiceCheckOptions>, SimulationOptions]>([
  [{ rate: 1, recoveryMs: 5_000 }, {}],
  [{ rate: 1, clients: 100 }, { hasProxy: true }],
  [{ recoveryMs: 1 }, { getLatencyMs: () => 20 }],
  [{ requestTimeoutMs: 30_000, recoveryMs: 5_000 }, { getLatencyMs: () => 8_000 }],
])('passes a healthy service with %j', async ([options, simulation]) => {
  const run = await check(new SimulatedService(simulation), options);

  expect(run).toMatchObject({ result: { verdict: 'passed' }, runError: undefined });
  expect(run.notCovered.join()).not.toContain('nodes that hang');
});

it('still fails a service that stays down, at a low rate', async () => {
  const service = new SimulatedService({
    intercept: (op, _, { injected }) =>
      op === 'add' && injected.length > 0 ? { type: 'fail' } : undefined,
  });

  expect((await check(service, { rate: 1, recoveryMs: 1_000 })).anomalies).toEqual([
    'not-recovered',
  ]);
});

it('waits for the writes of a slow register whose compare-and-swap never works', async () => {
  const clock = installFakeClock();
  const succeed = () => Promise.resolve(null);
  const compareAndSwap = () => Promise.reject(new Error('syntax error'));
  await using workload = new RegisterWorkload(
    { read: succeed, write: succeed, compareAndSwap, seed: 1, clients: 1, rate: 1 },
    { ids: new IdSequence() },
  );
  await clock.settle(workload.start());

  await clock.settle(waitForWrites(workload, 10, 1_000, new AbortController().signal));

  expect(workload.counts.acknowledged).toBe(11);
});

it('reads from the last of many nodes although the others hang', async () => {
  const clock = installFakeClock();
  const nodes = Array.from({ length: 9 }, (_, i) => `w${i + 1}`);
  const read = retryCall(
    ({ node }) => (node === 'w9' ? Promise.resolve(node) : new Promise<string>(() => undefined)),
    { nodes, timeoutMs: 3_000, withinMs: 10_000 },
  );

  expect(await clock.settle(read)).toBe('w9');
});

it.for(['setup', 'add'])("shows the primary's error while %s keeps failing", async (failingOp) => {
  const service = new SimulatedService({
    intercept: (op, node) =>
      op === failingOp ? { type: 'fail', error: node === 'w2' ? 'typo' : 'read-only' } : undefined,
  });
  const steps: unknown[] = [];

  await expect(
    check(service, { recoveryMs: 3_000, onProgress: (step) => void steps.push(step) }),
  ).rejects.toThrow('cannot start the check');

  expect(JSON.stringify(steps)).toContain('typo');
});

it("shows a unit's error during the setup, and stops when systemd has given up", async () => {
  const service = Object.assign(new SimulatedService({ intercept: () => ({ type: 'fail' }) }), {
    findUnitFailure() {
      const details = { log: ['bad directive'], hasGivenUp: systemClock.now() > 3_000 };
      return Promise.resolve(new ClusterError('E_FAILED', 'db does not stay up', { details }));
    },
  });
  const steps: unknown[] = [];

  await expect(check(service, { onProgress: (step) => void steps.push(step) })).rejects.toThrow(
    'db does not stay up',
  );

  expect(steps[1]).toMatchObject({ progress: 'db does not stay up: bad directive' });
  expect(systemClock.now()).toBe(4_000);
});
