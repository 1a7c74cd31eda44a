// Tests that the limits of a check's clients never count against the service, and what a slow setup shows.
import { ClusterError, systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import { expect, it, onTestFinished, vi } from 'vitest';
import type { UnitFailure } from '../../src/service/checked-service.js';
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
  expect(run.gaps.map(({ subject }) => subject)).not.toContain('nodes that hang');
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

/** Runs a check that ends in any way, and returns its notices with the seconds since its start or its setup. */
async function listNotices(
  service: SimulatedService,
  recoveryMs = 15_000,
): Promise<readonly string[]> {
  const notices: string[] = [];
  let since = 0;
  const onNotice = (text: string): void =>
    void notices.push(`${Math.round((systemClock.now() - since) / 1_000)} s: ${text}`);
  const onProgress = ({ name, state }: Step): void => {
    if (name === 'setup' && state === 'done') since = systemClock.now();
  };
  await check(service, { recoveryMs, onNotice, onProgress }).catch(() => undefined);
  return notices;
}

function createFailure(hasGivenUp: boolean): UnitFailure {
  const text = 'db does not stay up';
  const error = new ClusterError('E_FAILED', text);
  return { units: ['db'], text, log: ['bad directive'], hasGivenUp, error };
}

it.for(['setup', 'add'])(
  "shows the primary's error once while %s keeps failing",
  async (failingOp) => {
    const service = new SimulatedService({
      intercept: (op, node) =>
        op === failingOp
          ? {
              type: 'fail',
              error: node === 'w2' ? `typo ${systemClock.now() > 0 ? 2 : 1}` : 'read-only',
            }
          : undefined,
    });

    expect(await listNotices(service)).toEqual([
      `2 s: the client's "${failingOp}" keeps failing on w1 w3: read-only`,
      `2 s: the client's "${failingOp}" keeps failing on w2: typo 2`,
    ]);
  },
);

it.for(['add', 'read'])('shows within seconds that %s fails after a fault', async (failingOp) => {
  const service = new SimulatedService({
    intercept: (op, node, { injected }) =>
      op === failingOp && injected.length > 0 && (op === 'read' || node === 'w2')
        ? { type: 'unknown', error: 'no table' }
        : undefined,
  });

  expect(await listNotices(service)).toEqual([
    expect.stringMatching(new RegExp(`^1\\d s: the client's "${failingOp}" .*: no table$`)),
  ]);
});

it('shows why the client names no primary', async () => {
  const service = new SimulatedService({
    features: ['primary'],
    hasProxy: true,
    intercept: (op) => (op === 'primary' ? { type: 'fail', error: 'typo' } : undefined),
  });

  expect(await listNotices(service)).toEqual([
    `5 s: the client's "primary" keeps failing on w1 w2 w3: typo`,
  ]);
});

it('shows an error of the setup again if it prolongs a recovery', async () => {
  const service = new SimulatedService({
    hasProxy: true,
    intercept: (op, _, { injected }) =>
      op === 'add' && (systemClock.now() < 3_000 || injected.length > 0)
        ? { type: 'fail', error: 'full' }
        : undefined,
  });

  expect((await listNotices(service, 25_000)).slice(0, 2)).toEqual([
    expect.stringMatching(/^2 s: .*full$/),
    expect.stringMatching(/^2\d s: .*full$/),
  ]);
});

it('shows the log of a unit that crashes during a recovery, and keeps waiting', async () => {
  const service: SimulatedService = Object.assign(new SimulatedService({}), {
    findUnitFailure: () =>
      Promise.resolve(service.injected.length > 0 ? createFailure(true) : undefined),
    restoreUnit: () => systemClock.sleep(30_000).then(() => undefined),
  });

  expect((await listNotices(service))[0]).toMatch(
    /^1\d s: db does not stay up:\n {2}bad directive$/,
  );
});

it("shows both a unit's and the client's error during the setup, and stops when systemd has given up", async () => {
  const service = Object.assign(
    new SimulatedService({ intercept: () => ({ type: 'fail', error: 'down' }) }),
    {
      findUnitFailure: () => Promise.resolve(createFailure(systemClock.now() > 3_000)),
    },
  );

  expect(await listNotices(service)).toEqual([
    `2 s: the client's "setup" keeps failing on w1 w2 w3: down`,
    '2 s: db does not stay up:\n  bad directive',
  ]);
  expect(systemClock.now()).toBe(4_000);
});
