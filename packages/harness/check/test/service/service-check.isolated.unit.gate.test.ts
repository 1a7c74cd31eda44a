// Tests whole checks of a simulated service: how their rounds are aimed, held, verified and counted.
import { systemClock } from '@corral/kit';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { readSchedule } from '../../src/engine/parse-schedule.js';
import { describeLastRound } from '../../src/engine/runner.js';
import type { Round } from '../../src/engine/schedule.js';
import { crashAfterCatchUp, isolatePrimary } from '../../src/engine/situations.js';
import { ClientPool } from '../../src/service/client-pool.js';
import { runServiceCheck } from '../../src/service/service-check.js';
import type { ServiceCheckOptions } from '../../src/service/service-check.js';
import { IdSequence } from '../../src/workload/id-sequence.js';
import { RegisterWorkload } from '../../src/workload/register-workload.js';
import type { RegisterWorkloadOptions } from '../../src/workload/service-options.js';
import { installFakeClock } from '../support/fake-clock.js';
import { toRound } from '../support/fake-service.js';
import { withSortedNotes } from '../support/run-notes.js';
import { SimulatedService } from '../support/simulated-service.js';
import type { SimulationOptions } from '../support/simulated-service.js';

const isolation = isolatePrimary('partition', 1_000);
const kill = toRound('kill w1');
const situations = [
  'crash-after-catch-up',
  'isolated-primary',
  'power-loss-during-writes',
  'stale-node-first',
];
const namedBehindProxy = { hasProxy: true, features: ['repeatable-read', 'primary'] };
const replay = (...rounds: readonly Round[]) => ({ schedule: { version: 1, rounds } }) as const;

/** Without options, the check runs each situation and no random round. */
async function check(
  simulation: SimulationOptions,
  options: Partial<ServiceCheckOptions> = {},
  overrides = {},
) {
  const service = Object.assign(new SimulatedService(simulation), overrides);
  const send = vi
    .spyOn(ClientPool.prototype, 'send')
    .mockImplementation((request, context) => service.send(request, context));
  onTestFinished(() => send.mockRestore());
  const texts: unknown[] = [];
  const outcomes: Record<string, string> = {};
  const run = await installFakeClock().settle(
    runServiceCheck(service, {
      client: { command: '', cwd: '', environment: {}, log: () => undefined },
      workload: 'set',
      seed: 1,
      forMs: 1,
      runsAllSituations: true,
      clients: 3,
      rate: 15,
      onProgress: (step) => {
        if (step.state !== 'done') return;
        texts.push(step.text);
        outcomes[step.name] = step.outcome ?? 'ok';
      },
      ...options,
    }),
  );
  return { ...withSortedNotes(run), service, texts, outcomes };
}

describe('a correct service', () => {
  it.for<[string, SimulationOptions]>([
    ['rejects writes on its replicas', { readsCopies: true }],
    ['names its primary behind a proxy', namedBehindProxy],
    [
      'lets writes to its replicas time out',
      {
        intercept: (op, node, { primary }) =>
          op === 'add' && node !== primary ? 'hang' : undefined,
      },
    ],
  ])('passes every situation, and then random rounds, if it %s', async ([, simulation]) => {
    const run = await check(simulation, { forMs: 120_000 });

    expect(run).toMatchObject({
      result: { verdict: 'passed' },
      runError: undefined,
      tookTurns: false,
      unproven: [],
    });
    expect(run.situations.toSorted()).toEqual(situations);
    expect(run.injected.findIndex(({ name }) => name === undefined)).toBeGreaterThanOrEqual(
      situations.length,
    );
  });

  it.for(['slow', 'drop', 'disk'] as const)('gets %s faults on request', async (kind) => {
    const { service } = await check({}, { faults: [kind], forMs: 10_000 });

    expect(new Set(service.injected.map((fault) => fault.kind))).toEqual(new Set([kind]));
  });
});

it('lets the service flush its setup before the sync, and shortens the first rest by that time', async () => {
  const times: Record<string, number> = {};
  const record = (event: string) => void (times[event] ??= systemClock.now());
  const overrides = { flushMs: 2_000, syncDisks: () => Promise.resolve('sync').then(record) };

  const { schedule } = await check({ intercept: record }, { forMs: 60_000 }, overrides);

  expect(Object.keys(times).slice(-2)).toEqual(['sync', 'add']);
  expect(times['sync']! - times['setup']!).toBeGreaterThanOrEqual(2_000);
  expect(schedule.rounds[0]?.restMs).toBe(4_000);
});

it('does not blame the service if the client can only read an empty set', async () => {
  const run = check({
    intercept: (op, _node, { requests }) =>
      op === 'read' && requests.includes('add') ? { type: 'unknown', error: 'typo' } : undefined,
  });

  await expect(run).rejects.toThrow(/^cannot start the check: .*typo/);
});

it("does not blame the service for lost writes if Corral's disk is full", async () => {
  const overrides = { requireRoom: () => Promise.reject(new Error('the disk is full')) };
  const intercept = (op: string) => (op === 'add' ? ({ type: 'ok' } as const) : undefined);

  await expect(check({ intercept }, replay(), overrides)).rejects.toThrow('the disk is full');
  expect((await check({}, replay(), overrides)).runError).toBeUndefined();
});

it('notices a client whose writes succeed while all nodes are down', async () => {
  const { unproven } = await check({
    features: [],
    intercept: (op) => (op === 'add' ? { type: 'ok' } : undefined),
  });

  expect(unproven.join()).toContain('while every node with one of your units (w1 w2 w3) was down');
});

describe('readiness', () => {
  it.for<[string, SimulationOptions]>([
    ['w2 · primary w2', {}],
    ['w1 w2 w3 · no primary is known', { hasProxy: true }],
    ['w1 w2 w3 · primary w2', namedBehindProxy],
  ])('the setup reports writes via %s', async ([text, simulation]) => {
    expect((await check(simulation, replay())).texts[0]).toBe(
      `db.service accepts writes via ${text}`,
    );
  });

  it.for<[string, SimulationOptions]>([
    ['its requests time out', {}],
    ['its copy cannot be read', { readsCopies: true }],
    ['its writes fail', { hasProxy: true }],
  ])('a node that hangs has not recovered, because %s', async ([reason, simulation]) => {
    const run = await check(
      {
        ...simulation,
        intercept: (_, node, { injected }) =>
          node === 'w3' && injected.length > 0 ? 'hang' : undefined,
      },
      { ...replay(kill, kill), recoveryMs: 20_000 },
    );

    expect(run).toMatchObject({
      anomalies: ['not-recovered'],
      isRecovered: false,
      faults: { kill: 1 },
    });
    expect(run.runError?.message).toContain(`w3 is not ready: ${reason}`);
  });

  it.for([
    [10, ['not-recovered']],
    [500, []],
  ] as const)(
    'a replica whose errors slow down from %i ms to a second has the anomalies %j',
    async ([baselineMs, anomalies]) => {
      const run = await check(
        {
          getLatencyMs(node, { injected }) {
            if (node !== 'w3') return 0;
            return injected.length === 0 ? baselineMs : 1_000;
          },
        },
        { ...replay(kill), recoveryMs: 20_000 },
      );

      expect(run.anomalies).toEqual(anomalies);
    },
  );

  it('a node that hangs from the start is listed as not covered', async () => {
    const { notCovered } = await check(
      { intercept: (op, node) => (op === 'add' && node === 'w3' ? 'hang' : undefined) },
      replay(kill),
    );

    expect(notCovered.join()).toContain('requests via w3 timed out even before the first fault');
  });
});

it.for([
  [1, 'violation'],
  [0.1, 'undecided'],
] as const)(
  'with %d of a core, a copy that cannot be read at the end is a %s',
  async ([share, verdict]) => {
    const { result, runError } = await check(
      {
        features: [],
        readsCopies: true,
        intercept: (op, node, { injected }) =>
          op === 'read-copy' && node === 'w3' && injected.length > 0 ? 'hang' : undefined,
      },
      replay(kill),
      { measureCpuShare: () => share },
    );

    expect(runError?.message).toContain('the copy on w3 cannot be read');
    expect(result.verdict).toBe(verdict);
  },
);

describe('an isolation', () => {
  it('follows the primary, and is saved by role', async () => {
    const { injected, schedule } = await check({}, replay(isolation, isolation));

    expect(injected.map(({ faults }) => faults[0]?.nodes)).toEqual([['w2'], ['w1']]);
    expect(schedule.rounds).toEqual([isolation, isolation]);
  });

  it.for<[string, SimulationOptions]>([
    ['rejects writes', {}],
    ['keeps acknowledging writes', { bug: 'split-brain' }],
    ['keeps acknowledging writes via every node', { ...namedBehindProxy, bug: 'split-brain' }],
  ])('ends soon after the failover if the old primary %s', async ([, simulation]) => {
    const { injected } = await check({ ...simulation, failoverMs: 12_000 }, replay(isolation));

    expect(injected[0]?.holdMs).toBeGreaterThan(12_000);
    expect(injected[0]?.holdMs).toBeLessThan(17_000);
  });

  it.for<[string, SimulationOptions]>([
    ['no node takes over', { failoverMs: 600_000 }],
    ['a proxy hides the primary, and the turn falls on a replica', { hasProxy: true }],
  ])('lasts 45 s, and does not count, if %s', async ([, simulation]) => {
    const run = await check(simulation, { ...replay(isolation), seed: 0 });

    expect(run).toMatchObject({
      injected: [{ holdMs: 45_000 }],
      situations: [],
      runError: undefined,
    });
    expect(run.notCovered).toContain(
      'isolated-primary (no other node was seen to take over within 45 s)',
    );
  });
});

describe('a crash after catching up', () => {
  const options = replay(crashAfterCatchUp('kill', 1_000));

  it("waits until the node's copy has the missed writes", async () => {
    const { injected } = await check({ readsCopies: true, catchUpMs: 7_000 }, options);

    const [first, second] = injected[0]?.faults ?? [];
    expect(Number(second?.atMs) - Number(first?.healAtMs)).toBeCloseTo(7_000, -3);
  });

  it('is listed as inexact if the copy cannot be read', async () => {
    expect((await check({}, options)).notCovered.join()).toContain(
      'the very moment of catching up',
    );
  });
});

describe('verification', () => {
  it.for([
    ['split-brain', 'isolated-primary'],
    ['no-sync', 'power-loss-during-writes'],
    ['stale-node-wins', 'stale-node-first'],
  ] as const)(
    'ends the run for the bug %s with the round %s, which fails again alone',
    async ([bug, name]) => {
      const run = await check({ bug }, { forMs: 600_000 });
      const rerun = await check({ bug }, replay(...readSchedule(run.schedule).rounds.slice(-1)));

      expect(run).toMatchObject({ anomalies: ['lost'], hasAnomaly: true, anomalyAt: undefined });
      expect(describeLastRound(run)).toContain(`(${name})`);
      expect(run.notCovered.join()).toContain('(the run ended early)');
      expect(rerun.anomalies).toEqual(['lost']);
    },
  );

  it.for([{}, { features: [] }])(
    'finds an ID that the client reads twice, with %j',
    async (client) => {
      expect((await check({ ...client, bug: 'replays-log' }, replay(kill))).anomalies).toEqual([
        'duplicated',
      ]);
    },
  );

  it.for([
    [{}, { 'round 1': 'failed', 'final read': 'failed' }],
    [{ features: [] }, { 'round 1': 'ok', 'final read': 'failed' }],
  ] as const)('marks the steps that find an anomaly, with %j', async ([client, outcomes]) => {
    const run = await check({ ...client, bug: 'replays-log' }, replay(kill));

    expect(run.outcomes).toEqual({ setup: 'ok', ...outcomes });
  });

  it('reports lost writes without waiting for a node that never gets ready', async () => {
    const run = await check(
      {
        bug: 'split-brain',
        readsCopies: true,
        intercept: (_, node, { primary }) =>
          node === 'w2' && primary !== 'w2' ? 'hang' : undefined,
      },
      { ...replay(isolation), recoveryMs: 300_000 },
    );

    expect(run).toMatchObject({ anomalies: ['lost'], isRecovered: false, runError: undefined });
    expect(run.tookMs).toBeLessThan(60_000);
  });

  it('injects no further fault if it finds lost writes while it waits to start a round', async () => {
    let brokenAt = Infinity;
    const intercept: SimulationOptions['intercept'] = (op, _, { injected }) => {
      if (injected.length > 0) brokenAt = Math.min(brokenAt, systemClock.now() + 15_000);
      if (systemClock.now() < brokenAt) return undefined;
      return op === 'read' ? ({ type: 'ok', value: [] } as const) : ({ type: 'fail' } as const);
    };

    const run = await check(
      { intercept },
      replay(kill, { ...toRound('pause w3'), restMs: 20_000 }),
    );

    expect(run.anomalies).toEqual(['lost']);
    expect(describeLastRound(run)).toBe('round 1: kill w1 for 5 s');
  });

  it('reports a register that ignores the writes after a fault', async () => {
    const values = new Map<unknown, unknown>();
    const injected: unknown[] = [];
    const send = ({ op, key, value }: Readonly<Record<string, unknown>>) => {
      if (op === 'write' && injected.length === 0) values.set(key, value);
      const type = op === 'cas' ? 'unsupported' : 'ok';
      return systemClock.sleep(1).then(() => ({ id: 0, type, value: values.get(key) ?? null }));
    };
    const workload = (calls: RegisterWorkloadOptions) =>
      new RegisterWorkload(calls, { ids: new IdSequence() });

    const run = await check(
      {},
      { ...replay(kill), workload: 'register' },
      { send, injected, workload },
    );

    expect(run.anomalies).toContain('not-linearizable');
    expect(run.result.verdict).toBe('violation');
  });

  it('counts a final read that keeps failing as a failed recovery', async () => {
    const run = await check(
      {
        features: [],
        intercept: (op, _, { injected }) =>
          op === 'read' && injected.length > 0 ? { type: 'fail' } : undefined,
      },
      { ...replay(kill), recoveryMs: 5_000 },
    );

    expect(run.anomalies).toEqual(['not-recovered']);
    expect(run.runError?.message).toMatch(/^the service did not recover: /);
  });

  it('counts a read that keeps failing as a failed recovery', async () => {
    const run = await check(
      {
        intercept: (op, _, { injected }) =>
          op === 'read' && injected.length > 0 ? { type: 'fail' } : undefined,
      },
      { ...replay(kill, kill), recoveryMs: 5_000 },
    );

    expect(run).toMatchObject({ anomalies: ['not-recovered'], faults: { kill: 1 } });
    expect(run.runError?.message).toMatch(/it may only be slow.*increase --recovery-time/);
  });

  it.for([
    [90_000, 300_000, []],
    [30_000, 5_000, ['diverged', 'not-recovered']],
  ] as const)(
    'a copy that lags for %i ms, with a recovery time of %i ms, has the anomalies %j',
    async ([catchUpMs, recoveryMs, anomalies]) => {
      const run = await check({ readsCopies: true, catchUpMs }, { ...replay(kill), recoveryMs });

      expect(run.anomalies).toEqual(anomalies);
    },
  );
});

describe('a client that declares no features', () => {
  it('gets no request that a released client could crash on', async () => {
    const { service } = await check({ features: [] });

    expect(new Set(service.requests)).toEqual(new Set(['setup', 'read', 'read-copy', 'add']));
  });

  it('gets no request for a copy between the first write and the last', async () => {
    const {
      service: { requests },
    } = await check(
      { features: [], readsCopies: true },
      replay(crashAfterCatchUp('kill', 1_000), kill),
    );

    const lastWrite = requests.lastIndexOf('add');
    expect(new Set(requests.slice(requests.indexOf('add'), lastWrite))).toEqual(new Set(['add']));
    expect(requests.slice(lastWrite)).toContain('read-copy');
  });

  it('gets the recovery command if only its final read fails', async () => {
    let isRepaired = false;
    const run = await check(
      {
        features: [],
        intercept: (op, _, { injected }) =>
          op === 'read' && injected.length > 0 && !isRepaired ? { type: 'fail' } : undefined,
      },
      { ...replay(kill), recover: () => (isRepaired = true) },
    );

    expect(run).toMatchObject({ runError: undefined, manualRecoveries: ['for the final read'] });
  });

  it('may drain a queue in its read', async () => {
    const run = await check({ features: [], isQueue: true });

    expect(run).toMatchObject({ result: { verdict: 'passed' }, runError: undefined });
    expect(run.notCovered.join()).toContain('a read after each round');
  });
});

describe('a read that drains a queue', () => {
  const queue = { features: [], isQueue: true };
  const crash = replay(toRound('power-loss w1,w2,w3'));
  /** Delays the first read after the faults. */
  const delayFinalRead = (delayMs: number): SimulationOptions => {
    const delays = [delayMs];
    return {
      getLatencyMs: (_, { injected }, op) =>
        op === 'read' && injected.length > 0 ? (delays.pop() ?? 0) : 0,
    };
  };

  it('may take much longer than a write', async () => {
    const run = await check({ ...queue, ...delayFinalRead(40_000) }, crash);

    expect(run).toMatchObject({ result: { verdict: 'passed' }, runError: undefined });
  });

  it('leaves the check undecided if it outlasts the recovery time', async () => {
    const run = await check({ ...queue, ...delayFinalRead(70_000) }, crash);

    expect(run).toMatchObject({ result: { verdict: 'undecided' }, anomalies: [] });
    expect(run.runError?.message).toMatch(/may have drained them; increase --recovery-time/);
  });

  it('leaves the check undecided if the outcome of every attempt is unknown', async () => {
    const run = await check(
      {
        ...queue,
        intercept: (op, _, { injected }) =>
          op === 'read' && injected.length > 0 ? { type: 'unknown' } : undefined,
      },
      crash,
    );

    expect(run).toMatchObject({ anomalies: [], runError: { code: 'E_FAILED' } });
  });

  it('shows exactly the messages that the queue has lost', async () => {
    const run = await check({ ...queue, ...delayFinalRead(40_000), bug: 'no-sync' }, crash);

    expect(run).toMatchObject({ anomalies: ['lost'], result: { lost: { length: 1 } } });
  });

  it('passes although the copies are empty afterward', async () => {
    expect((await check({ ...queue, readsCopies: true }, crash)).result.verdict).toBe('passed');
  });

  it('is not assumed of a set whose first read hangs', async () => {
    const run = await check({ features: [], ...delayFinalRead(600_000), bug: 'no-sync' }, crash);

    expect(run).toMatchObject({ anomalies: ['lost'], result: { lost: { length: 1 } } });
  });
});

it.for([
  [{ type: 'ok', value: 'db-1' }, "the primary must be null or one of w1, w2, w3, not 'db-1'"],
  [{ type: 'unsupported' }, 'the client lists "primary" in its features'],
] as const)(
  'gives an error instead of a verdict if the response to "primary" is %j',
  async ([response, message]) => {
    await expect(
      check({ ...namedBehindProxy, intercept: (op) => (op === 'primary' ? response : undefined) }),
    ).rejects.toThrow(message);
  },
);
