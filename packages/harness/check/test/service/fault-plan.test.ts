// Tests which rounds a project gets.
import { describe, expect, it } from 'vitest';
import { nameRound } from '../../src/engine/coverage.js';
import { resolveRoles, toFaultSpecs } from '../../src/engine/layout.js';
import { readSchedule, requireMatchingLayout } from '../../src/engine/parse-schedule.js';
import { describeScheduledFault, describeSituation } from '../../src/engine/schedule.js';
import type { Round } from '../../src/engine/schedule.js';
import { describeHeadline } from '../../src/report/headline.js';
import { evaluateProbes } from '../../src/report/report.js';
import {
  defaultServiceFaults,
  requireAvailable,
  serviceFaultKinds,
} from '../../src/service/fault-kinds.js';
import { FaultPlan } from '../../src/service/fault-plan.js';
import type { PlanOptions, ProjectObserver } from '../../src/service/fault-plan.js';
import { markGuessedGroups } from '../../src/service/project.js';
import type { Service, ServiceLayout } from '../../src/service/project.js';
import { layout as replicated } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';

type Options = Partial<Omit<ProjectObserver, 'service'>> &
  Partial<ProjectObserver['service']> &
  Partial<Pick<PlanOptions, 'kinds'>> & {
    readonly data?: readonly string[];
    readonly servers?: readonly string[];
    /** Gives the plan unlimited time, and takes this many rounds. */
    readonly count?: number;
  };

/** Without `count`, returns the rounds of a default check. `planned` are the names of those before the random ones. */
async function plan(layout: ServiceLayout, options: Options = {}) {
  const { data = [], servers = [], kinds = defaultServiceFaults, count = Infinity } = options;
  const rounds: Round[] = [];
  let plannedCount = 0;
  const faultPlan = new FaultPlan(
    layout,
    {
      seed: 1,
      kinds,
      corruptFiles: '/d/*',
      forMs: options.count === undefined ? 0 : Infinity,
      runsAllSituations: true,
      servingSince: 0,
    },
    {
      primaries: [],
      hasNoPrimary: false,
      hasQueuedWrites: () => false,
      getRecoveryMs: () => 0,
      onRandomRounds: () => (plannedCount = rounds.length),
      ...options,
      service: {
        listJobs: () => Promise.resolve([]),
        listPowerSets: () => Promise.resolve([]),
        listDataNodes: () => Promise.resolve(data),
        listServerNodes: () => Promise.resolve(servers),
        ...options,
      },
    },
  );
  await faultPlan.prepare();
  for await (const round of faultPlan.first) if (rounds.push(round) >= count) break;
  return {
    rounds,
    planned: rounds.slice(0, plannedCount).map((round) => nameRound(round).replace(/ -x-.*/, '')),
    faults: rounds.flatMap(({ faults }) => faults),
    situations: rounds.flatMap((round) => describeSituation(round) ?? []),
    expected: faultPlan.expected,
    gaps: faultPlan.gaps,
  };
}

function withServices(layout: ServiceLayout, edit: (service: Service) => Partial<Service>) {
  const services = layout.services.map((service) => ({ ...service, ...edit(service) }));
  return { ...layout, services };
}

describe('a default check', () => {
  const layouts = [
    toProjectLayout(['web', 'api*2', 'db*3']),
    toProjectLayout(['a1:a', 'a2:a', 'a3:a']),
    toProjectLayout(['web', 'db'], ['db']),
    toProjectLayout(['db*2']),
    toProjectLayout(['app']),
    replicated,
  ];

  it.for(layouts)('of $unit has every round and kind that it expects', async (layout) => {
    const kinds = serviceFaultKinds;

    const { rounds, faults, expected } = await plan(layout, { kinds, servers: layout.targets });

    requireMatchingLayout(readSchedule({ version: 1, rounds }), layout);
    const supplied = [...rounds.map(nameRound), ...faults.map(({ kind }) => kind)];
    expect(expected.filter((name) => !supplied.includes(name))).toEqual([]);
  });

  it.for(['listDataNodes', 'listJobs'] as const)(
    'expects only rounds that it supplies, whenever %s gains a node',
    async (query) => {
      for (let changeAt = 1; changeAt < 30; changeAt += 1) {
        let queries = 0;
        const { rounds, faults, expected } = await plan(toProjectLayout(['a*2', 'b', 'c']), {
          servers: ['b', 'c'],
          [query]: () => Promise.resolve((queries += 1) > changeAt ? ['a-1'] : []),
        });

        const supplied = [...rounds.map(nameRound), ...faults.map(({ kind }) => kind)];
        expect(expected.filter((name) => !supplied.includes(name))).toEqual([]);
        expect(rounds.slice(-2).map(nameRound)).toEqual(['ip-change b', 'ip-change c']);
      }
    },
  );

  it('gives a single service its situations, and then the failures of a replica and of all', async () => {
    const { planned } = await plan(replicated, { primaries: ['w1'], data: replicated.targets });

    expect(planned).toEqual([
      'isolated-primary',
      'power-loss-during-writes',
      'stale-node-first',
      'crash-after-catch-up',
      'kill-unit w1',
      'pause w2',
      'power-loss w3',
      ...['kill-unit', 'pause', 'power-loss', 'partition'].map((kind) => `${kind} w1,w2,w3`),
    ]);
  });

  it('starts each service while its dependencies are down, before all lose power', async () => {
    const layout = withServices(toProjectLayout(['web', 'db']), ({ name }) => ({
      hasRestartPolicy: true,
      dependencies: name === 'web' ? ['db'] : [],
    }));

    expect((await plan(layout)).planned.slice(-3)).toEqual([
      'long-outage',
      'start-before-dependencies',
      'power-loss-during-writes',
    ]);
  });

  it('keeps the dependencies down for as long as a service without data took to start', async () => {
    const layout = withServices(toProjectLayout(['web', 'db']), () => ({ hasRestartPolicy: true }));
    const getRecoveryMs = () => 9_000;

    const holds = await Promise.all(
      [['db'], ['web', 'db']].map(async (data) => {
        const { rounds } = await plan(layout, { data, getRecoveryMs });
        return rounds.find(({ name }) => name === 'start-before-dependencies')?.holdMs;
      }),
    );

    expect(holds).toEqual([10_000, 4_000]);
  });
});

describe('the failures of single services', () => {
  it('hit services with the same program one by one, and together, after the stores', async () => {
    const layout = toProjectLayout(['web:npm', 'worker:npm', 'db']);

    const { planned } = await plan(layout, { data: ['db'], kinds: ['kill-unit', 'power-loss'] });

    expect(planned).toEqual([
      'kill-unit db',
      'power-loss db',
      ...['web', 'worker', 'web,worker'].flatMap((nodes) => [
        `kill-unit ${nodes}`,
        `power-loss ${nodes}`,
      ]),
      'power-loss-during-writes',
    ]);
  });

  it('cut each service off from all others, and kill nodes if units must not be killed', async () => {
    const { rounds } = await plan(toProjectLayout(['a', 'b*2']), { kinds: ['kill', 'partition'] });

    expect(rounds.slice(0, 5).flatMap(({ faults }) => faults.map(describeScheduledFault))).toEqual([
      'kill a',
      'partition a -x- b-1,b-2',
      'kill b-1',
      'kill b-1,b-2',
      'partition b-1,b-2 -x- a',
    ]);
  });

  it('spare the other units of a node', async () => {
    const proxy = { name: 'proxy', unit: 'proxy.service', nodes: ['w1'], group: '', mustRun: true };
    const layout = {
      ...replicated,
      nodesByUnit: { ...replicated.nodesByUnit, 'proxy.service': ['w1'] },
      services: [...replicated.services, proxy],
    };

    const { planned } = await plan(layout, { data: ['w1'] });

    expect(planned.slice(4).filter((name) => !name.includes('db.service'))).toEqual([
      'partition w1,w2,w3',
      'kill-unit proxy.service on w1',
      'pause proxy.service on w1',
      'partition w1',
    ]);
  });

  it('include the power loss of a service without data, whose peers must notice its silence', async () => {
    const { planned } = await plan(toProjectLayout(['app', 'broker']), { data: [] });

    expect(planned).toEqual(expect.arrayContaining(['power-loss app', 'power-loss broker']));
  });

  it('include a power loss, but no situations, for replicas that write only outside volumes', async () => {
    const layout = withServices(toProjectLayout(['web*2', 'db']), () => ({ hasVolume: false }));

    const { planned } = await plan(layout, { data: ['web-1'] });

    expect(planned).toContain('power-loss web-1,web-2');
    expect(planned.join()).not.toContain(' of ');
  });
});

it.for<[Partial<ServiceLayout>, string]>([
  [{ diskTargets: [], partitionLimit: 'process nodes' }, 'power-loss and no partition'],
  [{ diskTargets: ['w1', 'w2'] }, 'power-loss on w3'],
])(
  'names the faults that the cluster lacks in the headline of a PASS: %j',
  async ([nodes, text]) => {
    const { gaps } = await plan({ ...replicated, ...nodes });

    const report = { ...evaluateProbes({ operations: [], marks: [] }), gaps };

    expect(describeHeadline(report)).toMatch(new RegExp(`; the cluster allows no ${text}$`));
  },
);

describe('containers that share written data', () => {
  const layout = toProjectLayout(['db*2', 'backup', 'web']);
  const sharers = ['db-1', 'db-2', 'backup'];
  const options = { data: sharers, listPowerSets: () => Promise.resolve([sharers]) };

  it('get one power loss together, and their situations use kills', async () => {
    const { planned, rounds } = await plan(layout, options);

    expect(planned.filter((name) => name.startsWith('power-loss '))).toEqual([
      'power-loss db-1,db-2,backup',
      'power-loss web',
    ]);
    expect(rounds.find(({ name }) => name === 'stale-node-first')?.faults[0]?.kind).toBe('kill');
  });

  it('get no second fault during a random power loss', async () => {
    const { rounds } = await plan(layout, { ...options, count: 200 });

    const losses = rounds.filter(
      ({ name, faults }) =>
        name === undefined &&
        faults.some(({ kind, nodes }) => kind === 'power-loss' && nodes.join() !== 'web'),
    );
    expect(losses.length).toBeGreaterThan(5);
    for (const { faults } of losses) {
      const nodes = faults.flatMap((fault) => (fault.kind === 'partition' ? [] : fault.nodes));
      expect(nodes.filter((node) => node !== 'web')).toEqual(sharers);
    }
  });
});

it('crashes a queue while its worker is paused, and that worker when it has resumed', async () => {
  const answers = [true, false, true];

  const { rounds } = await plan(toProjectLayout(['db', 'queue', 'worker']), {
    data: ['db', 'queue'],
    hasQueuedWrites: () => answers.shift() ?? false,
  });

  expect(
    rounds
      .filter(({ name }) => name?.endsWith('-with-backlog'))
      .map(({ faults }) =>
        faults.map(({ kind, nodes, atMs, healAtMs }) =>
          [kind, ...nodes, atMs, healAtMs].join(' ').trim(),
        ),
      ),
  ).toEqual([
    ['pause worker 0', 'power-loss queue 2000'],
    ['pause worker 0 2000', 'kill-unit worker 2000'],
  ]);
});

describe('the situations', () => {
  const layout = toProjectLayout(['web*4', 'db*3', 'cache*2']);
  const of = (group: string) =>
    [
      'isolated-primary',
      'power-loss-during-writes',
      'stale-node-first',
      'crash-after-catch-up',
    ].map((name) => `${name} of ${group}`);

  it('come first, for each replicated group with data or a primary', async () => {
    const { situations, planned } = await plan(layout, { data: ['db-2'], primaries: ['cache-1'] });

    expect(planned.slice(0, 8).toSorted()).toEqual(
      [...of('db-1,db-2,db-3'), ...of('cache-1,cache-2')].toSorted(),
    );
    expect(situations.join()).not.toContain('web');
  });

  it("choose their roles within the group, and cut the group's primary from all other nodes", async () => {
    const [isolation] = (await plan(layout, { primaries: ['db-2'] })).rounds;

    const [fault] = resolveRoles(isolation!, layout, 'db-2').faults;
    const [cut] = toFaultSpecs(fault!, layout, 1, isolation?.group);

    expect(fault?.nodes).toEqual(['db-2']);
    expect(cut).toHaveProperty('links.length', 2 * 9);
  });

  it('isolate a guessed primary last', async () => {
    const { planned } = await plan(layout, { data: ['db-1'] });

    expect(planned[3]).toBe('isolated-primary of db-1,db-2,db-3');
  });

  it('include no isolation if the client says that there is no primary', async () => {
    const { situations } = await plan(layout, { data: ['db-1'], hasNoPrimary: true, count: 100 });

    expect(situations).toEqual([
      ...of('db-1,db-2,db-3').slice(1),
      'long-outage',
      'power-loss-during-writes',
    ]);
  });

  it('aim no power loss at a role if some node has no disk', async () => {
    const { rounds } = await plan({ ...replicated, diskTargets: ['w2'] }, { primaries: ['w1'] });

    const faults = rounds.slice(0, 4).flatMap((round) => round.faults);
    expect(faults.filter(({ kind }) => kind === 'power-loss')).toMatchObject([{ nodes: ['w2'] }]);
  });
});

describe('the changes of addresses', () => {
  const layout = withServices(
    toProjectLayout(['web', 'api*2', 'a1:a', 'a2:a', 'db']),
    (service) => ({
      dependencies: service.name === 'api' ? ['db'] : [],
    }),
  );

  it('come last, for each service that is connected to or depended on, and for its group', async () => {
    const { rounds, faults, gaps } = await plan(layout, { servers: ['api-2', 'a1'] });

    expect(rounds.slice(-4).map(nameRound)).toEqual(
      ['api-1,api-2', 'a1', 'a2', 'db'].map((nodes) => `ip-change ${nodes}`),
    );
    expect(faults.filter(({ kind }) => kind === 'ip-change')).toHaveLength(4);
    expect(gaps).toContainEqual(expect.objectContaining({ subject: 'ip-change web' }));
  });

  it('are no random faults', async () => {
    const { faults } = await plan(layout, { servers: ['web'], count: 200 });

    expect(faults.map(({ kind }) => kind)).not.toContain('ip-change');
  });

  it('need a second container that keeps running, as a partition does', () => {
    for (const kind of ['ip-change', 'partition'] as const)
      expect(() => requireAvailable(kind, toProjectLayout(['app']))).toThrow('one container');
  });

  it('need a Compose project', () => {
    expect(() => requireAvailable('ip-change', replicated)).toThrow('it needs a Compose project');
  });
});

describe('the random rounds', () => {
  const layout = toProjectLayout(['web', 'api*2', 'db*3']);

  it('cut every pair of services, hit single nodes, combine faults, and hold long silences', async () => {
    const { rounds: all, planned } = await plan(layout, { count: 70 });

    const rounds = all.slice(planned.length);
    const faults = rounds.flatMap((round) => round.faults);
    const cuts = faults.flatMap(({ nodes, peers }) =>
      peers === undefined ? [] : `${nodes[0]} ${peers[0]}`,
    );
    expect(new Set(cuts)).toEqual(new Set(['web api-1', 'web db-1', 'api-1 db-1']));
    expect(faults.some(({ nodes }) => nodes.join() === 'db-2')).toBe(true);
    expect(rounds.some((round) => round.faults.length === 2)).toBe(true);
    expect(rounds.some(({ holdMs }) => holdMs >= 10_000)).toBe(true);
  });

  it.for(serviceFaultKinds)('are valid, and use only %s if that is the only kind', async (kind) => {
    const options = { kinds: [kind], data: ['db-1'], servers: ['web'], count: 40 };

    const { rounds, faults } = await plan(layout, options);

    requireMatchingLayout(readSchedule({ version: 1, rounds }), layout);
    const others = kind === 'partition' ? ['refuse'] : [];
    expect(new Set(faults.map((fault) => fault.kind))).toEqual(new Set([kind, ...others]));
  });

  it('corrupt only one minority of a group', async () => {
    const { faults } = await plan(layout, { kinds: ['corrupt'], count: 20 });

    expect([...new Set(faults.flatMap(({ nodes }) => nodes))]).toEqual([
      expect.stringMatching(/^db-/),
    ]);
  });

  it('corrupt no group that is only a guess', async () => {
    const project = toProjectLayout(['cache:redis', 'queue:redis', 'sessions:redis']);
    const guessed = { ...project, services: markGuessedGroups(project.services, []) };

    expect(() => requireAvailable('corrupt', guessed)).toThrow('name all of them with --unit');
    expect((await plan(guessed, { kinds: ['corrupt'] })).rounds).toEqual([]);
  });

  it('hit only the named services', async () => {
    const { faults } = await plan(toProjectLayout(['web', 'db'], ['db']), { count: 40 });

    expect(new Set(faults.flatMap(({ nodes }) => nodes))).toEqual(new Set(['db']));
  });

  it.for([
    [['a', 'b'], defaultServiceFaults],
    [['a'], ['partition']],
    [['b'], ['slow']],
  ] as const)('end if %j complete, and %j then have nothing to hit', async ([jobs, kinds]) => {
    let queries = 0;
    const listJobs = () =>
      (queries += 1) > 1_000
        ? Promise.reject(new Error('the plan spins'))
        : Promise.resolve(queries > 20 ? jobs : []);

    const { rounds, expected } = await plan(toProjectLayout(['a', 'b']), {
      listJobs,
      kinds,
      count: 100,
    });

    expect(rounds.length).toBeLessThan(20);
    expect(expected).toEqual([]);
  });
});

it('rejects a saved round whose group is not among the targets', () => {
  const rounds = [{ restMs: 0, holdMs: 0, faults: [], group: ['web'] }];

  expect(() =>
    requireMatchingLayout({ version: 1, rounds }, toProjectLayout(['web', 'db'], ['db'])),
  ).toThrow('web does not run db.service');
});
