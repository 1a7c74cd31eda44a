// Tests that a recovered application must be as good as before the first fault, and that nothing else fails it.
import { seededPrng, systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import type { Round } from '../../src/engine/schedule.js';
import { ServiceDownError } from '../../src/service/checked-service.js';
import type { CheckedService } from '../../src/service/checked-service.js';
import { ClientPool } from '../../src/service/client-pool.js';
import { runServiceCheck } from '../../src/service/service-check.js';
import type { ServiceCheckOptions } from '../../src/service/service-check.js';
import { installFakeClock } from '../support/fake-clock.js';
import { toRound } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';
import { SimulatedShop } from '../support/simulated-shop.js';

type State = {
  /** The nodes of the faults so far. */
  readonly hit: readonly string[];
  /** The time since the last fault began. */
  readonly ms: number;
  readonly adds: number;
};

const replay = (...rounds: readonly Round[]) => ({ schedule: { version: 1, rounds } }) as const;
const afterFault =
  (share: number) =>
  ({ hit }: State): number =>
    hit.length > 0 ? share : 0;

/** Kills db. `getShare` returns the probability that an add fails. */
async function check(
  getShare: (state: State) => number,
  options: Partial<ServiceCheckOptions> = {},
  overrides: Partial<CheckedService> = {},
) {
  const shop = new SimulatedShop({ features: [] });
  const prng = seededPrng(options.seed ?? 1);
  const hit: string[] = [];
  let [faultAt, adds] = [0, 0];
  const injectIntoShop = shop.inject.bind(shop);
  const inject: CheckedService['inject'] = (spec) => {
    hit.push('node' in spec ? spec.node : '');
    faultAt = systemClock.now();
    return injectIntoShop(spec);
  };
  const send = vi.spyOn(ClientPool.prototype, 'send').mockImplementation((request) => {
    const isAdd = (request as { readonly op: string }).op === 'add';
    if (isAdd && prng.next() < getShare({ hit, ms: systemClock.now() - faultAt, adds: adds++ }))
      return Promise.resolve({ id: 0, type: 'fail', error: 'connection is closed' });
    return shop.send(request);
  });
  onTestFinished(() => send.mockRestore());
  const run = await installFakeClock().settle(
    runServiceCheck(Object.assign(shop, { inject }, overrides), {
      client: { command: '', cwd: '', environment: {}, log: () => undefined },
      workload: 'set',
      seed: 1,
      forMs: 1,
      clients: 2,
      rate: 50,
      recoveryMs: 30_000,
      ...replay(toRound('kill db')),
      ...options,
    }),
  );
  return { ...run, hit };
}

describe('the share of failed requests', () => {
  it.for([0.02, 0.33])('must not stay at %d after a fault', async (share) => {
    const { runError } = await check(afterFault(share));

    expect(runError).toMatchObject({ kind: 'lasting-errors' });
    expect(runError?.message).toMatch(
      /^the application did not recover after kill db for 5 s: \d+ of \d+ requests still fail, but 0 of 5\d\d requests did before the first fault; last error: connection is closed/,
    );
  });

  it('must not rise some seconds after the recovery', async () => {
    const { runError } = await check(({ hit, ms }) => (hit.length > 0 && ms > 10_000 ? 1 : 0));

    expect(runError).toMatchObject({ kind: 'lasting-errors' });
  });

  it('is compared before a later restart can repair the application', async () => {
    const { runError, hit } = await check(
      (state) => (state.hit.at(-1) === 'db' ? 0.1 : 0),
      replay(toRound('kill db'), toRound('kill api-1,api-2')),
    );

    expect(runError).toMatchObject({ kind: 'lasting-errors' });
    expect(hit).toEqual(['db']);
  });

  it('is compared in full before the first change of an address', async () => {
    const { hit } = await check(
      (state) => (state.hit.length > 0 && state.ms > 10_000 ? 1 : 0),
      replay(toRound('kill db'), toRound('ip-change queue')),
    );

    expect(hit).toEqual(['db']);
  });

  it.for([1, 2, 3])('may always be 1%%, with the seed %i', async (seed) => {
    const rounds = replay(toRound('kill db'), toRound('pause db'));

    expect((await check(() => 0.01, { seed, ...rounds })).runError).toBeUndefined();
  });

  it('may be higher if that ends within the recovery time', async () => {
    const { runError } = await check(({ hit, ms }) => (hit.length > 0 && ms < 30_000 ? 0.3 : 0));

    expect(runError).toBeUndefined();
  });

  it.for([1, 4, 14])('may keep falling after the recovery time, with the seed %i', async (seed) => {
    const getShare = ({ hit, ms }: State) => (hit.length > 0 ? 0.5 ** (2 + ms / 15_000) : 0);

    expect((await check(getShare, { seed })).runError).toBeUndefined();
  });

  it('is still compared with the time before the first fault if it grows with each one', async () => {
    const rounds = replay(...Array.from({ length: 5 }, () => toRound('kill db')));

    const { runError } = await check(({ hit }) => 0.007 * hit.length, rounds);

    expect(runError?.message).toMatch(/still fail, but 0 of 5\d\d requests did before/);
  });

  it('is a gap if too many requests fail before the first fault to compare it', async () => {
    const { gaps } = await check(() => 0.3);

    expect(gaps.map(({ reason }) => reason).join()).toMatch(
      /\d+ of \d+ requests failed even before the first fault/,
    );
  });

  it('is a gap if too few requests are sent to measure it', async () => {
    const { runError, gaps } = await check(() => 0, { rate: 2 });

    expect(runError).toBeUndefined();
    expect(gaps.map(({ reason }) => reason).join()).toMatch(
      /only \d+ requests were sent in 60 s, but 500 are needed/,
    );
  });
});

it('fails if a container stays unhealthy, before a later restart can hide that', async () => {
  const findUnhealthy = () => Promise.resolve(['api-1 is unhealthy']);

  const { runError, hit } = await check(
    () => 0,
    replay(toRound('kill db'), toRound('kill api-1')),
    { findUnhealthy },
  );

  expect(runError).toMatchObject({ kind: 'unhealthy' });
  expect(hit).toEqual(['db']);
});

describe('requests that time out', () => {
  /** `getLatencyMs` gets the number of an add after the healing. */
  function checkLatency(
    getLatencyMs: (count: number) => number,
    options: Partial<ServiceCheckOptions>,
  ) {
    const shop = new SimulatedShop({ features: [] });
    let count: number | undefined;
    const send = vi
      .spyOn(ClientPool.prototype, 'send')
      .mockImplementation(async (request, { signal }) => {
        if ((request as { readonly op: string }).op === 'add' && count !== undefined)
          await systemClock.sleep(getLatencyMs((count += 1)), { signal });
        return shop.send(request);
      });
    onTestFinished(() => send.mockRestore());
    const healShop = shop.heal.bind(shop);
    shop.heal = (faults) => healShop(faults).then(() => void (count = 0));
    return installFakeClock().settle(
      runServiceCheck(shop, {
        client: { command: '', cwd: '', environment: {}, log: () => undefined },
        workload: 'set',
        seed: 1,
        forMs: 1,
        clients: 4,
        rate: 50,
        ...replay(toRound('kill db')),
        ...options,
      }),
    );
  }

  it('fail the check if they start soon after the recovery, although few fit into a window', async () => {
    const options = { clients: 1, requestTimeoutMs: 10_000 };

    const { runError } = await checkLatency((count) => (count > 20 ? 60_000 : 0), options);

    expect(runError).toMatchObject({ kind: 'not-recovered' });
  });

  it.for([
    [10, 'violation'],
    [2_000, 'undecided'],
  ] as const)('while the others take %i ms make the verdict %s', async ([latencyMs, verdict]) => {
    const { result, runError } = await checkLatency(
      (count) => (count % 4 === 0 ? 60_000 : latencyMs),
      {},
    );

    expect(result.verdict).toBe(verdict);
    expect(runError?.remedies.join().includes('--request-timeout')).toBe(verdict === 'undecided');
  });
});

it('waits once more if a restart delay has used up the recovery time', async () => {
  let isDelayed = true;
  const skipRestartDelays = () => Promise.resolve(!(isDelayed = false));

  const { runError } = await check(
    ({ hit }) => (hit.length > 0 && isDelayed ? 1 : 0),
    {},
    { skipRestartDelays },
  );

  expect(runError).toBeUndefined();
});

describe('a busy host', () => {
  it.for([
    [0.4, 'E_TIMEOUT'],
    [0.1, 'E_FAILED'],
  ] as const)(
    'that leaves %d of a core gives a missed recovery the code %s',
    async ([share, code]) => {
      const { runError } = await check(afterFault(1), {}, { measureCpuShare: () => share });

      expect(runError?.code).toBe(code);
      expect(runError?.message.includes('overloaded')).toBe(code === 'E_FAILED');
    },
  );

  it('does not excuse a container that is down for good', async () => {
    const restoreUnit = (node: string) =>
      systemClock.now() > 15_000
        ? Promise.reject(new ServiceDownError(node, 'it exited'))
        : Promise.resolve(undefined);

    const { runError } = await check(() => 0, {}, { restoreUnit, measureCpuShare: () => 0.1 });

    expect(runError).toMatchObject({ kind: 'container-down' });
  });
});

it.for<[string, number, Partial<ServiceCheckOptions>]>([
  ['at once', 1, {}],
  ['during the baseline', 300, {}],
  ['in a check without faults', 1, { schedule: undefined, faults: [], forMs: 2_000 }],
])('has no finding if the writes stop %s, before any fault', async ([, addsMax, options]) => {
  const run = await check(({ adds }) => (adds < addsMax ? 0 : 1), options);

  expect(run).toMatchObject({ anomalies: [], hit: [], runError: { code: 'E_FAILED' } });
  expect(run.runError?.message).toMatch(/^the application does not work even without a fault/);
  expect(run.runError?.remedies.join()).toMatch(/--request-timeout.*--clients/);
});

describe('nodes that only look like replicas', () => {
  function checkStores(stores: Readonly<Record<string, number[]>>) {
    const { services, ...layout } = toProjectLayout(['cache:redis', 'queue:redis']);
    const shop = new SimulatedShop({
      layout: {
        ...layout,
        clientNodes: layout.targets,
        services: services.map((service) => ({ ...service, isGroupGuessed: true })),
      },
    });
    const send = vi.spyOn(ClientPool.prototype, 'send').mockImplementation((request, { node }) => {
      const { op, value = 0 } = request as { readonly op: string; readonly value?: number };
      if (op === 'add') stores[node]?.push(value);
      const type = op === 'read-copy' ? 'unsupported' : 'ok';
      return Promise.resolve({ id: 0, type, value: [...(stores[node] ?? [])] });
    });
    onTestFinished(() => send.mockRestore());
    return installFakeClock().settle(
      runServiceCheck(shop, {
        client: { command: '', cwd: '', environment: {}, log: () => undefined },
        workload: 'set',
        seed: 1,
        forMs: 1_000,
        faults: [],
        clients: 2,
        rate: 10,
      }),
    );
  }

  it('stop the check if each has its own data', async () => {
    await expect(checkStores({ cache: [], queue: [] })).rejects.toMatchObject({
      code: 'E_FAILED',
      remedies: [expect.stringContaining('--unit')],
    });
  });

  it('pass if they share it', async () => {
    const ids: number[] = [];

    expect(await checkStores({ cache: ids, queue: ids })).toMatchObject({
      anomalies: [],
      runError: undefined,
    });
  });
});
