// Tests the headline of a cluster's status, above all for faults on workers and for failed checks.
import type { Fault } from '@corral/check';
import { getAffectedNodes, linksBetween } from '@corral/check/faults';
import { notObserved } from '@corral/kit';
import { expect, it } from 'vitest';
import {
  reportProblems,
  summarizeProblems,
  uncheckedProblem,
  describeProblems,
} from '../../../src/model/status/problems.js';
import { assessHealth, stoppedStatus } from '../../../src/model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../../src/model/status/status.js';
import { describeVerdict } from '../../../src/model/status/verdict.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';

type Scenario = {
  readonly faults?: readonly Fault[];
  readonly nodes?: Readonly<Record<string, Partial<NodeStatus>>>;
  readonly names?: readonly string[];
  readonly status?: Partial<ClusterStatus>;
};

const allNames = ['n1', 'n2', 'n3', 'w1', 'w2'];
const states: Readonly<Record<string, NodeStatus['state']>> = {
  kill: 'killed',
  'power-loss': 'killed',
  corrupt: 'killed',
  stop: 'stopped',
  pause: 'paused',
};

/** n1 is the leader. The nodes' states and labels follow from the faults. */
function headline({ faults = [], nodes: overrides = {}, names = allNames, status }: Scenario) {
  const nodes = names.map((name) => {
    const labels = faults
      .filter((spec) => getAffectedNodes(spec).includes(name))
      .flatMap((spec) => {
        if ('links' in spec)
          return spec.links
            .filter(({ from, to }) => from === name || to === name)
            .map(({ from, to }) => `${spec.kind}:${from}>${to}`);
        return 'unit' in spec ? `${spec.kind}:${spec.unit}` : spec.kind;
      });
    const state = labels.map((label) => states[label]).find(Boolean) ?? 'running';
    const role = name.startsWith('w') ? 'worker' : 'central';
    const raft = {
      role: name === 'n1' ? 'leader' : 'follower',
      term: 3,
      commit: 1,
      applied: 1,
    } as const;
    const isMember = role === 'central' && state === 'running';
    return nodeStatus(name, {
      role,
      state,
      faults: labels,
      raft: isMember ? raft : null,
      ...overrides[name],
    });
  });
  const { title, words } = describeVerdict({
    status: {
      ...stoppedStatus(testPlan({ name: 'c' })),
      ...assessHealth(nodes),
      leader: 'n1',
      nodes,
      ...status,
    },
    faults: faults.map((spec, id) => ({ id, spec, since: '', until: null })),
    wallTime: 0,
  });
  return `${title} ${words}`;
}

const kill = (node: string): Fault => ({ kind: 'kill', node });
const cut = (a: string, b = allNames.filter((name) => !a.includes(name)).join()): Fault => ({
  kind: 'cut',
  links: linksBetween(a.split(','), b.split(',')),
});
const stopped = { service: 'fleet.service', cause: 'is stopped' };
const slow = { raft: null, slowToAnswer: true } as const;
const unreachable = { ...slow, unreachable: 'does not respond' };
const candidate = { raft: { role: 'candidate', term: 4, commit: 1, applied: 1 } } as const;

it.for<[readonly Fault[], string]>([
  [[kill('w1')], 'worker w1 is killed'],
  [[kill('w1,w2')], 'workers w1 w2 are killed'],
  [[{ kind: 'stop', node: 'w2' }], 'worker w2 is stopped'],
  [[{ kind: 'pause', node: 'w1' }, kill('w2')], 'worker w1 is paused · worker w2 is killed'],
  [[{ kind: 'corrupt', node: 'w1' }], 'worker w1 was killed by a corrupt fault'],
  [[{ kind: 'power-loss', node: 'w1' }], 'worker w1 lost power'],
  [[{ kind: 'disk', node: 'w1,w2', full: true }], 'workers w1 w2 have a disk fault'],
  [
    [
      { kind: 'disk', node: 'w1', full: true },
      { kind: 'disk', node: 'w1', delayMs: 9 },
    ],
    'worker w1 has a disk fault',
  ],
  [[{ kind: 'clock', node: 'w2', offsetMs: 9 }], 'worker w2 has a clock fault'],
  [[{ kind: 'pause', node: 'w1', unit: 'db.service' }], 'worker w1 has db.service paused'],
  [[cut('w1')], 'worker w1 is cut off'],
  [[cut('w1,w2')], 'workers w1 w2 are cut off'],
  [
    [{ kind: 'refuse', links: linksBetween(['w1'], ['w2', 'client'], { oneWay: true }) }],
    'worker w1 has a link fault',
  ],
  [
    [{ kind: 'refuse', links: linksBetween(['w2', 'client'], ['w1'], { oneWay: true }) }],
    'worker w1 has a link fault',
  ],
  [[cut('w1', 'n2')], 'worker w1 has a link fault'],
  [[cut('w1', 'w2')], 'workers w1 w2 have a link fault'],
  [[cut('client', 'w2')], 'worker w2 has a link fault'],
  [[{ kind: 'refuse', links: [{ from: 'n1', to: 'w1' }] }], 'worker w1 has a link fault'],
  [[{ kind: 'refuse', links: [{ from: 'w1', to: 'w2' }] }], 'workers w1 w2 have a link fault'],
])('says nothing about quorum after a fault on workers (%#)', ([faults, expected]) => {
  expect(headline({ faults })).toBe(`DEGRADED ${expected} · 3 of 3 central nodes up`);
});

it.for<[string, Scenario, string]>([
  [
    'a worker beside a single member',
    { names: ['n1', 'w1'], faults: [kill('w1')] },
    'DEGRADED worker w1 is killed · 1 of 1 central nodes up',
  ],
  [
    'a worker that was stopped without a fault',
    { nodes: { w1: { state: 'stopped' } } },
    'DEGRADED worker w1 is stopped · 3 of 3 central nodes up',
  ],
  [
    'a damaged worker',
    { nodes: { w1: { damage: { kind: 'start', cause: 'x' } } } },
    'DEGRADED worker w1 is damaged · 3 of 3 central nodes up',
  ],
  [
    "a worker's service",
    { nodes: { w1: { problems: [stopped] } } },
    'DEGRADED fleet does not work on w1 · 3 of 3 central nodes up',
  ],
  [
    'a worker and a member',
    { faults: [kill('n2,w1')] },
    'DEGRADED worker w1 is killed · 2 of 3 central nodes · one more failure loses quorum',
  ],
  [
    'a worker, and a member without a fault',
    { faults: [kill('w1')], nodes: { n2: { raft: null } } },
    'DEGRADED worker w1 is killed · 2 of 3 central nodes · one more failure loses quorum',
  ],
  [
    'a worker, and the clock of a member',
    { faults: [kill('w1'), { kind: 'clock', node: 'n2,w2', offsetMs: 9 }] },
    'DEGRADED worker w1 is killed · worker w2 has a clock fault · 3 of 3 central nodes · can lose 1 more',
  ],
  [
    'a worker, and a link between members',
    { faults: [kill('w1'), cut('n2', 'n3')] },
    'DEGRADED worker w1 is killed · 3 of 3 central nodes · can lose 1 more',
  ],
  [
    'a worker on the side of the minority',
    { faults: [cut('n3,w1')] },
    'DEGRADED worker w1 is cut off · 2 of 3 central nodes · one more failure loses quorum',
  ],
  [
    'a worker and a majority',
    { faults: [kill('n2,n3,w1')] },
    'NO QUORUM 1 of 3 central nodes reachable (n1) · writes are impossible · worker w1 is killed',
  ],
  [
    'a worker and a slow member',
    { faults: [kill('w1')], nodes: { n3: slow } },
    'DEGRADED worker w1 is killed · 2 of 3 central nodes · slow to respond: n3 · writes are possible',
  ],
  [
    'an isolated member',
    { faults: [cut('n3')] },
    'DEGRADED 2 of 3 central nodes · one more failure loses quorum',
  ],
  [
    'isolated clients',
    { faults: [cut('client')] },
    'DEGRADED 3 of 3 central nodes · can lose 1 more',
  ],
  ['a stopped cluster', { faults: [{ kind: 'stop', node: allNames.join() }] }, 'STOPPED c'],
  [
    'links among some workers',
    { names: [...allNames, 'w3', 'w4'], faults: [cut('w1', 'w2,w3')] },
    'DEGRADED workers w1 w2 w3 have a link fault · 3 of 3 central nodes up',
  ],
  [
    'a worker and the discovery service',
    { faults: [kill('w1'), { kind: 'discovery' }] },
    'DEGRADED worker w1 is killed · 3 of 3 central nodes · can lose 1 more',
  ],
  [
    'a worker and a slow leader',
    { faults: [kill('w1')], nodes: { n1: { slowToAnswer: true } } },
    'DEGRADED worker w1 is killed · 3 of 3 central nodes · slow to respond: n1 · writes are possible',
  ],
  [
    'a stopped worker and a slow member',
    { nodes: { w1: { state: 'stopped' }, n3: slow } },
    'DEGRADED worker w1 is stopped · 2 of 3 central nodes · slow to respond: n3 · writes are possible',
  ],
  [
    "a worker and a member's disk",
    { faults: [kill('w1')], nodes: { n2: { disk: { problem: 'full', path: '/d' } } } },
    'DEGRADED the disk of n2 is full · worker w1 is killed · 2 of 3 central nodes · one more failure loses quorum',
  ],
  ['a healthy cluster', {}, 'HEALTHY can lose 1 of 3 central nodes'],
  [
    'two members',
    { names: ['n1', 'n2'] },
    'HEALTHY 2 of 2 central nodes · one failure loses quorum (fault tolerance needs 3)',
  ],
  ['one member', { names: ['n1'] }, 'HEALTHY can lose 0 of 1 central nodes, since writes need n1'],
  [
    'a limit',
    { nodes: { n1: { problems: [{ ...stopped, isLimit: true }] } } },
    'HEALTHY can lose 1 of 3 central nodes',
  ],
  [
    'a quick status',
    { status: { isQuick: true } },
    'HEALTHY can lose 1 of 3 central nodes · services not checked',
  ],
  [
    'recovering services',
    { nodes: { n1: { unconfirmed: [stopped] }, w1: { unconfirmed: [stopped] } } },
    'HEALTHY can lose 1 of 3 central nodes · fleet not confirmed on n1 w1',
  ],
  [
    'a failed check',
    { nodes: { n1: { problems: [uncheckedProblem('units', notObserved('x')), stopped] } } },
    'DEGRADED fleet does not work on n1 · units could not be checked on n1 · 3 of 3 central nodes · can lose 1 more',
  ],
  ['a slow member', { nodes: { n3: slow } }, 'SLOW TO ANSWER n3 · writes are possible'],
  [
    'a slow half',
    { names: ['n1', 'n2'], nodes: { n2: slow } },
    'SLOW TO ANSWER n2 · unknown whether writes are possible',
  ],
  [
    'a slow and a removed member',
    { names: ['n1', 'n2', 'n3', 'n4'], nodes: { n3: slow, n4: { removed: true, raft: null } } },
    'SLOW TO ANSWER n3 · writes are possible',
  ],
  [
    'a slow member and a service',
    { nodes: { n3: slow, n1: { problems: [stopped] } } },
    'DEGRADED fleet does not work on n1 · slow to respond: n3 · writes are possible',
  ],
  [
    'a slow member and an alarm',
    { nodes: { n3: slow }, status: { alarms: [{ alarm: 'X', memberId: '1', node: null }] } },
    'DEGRADED alarm X: raised by etcd · slow to respond: n3',
  ],
  [
    'a slow member and a fault',
    { nodes: { n3: slow }, faults: [cut('client', 'n1')] },
    'DEGRADED 2 of 3 central nodes · slow to respond: n3 · writes are possible',
  ],
  [
    'a slow and a silent member',
    { nodes: { n2: { raft: null }, n3: slow } },
    'DEGRADED 1 of 3 central nodes · slow to respond: n3 · unknown whether writes are possible',
  ],
  [
    'an unreachable member',
    { nodes: { n3: unreachable } },
    'UNREACHABLE Corral cannot reach n3 · writes are possible',
  ],
  [
    'an unreachable and a slow member',
    { nodes: { n2: slow, n3: unreachable } },
    'UNREACHABLE Corral cannot reach n3 · slow to respond: n2 · unknown whether writes are possible',
  ],
  [
    'a leader that reaches half of the members',
    { names: ['n1', 'n2'], faults: [cut('n1', 'n2')] },
    'DEGRADED the leader cannot reach a majority · writes are impossible',
  ],
  [
    'an election',
    { nodes: { n1: candidate, n2: candidate } },
    'NO QUORUM 3 of 3 central nodes reachable (n1 n2 n3) · an election is in progress',
  ],
  [
    'a slow member without a leader',
    { faults: [kill('n2')], nodes: { n1: candidate, n3: slow } },
    'NO QUORUM 1 of 3 central nodes reachable (n1) · there is currently no leader',
  ],
  [
    'a member that has never started',
    {
      names: ['n1', 'n2'],
      nodes: { n2: { unstarted: true, raft: null } },
      status: { state: 'degraded' },
    },
    'DEGRADED 1 of 2 central nodes · writes work, but real etcd would block them until the new member starts',
  ],
])('describes %s', ([, scenario, expected]) => {
  expect(headline(scenario)).toBe(expected);
});

it('gives the reason for a failed check', () => {
  const problems = [uncheckedProblem('mounts', notObserved('exit code 1'))];
  const nodes = [nodeStatus('n1', { problems })];

  expect(describeProblems({ nodes })).toEqual(['mounts on n1 could not be checked: exit code 1']);
  expect(summarizeProblems({ nodes })).toEqual(['mounts could not be checked on n1']);
});

it('reports each problem once, after the unreachable members and before the limits', () => {
  const limit = { service: 'docker.service', cause: 'cannot run', isLimit: true } as const;
  const waiting = { service: 'fleet.service', cause: 'waiting for x' };
  const nodes = [
    nodeStatus('n1', { problems: [limit, stopped] }),
    nodeStatus('n2', { ...unreachable, problems: [stopped, waiting] }),
  ];
  const summaries = [
    'Corral cannot reach n2, which does not respond',
    'fleet.service on n1 n2 is stopped',
    'fleet.service on n2 is waiting for x',
  ];

  expect(reportProblems(nodes).map(({ summary }) => summary)).toEqual([
    ...summaries,
    'docker.service on n1 cannot run',
  ]);
  expect(describeProblems({ nodes })).toEqual(summaries);
});
