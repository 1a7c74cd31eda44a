// Tests how a schedule is injected and healed, and when a service counts as recovered.
import { ClusterError, systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import type { FaultableService } from '../../src/service/checked-service.js';
import { prepareFaults } from '../../src/service/run-faults.js';
import type { FaultRunOptions, PreparedOptions } from '../../src/service/run-faults.js';
import { probe } from '../../src/workload/service-workload.js';
import { Workload } from '../../src/workload/workload.js';
import { installFakeClock } from '../support/fake-clock.js';
import {
  createBusyClient,
  createFakeService,
  findNoProcess,
  layout,
  toRound,
} from '../support/fake-service.js';
import { withSortedNotes } from '../support/run-notes.js';

const schedule = {
  version: 1,
  rounds: [toRound('pause w1', 'kill-unit w2'), toRound('kill w3')],
} as const;
const timeOut = (): Promise<never> => Promise.reject(new ClusterError('E_TIMEOUT', 'too slow'));

function run(
  service: FaultableService,
  options: Partial<PreparedOptions> = { schedule },
  progress = () => systemClock.sleep(500),
) {
  return installFakeClock().settle(
    prepareFaults(service, { seed: 1, forMs: 1, ...options })([
      { ...createBusyClient(), progress, [probe]: { timeoutMs: 1_000 } },
    ]).then(withSortedNotes),
  );
}

it('overlaps the faults of a round, and waits for the recovery before the next round', async () => {
  const service = createFakeService();

  const result = await run(service);

  expect(service.events.slice(0, 11)).toEqual([
    '1000 pause w1',
    '2000 kill db.service on w2',
    '6000 heal 1,2',
    '6000 restore w1',
    '6000 restore w2',
    '6000 restore w3',
    '6500 restore w1',
    '6500 restore w2',
    '6500 restore w3',
    '7500 kill w3',
    '12500 heal 10',
  ]);
  expect(result).toMatchObject({
    schedule,
    runError: undefined,
    healedAt: 12_500,
    periods: [
      { from: 1_000, to: 6_500 },
      { from: 7_500, to: 13_000 },
    ],
  });
});

it('ends the last round when the time is up, and lists the rounds that the time has left out', async () => {
  const { periods, gaps } = await run(createFakeService(), {
    forMs: 40_000,
    faults: ['partition'],
  });

  expect(periods.at(-1)?.to).toBe(40_500);
  expect(gaps.flatMap(({ kind, subject }) => (kind === 'out-of-time' ? subject : []))).toEqual([
    'isolated-primary',
    'partition w1,w2,w3 -x- the others',
  ]);
});

it('names a node whose unit does not return, and injects nothing more', async () => {
  const service = createFakeService({
    restoreUnit: (node) =>
      Promise.resolve(node === 'w2' ? 'db.service never returned on w2: failed' : undefined),
  });

  const result = await run(service);

  expect(result.runError).toMatchObject({
    code: 'E_TIMEOUT',
    message:
      'the service did not recover within 60 s after pause w1 + kill-unit w2 for 5 s: db.service never returned on w2: failed',
  });
  expect(result.schedule.rounds).toHaveLength(1);
});

it('checks the units again if the workload recovers during their check', async () => {
  const service = createFakeService({
    async restoreUnit() {
      const state = systemClock.now() > 6_000 ? 'failed' : undefined;
      await systemClock.sleep(1_000);
      return state;
    },
  });

  expect((await run(service)).runError?.message).toContain('after pause w1 + kill-unit w2');
});

it("does not take the writes of an etcd workload on the service's nodes for the service's own", async () => {
  const cluster = createFakeService();
  const progress = () => Promise.resolve();
  const service = {
    ...createBusyClient(() => ['w1']),
    progress,
    [probe]: { timeoutMs: 1_000, nodes: layout.targets },
  };
  // The clients of etcd move to other nodes after a fault.
  const etcd = {
    ...createBusyClient(() => (cluster.events.length === 0 ? layout.targets : ['n1'])),
    progress,
    [probe]: { timeoutMs: 1_000 },
  };
  Object.setPrototypeOf(etcd, Workload.prototype);

  const { runError } = await installFakeClock().settle(
    prepareFaults(cluster, { seed: 1, forMs: 1, schedule })([service, etcd]),
  );

  expect(runError).toBeUndefined();
});

it('reports a service that runs but makes no progress', async () => {
  const { runError } = await run(createFakeService(), { schedule }, timeOut);

  expect(runError?.code).toBe('E_TIMEOUT');
  expect(runError?.message).toMatch(/did not recover .*: too slow$/);
});

it.for(['inject', 'heal'])(
  'does not blame the service if Corral cannot %s in time',
  async (method) => {
    const { runError } = await run(createFakeService({ [method]: timeOut }));

    expect(runError?.code).toBe('E_FAILED');
    expect(runError?.message).toContain(`cannot ${method} `);
  },
);

function createExitingService(times: number[]): FaultableService {
  return createFakeService({
    readExits(node) {
      const count = times.filter((at) => node === 'w2' && at <= systemClock.now()).length;
      return Promise.resolve(
        times.splice(0, count).map((at) => ({ unit: 'db.service', node, at, status: 'status=1' })),
      );
    },
  });
}

it('names the exits that no fault caused, and passes if they end', async () => {
  expect(await run(createExitingService([500, 7_000, 9_000, 11_000]))).toMatchObject({
    runError: undefined,
    unexpectedExits: [
      'db.service exited on w2 before the first round (status=1)',
      'db.service exited on w2 in round 1 (status=1), 3 times',
    ],
  });
});

it('does not fail for one late exit, however short the recovery time is', async () => {
  const { runError } = await run(createExitingService([5_000, 9_000]), {
    schedule,
    recoveryMs: 1_000,
  });

  expect(runError).toBeUndefined();
});

it.for([
  ['fails the recovery', 10_000, 'E_TIMEOUT'],
  ['blames no fault for a loop that was there before', 0, 'E_FAILED'],
] as const)('%s if the exits continue for all of its time', async ([, firstMs, code]) => {
  const { runError } = await run(
    createExitingService(Array.from({ length: 50 }, (_, i) => firstMs + i * 10_000)),
  );

  expect(runError?.code).toBe(code);
  expect(runError?.message).toContain('db.service keeps exiting on w2 (7 times');
});

it.for([
  [1, undefined],
  [50, 'E_TIMEOUT'],
] as const)('after the last round, %i exits give the error %s', async ([length, code]) => {
  const times: number[] = [];
  const onProgress = (step: object): void => {
    if ('text' in step)
      times.push(...Array.from({ length }, (_, i) => systemClock.now() + i * 5_000));
  };

  const { runError, unexpectedExits } = await run(createExitingService(times), {
    schedule: { version: 1, rounds: [toRound('kill w3')] },
    onProgress,
  });

  expect(unexpectedExits).not.toEqual([]);
  expect(runError?.code).toBe(code);
});

it('does not count the delay before a restart as a stable time', async () => {
  const service = createExitingService(Array.from({ length: 50 }, (_, i) => i * 20_000));
  service.restoreUnit = () =>
    systemClock.sleep(Math.max(0, 10_000 - (systemClock.now() % 20_000))).then(() => undefined);

  expect((await run(service)).runError?.message).toContain('keeps exiting on w2');
});

it('says which units it left out, and that the clients saw a recovery too late', async () => {
  const service = createFakeService({ userUnits: ['db.service', 'proxy.service'] });

  const { notCovered } = await run(service, { schedule, recoveryMs: 100 });

  expect(notCovered).toContain('proxy.service (not among the checked units)');
  expect(notCovered.join()).toContain('a recovery within 0.1 s');
});

it('replays the kill of two units although the second has stopped with the first', async () => {
  const service = createFakeService({
    layout: { ...layout, nodesByUnit: { ...layout.nodesByUnit, 'proxy.service': ['w2'] } },
    inject: (spec) =>
      'unit' in spec && spec.unit === 'proxy.service'
        ? findNoProcess()
        : Promise.resolve(undefined),
  });

  expect(await run(service)).toMatchObject({ runError: undefined, faults: { 'kill-unit': 1 } });
});

it('reports that it could not look for exits', async () => {
  const { notCovered } = await run(createFakeService({ readExits: timeOut }));

  expect(notCovered.join()).toMatch(/exits of the service on w1.* \(too slow\)/);
});

it('runs the recovery command only when the service does not return by itself', async () => {
  let isBootstrapped = false;
  const recover = () => (isBootstrapped = true);

  const result = await run(createFakeService(), { schedule, recover }, () =>
    isBootstrapped ? Promise.resolve() : timeOut(),
  );

  expect(result).toMatchObject({
    schedule,
    runError: undefined,
    manualRecoveries: ['in round 1 (pause w1 + kill-unit w2 for 5 s)'],
  });
});

it.for([
  ['does not help', (): void => undefined, 'E_TIMEOUT', 'did not recover'],
  ['fails', timeOut, 'E_FAILED', 'the recovery command failed (too slow)'],
  ['hangs', () => new Promise(() => undefined), 'E_FAILED', 'did not finish within 60 s'],
] as const)('ends the run if the recovery command %s', async ([, recover, code, message]) => {
  const { runError } = await run(createFakeService(), { schedule, recover }, timeOut);

  expect(runError?.code).toBe(code);
  expect(runError?.message).toContain(message);
});

function createServiceWithoutUnit(): ReturnType<typeof createFakeService> {
  const service = createFakeService();
  return {
    ...service,
    inject: (spec, options) => ('unit' in spec ? findNoProcess() : service.inject(spec, options)),
  };
}

it('reports a planned fault that found nothing to hit as missed', async () => {
  const result = await run(createServiceWithoutUnit(), { forMs: 300_000 });

  expect(result.runError).toBeUndefined();
  expect(result.gaps).toContainEqual({
    kind: 'missed',
    subject: 'kill-unit w1',
    reason: 'found no process',
  });
  expect(JSON.stringify(result.schedule)).not.toContain('kill-unit');
});

it('fails a replay that cannot inject a fault, and heals the earlier fault', async () => {
  const service = createServiceWithoutUnit();

  expect((await run(service)).runError?.message).toBe(
    'cannot inject kill-unit w2: found no process',
  );
  expect(service.events).toEqual(['1000 pause w1', '2000 heal 1']);
});

it('fails a run that had no time for any fault', async () => {
  expect((await run(createFakeService(), { forMs: 100 })).runError?.message).toMatch(
    /^no fault was injected: .*the run was too short/,
  );
});

it('reports an interruption, so that it cannot pass for a complete run', async () => {
  const { runError } = await run(createFakeService(), {
    schedule,
    signal: AbortSignal.abort(new Error('stop')),
  });

  expect(runError?.message).toBe('stop');
});

it.for<Partial<FaultRunOptions>>([{ faults: ['power-loss'] }, { corrupt: '/d/*' }])(
  'rejects %o without a disk',
  (options) => {
    const service = createFakeService({ layout: { ...layout, diskTargets: [] } });

    expect(() => prepareFaults(service, { seed: 1, forMs: 1, ...options })).toThrow(
      'no node of the service has a disk',
    );
  },
);

it("gives a power loss the run's seed, so that a replay repeats it", async () => {
  const service = createFakeService();

  await run(service, { seed: 7, schedule: { version: 1, rounds: [toRound('power-loss w1')] } });

  expect(service.events[0]).toBe('1000 power-loss w1, seed 7');
});

it("reports the time of the healing apart from the service's recovery", async () => {
  const steps: unknown[] = [];
  const service = createFakeService({ heal: () => systemClock.sleep(9_000) });

  await run(service, { schedule, onProgress: (step) => void steps.push(step) });

  expect(steps.at(-1)).toMatchObject({
    text: 'kill w3 for 5 s · healed in 9.0 s · recovered 0.5 s later',
  });
});
