// Tests which rounds a project with several services gets.
import { describe, expect, it } from 'vitest';
import { resolveRoles, toFaultSpecs } from '../../src/engine/layout.js';
import { readSchedule, requireMatchingLayout } from '../../src/engine/parse-schedule.js';
import { describeRounds, describeSituation } from '../../src/engine/schedule.js';
import type { Round } from '../../src/engine/schedule.js';
import { defaultServiceFaults, serviceFaultKinds } from '../../src/service/fault-kinds.js';
import type { ServiceFaultKind } from '../../src/service/fault-kinds.js';
import { ProjectPlan } from '../../src/service/project-plan.js';
import type { ProjectObserver } from '../../src/service/project-plan.js';
import { hasSeveralServices } from '../../src/service/project.js';
import type { ServiceLayout } from '../../src/service/project.js';
import { listCrashesWithBacklog, listSingleFailures } from '../../src/service/single-failures.js';
import { layout as replicated } from '../support/fake-service.js';
import { toProjectLayout } from '../support/project-layout.js';

type PlanOptions = Partial<ProjectObserver> & {
  readonly data?: readonly string[];
  readonly kinds?: readonly ServiceFaultKind[];
  readonly count?: number;
};

/** Returns the rounds that always run, and then further ones up to `count`. */
async function plan(layout: ServiceLayout, options: PlanOptions = {}): Promise<readonly Round[]> {
  const { data = [], kinds = defaultServiceFaults, count = 0 } = options;
  const observer = {
    primaries: [],
    hasNoPrimary: false,
    listJobs: () => Promise.resolve([]),
    listDataNodes: () => Promise.resolve(data),
    hasQueuedWrites: () => false,
    onRandomRounds: () => undefined,
    ...options,
  };
  const { first, later = [] } = await new ProjectPlan(
    layout,
    { seed: 1, kinds, corruptFiles: '/d/*' },
    observer,
  ).create(true);
  const rounds: Round[] = [];
  for await (const round of first) rounds.push(round);
  for await (const round of later) {
    if (rounds.length >= count) break;
    rounds.push(round);
  }
  return rounds;
}

const listSituations = (rounds: readonly Round[]) =>
  rounds.flatMap((round) => describeSituation(round) ?? []);
const describeSingles = (
  layout: ServiceLayout,
  data: readonly string[] = [],
  kinds: readonly ServiceFaultKind[] = defaultServiceFaults,
) =>
  listSingleFailures(layout, kinds, data).map(({ round }) =>
    describeRounds([round]).replace(/ for .*/, ''),
  );

it.for([
  [['db*3'], false],
  [['db-1:db', 'db-2:db'], false],
  [['db-a:db', 'db-b:db'], false],
  [['db1', 'db2'], true],
  [['web:npm', 'worker:npm'], true],
] as const)('whether %j are several services is %s', ([services, expected]) => {
  expect(hasSeveralServices(toProjectLayout(services))).toBe(expected);
});

it('regards a project as one service if it is one group in which each container has a volume', () => {
  const withVolumes = (texts: readonly string[]) => ({
    services: toProjectLayout(texts).services.map((service) => ({ ...service, hasVolume: true })),
  });

  expect(hasSeveralServices(withVolumes(['alpha:db', 'beta:db']))).toBe(false);
  expect(hasSeveralServices(withVolumes(['alpha:db', 'beta']))).toBe(true);
});

describe('the failures of single services', () => {
  it('hit each of the numbered copies, and then all of them', () => {
    const layout = toProjectLayout(['a1:a', 'a2:a', 'a3:a', 'b'], ['a1', 'a2', 'a3']);

    expect(describeSingles(layout)).toEqual([
      'kill-unit a1',
      'pause a2',
      'kill-unit a3',
      'kill-unit a1,a2,a3',
      'pause a1,a2,a3',
    ]);
  });

  it('hit services with the same program one by one, and together', () => {
    expect(
      describeSingles(
        toProjectLayout(['web:npm', 'worker:npm', 'db']),
        ['db'],
        ['kill-unit', 'power-loss'],
      ),
    ).toEqual([
      'kill-unit db',
      'power-loss db',
      'kill-unit web',
      'kill-unit worker',
      'kill-unit web,worker',
    ]);
  });

  it('use other kinds of fault if the best ones are excluded', () => {
    expect(describeSingles(toProjectLayout(['a', 'b'], ['a']), [], ['kill', 'partition'])).toEqual([
      'kill a',
      'partition a -x- n1,b',
    ]);
  });

  it('spare the other units of a node', () => {
    const proxy = { name: 'proxy', unit: 'proxy.service', nodes: ['w1'], group: '', mustRun: true };
    const layout = {
      ...replicated,
      nodesByUnit: { ...replicated.nodesByUnit, 'proxy.service': ['w1'] },
      services: [...replicated.services, proxy],
    };

    const specs = listSingleFailures(layout, defaultServiceFaults, ['w1']).flatMap(({ round }) =>
      round.faults.flatMap((fault) => toFaultSpecs(fault, layout)),
    );

    expect(specs.slice(-2)).toEqual([
      { kind: 'kill', node: 'w1', unit: 'proxy.service' },
      { kind: 'pause', node: 'w1', unit: 'proxy.service' },
    ]);
    expect(specs.filter((spec) => !('unit' in spec))).toEqual([]);
  });

  it('include the power loss of a service that writes its first file late', async () => {
    let queries = 0;
    const listDataNodes = () => Promise.resolve((queries += 1) > 1 ? ['a'] : []);

    const rounds = await plan(toProjectLayout(['a', 'b']), { listDataNodes });

    expect(describeRounds(rounds.slice(3, 5))).toBe(
      'pause b for 5 s, then power-loss a for a moment',
    );
  });
});

it('crashes a queue while its worker is paused, and that worker when it has resumed', () => {
  const layout = toProjectLayout(['db', 'queue', 'worker']);
  const consumers = layout.services.filter(({ name }) => name !== 'queue');

  const rounds = listCrashesWithBacklog(layout, defaultServiceFaults, ['db', 'queue'], consumers);

  expect(
    rounds.map(({ faults }) =>
      faults.map(({ kind, nodes, atMs, healAtMs }) =>
        [kind, ...nodes, atMs, healAtMs].join(' ').trim(),
      ),
    ),
  ).toEqual([
    ['pause worker 0', 'power-loss queue 2000'],
    ['pause worker 0 2000', 'kill-unit worker 2000'],
  ]);
});

describe('the aimed rounds', () => {
  const layout = toProjectLayout(['web*4', 'db*3', 'cache*2']);
  const of = (group: string) =>
    [
      'isolated-primary',
      'power-loss-during-writes',
      'stale-node-first',
      'crash-after-catch-up',
    ].map((name) => `${name} of ${group}`);

  it('come first, for each replicated group with data or a primary', async () => {
    const rounds = await plan(layout, { data: ['db-2'], primaries: ['cache-1'] });

    expect(listSituations(rounds.slice(0, 8)).toSorted()).toEqual(
      [...of('db-1,db-2,db-3'), ...of('cache-1,cache-2')].toSorted(),
    );
    expect(listSituations(rounds).join()).not.toContain('web');
  });

  it("choose their roles within the group, and cut the group's primary from all other nodes", async () => {
    const [isolation] = await plan(layout, { primaries: ['db-2'] });

    const [fault] = resolveRoles(isolation!, layout, 'db-2').faults;
    const [cut] = toFaultSpecs(fault!, layout, 1, isolation?.group);

    expect(fault?.nodes).toEqual(['db-2']);
    expect(cut).toHaveProperty('links.length', 2 * 9);
  });

  it('isolate a guessed primary last', async () => {
    expect(listSituations(await plan(layout, { data: ['db-1'] }))[3]).toBe(
      'isolated-primary of db-1,db-2,db-3',
    );
  });

  it('include no isolation if the client says that there is no primary', async () => {
    const rounds = await plan(layout, { data: ['db-1'], hasNoPrimary: true, count: 100 });

    expect(listSituations(rounds)).toEqual([
      ...of('db-1,db-2,db-3').slice(1),
      'power-loss-during-writes',
    ]);
  });

  it('apply to the only group, even without data, whose crash is then not repeated', async () => {
    const rounds = await plan(toProjectLayout(['web:npm', 'worker:npm']));

    expect(listSituations(rounds).toSorted()).toEqual(of('web,worker').toSorted());
  });
});

describe('the random rounds', () => {
  const layout = toProjectLayout(['web', 'api*2', 'db*3']);

  it('cut every pair of services, hit single nodes, combine faults, and hold long silences', async () => {
    const rounds = (await plan(layout, { count: 60 })).slice(12);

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
    const rounds = await plan(layout, { kinds: [kind], data: ['db-1'], count: 40 });

    requireMatchingLayout(readSchedule({ version: 1, rounds }), layout);
    expect(new Set(rounds.flatMap(({ faults }) => faults.map((fault) => fault.kind)))).toEqual(
      new Set([kind]),
    );
  });

  it('corrupt only one minority of a group', async () => {
    const rounds = await plan(layout, { kinds: ['corrupt'], count: 20 });

    expect([
      ...new Set(rounds.flatMap(({ faults }) => faults.flatMap(({ nodes }) => nodes))),
    ]).toEqual([expect.stringMatching(/^db-/)]);
  });

  it('cut a named service from one that is not named', async () => {
    const rounds = await plan(toProjectLayout(['web', 'db'], ['db']));

    expect(describeRounds(rounds)).toContain('partition db -x- web');
  });

  it('hit only the named services', async () => {
    const rounds = await plan(toProjectLayout(['web', 'db'], ['db']), { count: 40 });

    expect(new Set(rounds.flatMap(({ faults }) => faults.flatMap(({ nodes }) => nodes)))).toEqual(
      new Set(['db']),
    );
  });

  it('end when all targets have completed', async () => {
    let queries = 0;
    const listJobs = () => Promise.resolve((queries += 1) > 20 ? ['a', 'b'] : []);

    expect(
      (await plan(toProjectLayout(['a', 'b']), { listJobs, count: Infinity })).length,
    ).toBeLessThan(20);
  });
});

it('rejects a saved round whose group is not among the targets', () => {
  const rounds = [{ restMs: 0, holdMs: 0, faults: [], group: ['web'] }];

  expect(() =>
    requireMatchingLayout({ version: 1, rounds }, toProjectLayout(['web', 'db'], ['db'])),
  ).toThrow('web does not run db.service');
});
