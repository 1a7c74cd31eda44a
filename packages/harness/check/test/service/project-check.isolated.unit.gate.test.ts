// Tests whole checks of a simulated application with several services.
import { systemClock } from '@corral/kit';
import type { Step } from '@corral/kit';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { readSchedule } from '../../src/engine/parse-schedule.js';
import { describeLastRound } from '../../src/engine/runner.js';
import { describeRounds } from '../../src/engine/schedule.js';
import type { Round } from '../../src/engine/schedule.js';
import { isolatePrimary, crashAfterCatchUp } from '../../src/engine/situations.js';
import { ServiceDownError } from '../../src/service/checked-service.js';
import type { CheckedService } from '../../src/service/checked-service.js';
import { ClientPool } from '../../src/service/client-pool.js';
import { runServiceCheck } from '../../src/service/service-check.js';
import type { ServiceCheckOptions } from '../../src/service/service-check.js';
import { findSuspectedRounds } from '../../src/service/suspected-rounds.js';
import { hold } from '../../src/workload/waits.js';
import { installFakeClock } from '../support/fake-clock.js';
import { toRound } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';
import { withSortedNotes } from '../support/run-notes.js';
import { SimulatedShop, shopServices } from '../support/simulated-shop.js';
import type { ShopOptions } from '../support/simulated-shop.js';

const replay = (...rounds: readonly Round[]) => ({ schedule: { version: 1, rounds } }) as const;

async function check(
  simulation: ShopOptions,
  options: Partial<ServiceCheckOptions> = {},
  overrides: Partial<CheckedService> = {},
) {
  const shop = Object.assign(new SimulatedShop(simulation), overrides);
  const send = vi
    .spyOn(ClientPool.prototype, 'send')
    .mockImplementation((request) => shop.send(request));
  onTestFinished(() => send.mockRestore());
  const steps: Step[] = [];
  const run = await installFakeClock().settle(
    runServiceCheck(shop, {
      client: { command: '', cwd: '', environment: {}, log: () => undefined },
      workload: 'set',
      seed: 1,
      forMs: 1,
      runsAllSituations: true,
      clients: 2,
      rate: 10,
      onProgress: (step) => steps.push(step),
      ...options,
    }),
  );
  const findRow = (service: string, fault: string) =>
    run.project.table.find((row) => row.service === service && row.fault === fault);
  return { ...withSortedNotes(run), shop, steps, findRow };
}

describe('a correct application', () => {
  it('passes the failure of each service, those with data first, and then a cycle of random rounds', async () => {
    const run = await check({});

    expect(run).toMatchObject({
      anomalies: [],
      runError: undefined,
      unproven: [],
      untouchedServices: [],
    });
    const rows = run.project.table.map(({ service, fault }) => `${service} ${fault}`);
    expect(rows.slice(0, 24)).toEqual([
      ...['db', 'queue'].flatMap((name) => [
        `${name} crash`,
        `${name} pause for 5 s`,
        `${name} power-loss`,
        expect.stringMatching(`^${name} partition`) as string,
      ]),
      'api-1 crash',
      'api-2 pause for 5 s',
      'api-1 power-loss',
      'api crash',
      'api pause for 5 s',
      'api power-loss',
      expect.stringMatching(/^api partition/),
      ...[
        'worker crash',
        'worker pause for 5 s',
        'worker power-loss',
        expect.stringMatching(/^worker partition/) as string,
        'queue power-loss with a backlog',
        'api crash with a backlog',
        'worker crash with a backlog',
        'all long-outage',
        'all power-loss for 2 s',
      ],
    ]);
    expect(rows).toHaveLength(24 + 4);
    expect(rows).toContainEqual(expect.stringMatching(/^\w+ partition from \w+ for \d+ s$/));
    expect(run.notCovered.join()).not.toMatch(/bypass|for these rounds|copy/);
    expect(run.gaps.filter(({ kind }) => kind !== 'limit' && kind !== 'left-out')).toEqual([]);
    expect(readSchedule(run.schedule)).toEqual(run.schedule);
  });

  it('shows for how long each fault made which requests fail, and how long the recovery took', async () => {
    const { findRow } = await check({ throughput: 20 });

    const about = (ms: number): unknown => expect.closeTo(ms, -3);
    expect(findRow('queue', 'pause for 5 s')).toMatchObject({
      failedMs: about(5_000),
      failedRequests: 'writes',
      recoveryMs: about(0),
    });
    expect(findRow('api', 'crash')).toMatchObject({
      failedMs: about(1_000),
      failedRequests: 'all',
      recoveryMs: about(1_000),
    });
    expect(findRow('api-1', 'crash')).toMatchObject({
      failedMs: 0,
      failedRequests: 'none',
      recoveryMs: 0,
      note: '',
    });
    expect(findRow('db', 'pause for 5 s')).toMatchObject({
      failedMs: about(5_000),
      failedRequests: 'reads',
      recoveryMs: about(2_600),
    });
    expect(findRow('worker', 'pause for 5 s')).toMatchObject({
      failedRequests: 'none',
      recoveryMs: about(2_600),
      note: expect.stringMatching(/^writes arrived up to [45]\.\d s late$/) as string,
    });
  });

  it('gets only as many writes as its worker sustains', async () => {
    const run = await check({ throughput: 10 }, { rate: 200, ...replay(toRound('pause worker')) });

    expect(run).toMatchObject({
      anomalies: [],
      project: { reducedRate: expect.closeTo(6, -0.5) as number },
    });
    expect(run.shop.backlogMax).toBeLessThan(80);
  });

  it('gets the full rate if it sustains that', async () => {
    const run = await check({}, { rate: 200, ...replay(toRound('pause worker')) });

    expect(run.project.reducedRate).toBeUndefined();
    expect(run.shop.backlogMax).toBeGreaterThan(900);
  });

  it.for([['repeatable-read'], []])(
    'may take longer than the recovery time for a backlog that shrinks, with %j',
    async (features) => {
      const round = { ...toRound('pause worker'), holdMs: 30_000 };

      const run = await check(
        { throughput: 11, features },
        { recoveryMs: 10_000, ...replay(round) },
      );

      expect(run).toMatchObject({ anomalies: [], result: { verdict: 'passed' } });
    },
  );

  it.for([
    [100_000, ['repeatable-read'], []],
    [130_000, ['repeatable-read'], ['lost']],
    [100_000, [], []],
    [200_000, [], ['lost']],
  ] as const)(
    'that redelivers a job after %i ms, with %j, has the anomalies %j',
    async ([redeliveryMs, features, anomalies]) => {
      const run = await check({ redeliveryMs, features }, replay(toRound('kill-unit worker')));

      expect(run).toMatchObject({ anomalies, lateWriteMs: 120_000, stalledWrites: undefined });
    },
  );

  it('never says which node a request went to, and has a lane for each service', async () => {
    const { history, steps } = await check({}, replay(toRound('kill db')));

    expect(history.operations.filter(({ node }) => node !== undefined)).toEqual([]);
    expect(JSON.stringify(steps)).not.toContain('via');
    expect(history.marks.flatMap(({ nodes }) => nodes)).toEqual([
      'api-1',
      'api-2',
      'db',
      'queue',
      'worker',
    ]);
  });

  it('names the services that got no fault', async () => {
    const layout = toProjectLayout(shopServices, ['db']);

    const run = await check({ layout });

    expect(run.untouchedServices).toEqual(['api', 'queue', 'worker']);
    expect(run.findRow('queue', 'any')).toMatchObject({
      round: null,
      note: 'not tested: not among the checked units',
    });
  });

  it('lists the planned rounds if the time did not suffice for them', async () => {
    const run = await check({}, { runsAllSituations: false, forMs: 12_000 });

    const late = run.gaps.flatMap(({ kind, subject }) => (kind === 'out-of-time' ? subject : []));
    expect(late).toEqual(expect.arrayContaining(['kill-unit worker', 'pause worker', 'kill']));
    expect(late).not.toContain('kill-unit db');
  });

  it('lets a restarted service run for as long as before the first fault, and no other', async () => {
    const { periods } = await check({}, { runsAllSituations: false, forMs: 25_000 });

    const [crash, pause, next] = periods;
    expect(crash!.from).toBeGreaterThan(10_000);
    expect(pause!.from - crash!.to).toBeGreaterThan(8_000);
    expect(next!.from - pause!.to).toBeLessThan(5_000);
  });

  it('keeps the end of a limited time for the changes of addresses', async () => {
    const listServerNodes = () => Promise.resolve(['db', 'queue']);

    const { injected, gaps } = await check(
      {},
      { runsAllSituations: false, forMs: 240_000, faults: ['pause', 'ip-change'] },
      { listServerNodes },
    );

    expect(describeRounds(injected.slice(-2))).toMatch(/^ip-change db .* ip-change queue /);
    expect(gaps.map(({ kind }) => kind)).not.toContain('out-of-time');
    expect(injected.length).toBeGreaterThan(5 + 2);
  });
});

describe('a bug', () => {
  it.for([
    ['drops-job', 'lost', 'round 1: kill-unit db'],
    ['worker-never-reconnects', 'lost', 'round 1: kill-unit db'],
    ['duplicates-job', 'duplicated', 'round 16: kill-unit worker'],
    [
      'volatile-queue',
      'lost',
      expect.stringContaining('(kill-unit-with-backlog): pause worker + kill-unit queue'),
    ],
  ] as const)(
    'such as %s shows as %s in the round that causes it',
    async ([bug, anomaly, round]) => {
      const run = await check({ bug });

      expect(run).toMatchObject({ anomalies: [anomaly], anomalyAt: undefined });
      expect(describeLastRound(run)).toEqual(round);
      expect(findSuspectedRounds(run)).toEqual([]);
      expect(run.stalledWrites !== undefined).toBe(bug === 'worker-never-reconnects');
      expect(run.shortRecoveryMs).toBe(anomaly === 'lost' ? 15_000 : undefined);
      expect(run.project.table.at(-1)?.note).toMatch(/^FAIL/);
    },
  );

  it('does not make the backlog behind it count as lost', async () => {
    const run = await check(
      { bug: 'drops-job', throughput: 11 },
      replay({ ...toRound('kill db'), holdMs: 20_000 }),
    );

    expect(run.result.lost).toHaveLength(1);
    expect(run.clues).toEqual(['a clue']);
  });

  it.for([
    [
      'api-never-reconnects',
      /^the application did not recover after kill-unit db: a read did not succeed.*no database/,
    ],
    [
      'one-api-breaks',
      /^the application did not recover within 60 s after kill-unit db: \d+ of \d+ requests have failed.*bad gateway/,
    ],
    ['worker-exits', /^the application did not recover after kill-unit db: worker exited$/],
  ] as const)('such as %s is a failed recovery, and no loss', async ([bug, message]) => {
    const run = await check({ bug });

    expect(run.anomalies).toEqual(['not-recovered']);
    expect(run.runError?.message).toMatch(message);
    expect(run.runError?.message).not.toContain('is not ready');
    expect(run.shortRecoveryMs).toBe(bug === 'worker-exits' ? undefined : 15_000);
  });

  it('pauses the writers while a read keeps failing', async () => {
    const run = await check({ bug: 'api-never-reconnects' });

    const healedAt = run.healedAt - run.historyOrigin;
    const writes = run.history.operations.filter(({ invokedAt }) => invokedAt > healedAt);
    expect(writes.length).toBeLessThan(100);
  });

  it('leaves its reruns twice the longest recovery of an earlier round', async () => {
    const rounds = [{ ...toRound('pause worker'), holdMs: 20_000 }, toRound('kill db')];

    const run = await check({ bug: 'drops-job', throughput: 20 }, replay(...rounds));

    expect(describeLastRound(run)).toMatch(/^round 2/);
    expect(run.shortRecoveryMs).toBeCloseTo(22_000, -4);
  });

  it('gets the shorter wait in a rerun', async () => {
    const run = await check({ bug: 'drops-job' }, { shortRecoveryMs: 15_000 });

    expect(run).toMatchObject({ anomalies: ['lost'], lateWriteMs: 15_000 });
    expect(run.tookMs).toBeLessThan(30_000);
  });
});

describe('a wait for a situation that cannot arise', () => {
  const group = ['api-1', 'api-2'];

  it('ends early if no request notices an isolation', async () => {
    const run = await check({}, replay({ ...isolatePrimary('pause', 0), group }));

    expect(run.injected[0]?.holdMs).toBeLessThan(11_000);
    expect(run.notCovered[0]).toMatch(
      /^replaced-primary of api-1,api-2 \(no request failed for 10 s.*"no-primary"/,
    );
  });

  it('ends early if the writes stop without a replica', async () => {
    const [fault] = crashAfterCatchUp('kill', 0).faults;
    const round = {
      restMs: 1_000,
      holdMs: 0,
      group: ['db', 'queue'],
      faults: [{ ...fault!, nodes: ['queue'] }],
    };

    const run = await check({}, replay(round));

    expect(run.injected[0]?.holdMs).toBeLessThan(16_000);
    expect(run.notCovered[0]).toContain('no write succeeded without queue for 15 s');
  });

  it.for([
    [['api-1'], 45],
    [['db'], 15],
  ] as const)(
    'ends early after the writes have stalled only if they also did without %j: %i s',
    async ([nodes, seconds]) => {
      const members = ['queue', ...nodes];
      const toAimed = (node: string, until: 'behind' | 'replaced'): Round => ({
        restMs: 1_000,
        holdMs: 0,
        group: members,
        faults: [{ kind: 'pause', nodes: [node], atMs: 0, until }],
      });
      const shop = new SimulatedShop({});
      // This shop cannot accept a write without its database either.
      const inject: CheckedService['inject'] = (spec) =>
        shop.inject('node' in spec && spec.node === 'db' ? { ...spec, node: 'db,queue' } : spec);
      const overrides = { inject, heal: shop.heal.bind(shop), send: shop.send.bind(shop) };
      const rounds = [
        toAimed(nodes[0], 'behind'),
        toAimed(nodes[0], 'behind'),
        toAimed('queue', 'replaced'),
      ];

      const { injected } = await check({}, replay(...rounds), overrides);

      expect(injected[1]?.holdMs).toBeLessThan(4_000);
      expect(injected[2]?.holdMs).toBeCloseTo(seconds * 1_000, -3);
    },
  );

  it('lasts as long as before in a saved round without a group, whose roles are the nodes of the client', async () => {
    const run = await check({}, replay(isolatePrimary('pause', 0)));

    expect(describeRounds(run.injected)).toMatch(/^pause api-\d for 45 s$/);
  });
});

it('injects no fault into a job after it has completed, and does not miss it in the report', async () => {
  const layout = toProjectLayout([...shopServices, 'seed']);
  let queries = 0;
  const listJobs = () => Promise.resolve((queries += 1) > 3 ? ['seed'] : []);

  const run = await check({ layout }, {}, { listJobs });

  expect(run).toMatchObject({ anomalies: [], untouchedServices: [] });
  expect(run.injected.flatMap(({ faults }) => faults.flatMap(({ nodes }) => nodes))).not.toContain(
    'seed',
  );
  expect(run.notCovered.join()).not.toMatch(/seed|bypass/);
});

it.for([
  ['code=exited, status=0', undefined],
  ['code=exited, status=1/FAILURE', expect.stringContaining('worker.service keeps exiting')],
] as const)('judges a worker that exits every 5 s with %s', async ([status, message]) => {
  let at = 0;
  const readExits = (node: string) =>
    Promise.resolve(
      node === 'worker' && systemClock.now() >= at + 5_000
        ? [{ unit: 'worker.service', node, at: (at = systemClock.now()), status }]
        : [],
    );

  const run = await check({}, replay(toRound('kill db')), { readExits });

  expect(run.runError?.message).toEqual(message);
  expect(run.unexpectedExits[0]).toContain('worker.service exited');
  expect(run.project.table[0]?.note).toContain('worker exited');
});

it('tells the cluster about each recovery, so that it repairs nothing afterward', async () => {
  const endRound = vi.fn();

  await check({}, replay(toRound('kill db'), toRound('kill queue')), { endRound });

  expect(endRound).toHaveBeenCalledTimes(2);
});

it('waits for a late write on a lone node, which may hold a queue and its workers', async () => {
  const layout = toProjectLayout(['worker']);
  const features = ['repeatable-read', 'no-primary'];

  const run = await check(
    { layout, features, redeliveryMs: 30_000 },
    replay(toRound('kill-unit worker')),
  );

  expect(run.result.verdict).toBe('passed');
});

it('does not count the requests that an interruption ends as an outage', async () => {
  const interruption = new AbortController();
  const shop = new SimulatedShop({});
  const send: SimulatedShop['send'] = async (request) => {
    await hold(500, interruption.signal);
    return interruption.signal.aborted ? { id: 0, type: 'unknown' } : shop.send(request);
  };
  const heal = () => Promise.resolve(void systemClock.setTimer(700, () => interruption.abort()));

  const { project } = await check(
    {},
    { ...replay(toRound('pause db')), signal: interruption.signal },
    { send, heal } as Partial<CheckedService>,
  );

  expect(project.table[0]).toMatchObject({ service: 'db', failedRequests: 'none' });
});

it('has no table without faults', async () => {
  expect((await check({}, { faults: [], forMs: 2_000 })).project.table).toEqual([]);
});

it('does not blame a recovery if reads start to fail before the first fault', async () => {
  const shop = new SimulatedShop({});
  const send = (request: { op?: string }) =>
    request.op === 'read' && systemClock.now() > 500
      ? Promise.resolve({ id: 0, type: 'fail', error: 'busy' })
      : shop.send(request);

  await expect(check({}, {}, { send } as object)).rejects.toMatchObject({
    code: 'E_FAILED',
    message: expect.stringMatching(/^cannot start the check: .*busy/) as string,
  });
});

it('rejects a client that declares a primary, and also that there is none', async () => {
  await expect(check({ features: ['primary', 'no-primary'] })).rejects.toThrow(
    'both "primary" and "no-primary"',
  );
});

it('keeps the exits of each service over several rounds, except those of a job', async () => {
  const shop = new SimulatedShop({});
  const pending = new Set<string>();
  const inject: CheckedService['inject'] = (spec) => {
    for (const node of ['worker', 'api-1', 'seed']) pending.add(node);
    return shop.inject(spec);
  };
  const readExits = (node: string) => {
    const exit = { unit: node, node, at: systemClock.now(), status: 'status=0' };
    return Promise.resolve(pending.delete(node) ? [exit] : []);
  };
  const calls = { inject, readExits, heal: shop.heal.bind(shop), send: shop.send.bind(shop) };

  const run = await check(
    { layout: toProjectLayout([...shopServices, 'seed']) },
    replay(toRound('pause db'), toRound('pause queue')),
    { ...calls, listJobs: () => Promise.resolve(['seed']) },
  );

  expect(run.unexpectedExits.map((text) => text.replace(/ exited .* round| \(.*/g, ''))).toEqual([
    'api-1 1',
    'worker 1',
    'api-1 2',
    'worker 2',
  ]);
});

it('finds a service that goes down while the check waits for its missing writes', async () => {
  let downAt = Infinity;
  const endRound = () => void (downAt = systemClock.now() + 12_000);
  const restoreUnit = (node: string) =>
    node === 'worker' && systemClock.now() >= downAt
      ? Promise.reject(new ServiceDownError(node, 'worker exited'))
      : Promise.resolve(undefined);

  const run = await check({ bug: 'drops-job' }, replay(toRound('kill db')), {
    endRound,
    restoreUnit,
  });

  expect(run.runError?.message).toMatch(/did not recover after kill db.*: worker exited$/);
  expect(run.anomalies).toContain('not-recovered');
});
