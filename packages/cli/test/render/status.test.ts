import { PassThrough } from 'node:stream';
import type {
  ClusterStatus,
  FaultRecord,
  FleetPlacement,
  FleetStatus,
  NodeStatus,
} from '@corral/cluster';
import { describe, expect, it } from 'vitest';
import type { Context } from '../../src/context/context.js';
import { renderStatus } from '../../src/render/status.js';
import type { StatusView } from '../../src/render/status.js';
import { nonInteractiveTerminal } from '../run-cli.js';

const context: Context = {
  streams: { stdout: () => undefined, stderr: () => undefined },
  terminal: nonInteractiveTerminal,
  ends: { stdin: undefined, stdout: new PassThrough(), stderr: new PassThrough() },
  folder: '/',
  environment: {},
  home: '/none',
  signal: new AbortController().signal,
  onLeave: () => undefined,
};

const node = (name: string, state: NodeStatus['state']): NodeStatus => ({
  name,
  role: 'central',
  state,
  address: '127.7.0.1',
  clientUrls: [],
  peerUrls: [],
  memberId: null,
  pid: null,
  container: null,
  hostname: name,
  root: null,
  raft: null,
  units: [
    { name: 'once.service', state: 'active', reason: 'completed' },
    { name: 'fleet.service', state: 'skipped', reason: 'not there yet' },
    { name: 'bad.service', state: 'failed', reason: 'exited with 1' },
  ],
  faults: [],
  dev: name === 'n1' ? { etcd2: '0123456789ab' } : {},
});

const leaderRaft = { role: 'leader', term: 2, commit: 5, applied: 5 } as const;

const status: ClusterStatus = {
  schema: 1,
  name: 'c',
  runtime: 'process',
  state: 'no-quorum',
  tolerates: 0,
  leader: null,
  discovery: { url: 'http://127.0.0.1:1', token: 't', size: 2 },
  nodes: [node('n1', 'running'), node('n2', 'killed')],
  timings: { total: 0, steps: [] },
};

it('lists failed and skipped units with their reasons, only for running nodes', () => {
  const text = renderStatus({ status, faults: [], wallTime: 0 }, context);

  const lines = text.split('\n').filter((line) => line.includes('.service'));
  expect(lines).toEqual([
    '  n1  fleet.service  skipped: not there yet',
    '  n1  bad.service  failed: exited with 1',
  ]);
});

it('groups the units of 50 workers, and names a restart loop beside the headline', () => {
  const workers = Array.from({ length: 50 }, (_, index): NodeStatus => ({
    ...node(`w${index + 1}`, 'running'),
    role: 'worker',
    userUnits: [
      {
        name: 'db.service',
        state: 'running',
        restarts: 0,
        ...(index === 2 && { restarts: 7, problem: 'restart-loop' }),
      },
    ],
  }));
  const nodes = [...status.nodes, ...workers];

  const text = renderStatus({ status: { ...status, nodes }, faults: [], wallTime: 0 }, context);

  expect(text).toMatch(/^NO QUORUM .* · db.service keeps restarting on w3\n/);
  expect(text).toContain(`application
  db.service  keeps restarting  7 restarts  w3
  db.service  running           0 restarts  w1 w2 w4..w50
`);
});

it('folds workers that are up and instances unless it is wide, and lists the exceptions', () => {
  const workers = Array.from({ length: 50 }, (_, index): NodeStatus => ({
    ...node(`w${index + 1}`, 'running'),
    role: 'worker',
    faults: index === 9 ? ['cut:w10>n1'] : [],
    userUnits: [index, index + 50].map((instance) => ({
      name: `web@${instance}.service`,
      state: instance === 99 ? 'failed' : 'running',
    })),
  }));
  const units = workers.flatMap(({ name: worker, userUnits = [] }) =>
    userUnits.map(({ name, state }) => {
      const places = [{ node: worker, active: 'active', sub: state }];
      return { name, wanted: 'launched', places } as const;
    }),
  );
  const nodes = [...status.nodes, ...workers];
  const view = {
    status: { ...status, nodes },
    faults: [],
    wallTime: 0,
    fleet: { nodes: [], units },
  };

  const text = renderStatus(view, context);

  expect(text.match(/^w\d+/gm)).toEqual(['w10']);
  expect(renderStatus({ ...view, fleet: null }, context))
    .toContain(`and 49 workers that are up: w1..w9 w11..w50; use -o wide to show all
application
  web@99.service            failed   -  w50
  web@*.service (99 units)  running  -  w1..w50
`);
  expect(text).toContain(`  n1 w1..w50  bad.service  failed: exited with 1
fleet
  web@99.service            failed on w50
  web@*.service (99 units)  running on w1..w50
`);
  expect(renderStatus(view, context, true).match(/^(w| {2}web@)\d+/gm)).toHaveLength(150);
});

it('lists a stopped worker as missing, with the command that starts it', () => {
  const worker = { ...node('w1', 'stopped'), role: 'worker' as const };
  const running = { ...node('n1', 'running'), raft: leaderRaft };
  const degraded = {
    ...status,
    state: 'degraded' as const,
    leader: 'n1',
    nodes: [running, worker],
  };

  const text = renderStatus({ status: degraded, faults: [], wallTime: 0 }, context);

  expect(text).toMatch(/^missing\n {2}w1 +stopped +fix: corral node start w1 -n c$/m);
  expect(text).not.toMatch(/^ {2}n1 .*fix:/m);
});

it('labels a learner and does not count it toward fault tolerance', () => {
  const [n1, n2, n3, n4] = ['n1', 'n2', 'n3', 'n4'].map((name) => ({
    ...node(name, 'running'),
    raft: { ...leaderRaft, role: 'follower' as const },
  })) as [NodeStatus, NodeStatus, NodeStatus, NodeStatus];
  const learner = { ...n4, raft: { ...n4.raft!, learner: true as const } };
  const nodes = [{ ...n1, raft: leaderRaft }, n2, n3, learner];
  const healthy = { ...status, state: 'healthy', tolerates: 1, leader: 'n1', nodes } as const;

  const text = renderStatus({ status: healthy, faults: [], wallTime: 0 }, context);

  expect(text).toContain('can lose 1 of 3 central nodes');
  expect(text).toMatch(/^ *n4 +learner +up/m);
});

describe('members that are not Corral nodes', () => {
  const raft = { ...leaderRaft, role: 'follower' } as const;
  const unreachableMember = {
    id: 'd4',
    name: 'n4',
    peerUrls: ['http://h:1'],
    clientUrls: [],
    raft: null,
  };
  const nodes = ['n1', 'n2', 'n3'].map((name) => ({ ...node(name, 'running'), units: [], raft }));
  const render = (overrides: Partial<ClusterStatus>): string =>
    renderStatus({ status: { ...status, nodes, ...overrides }, faults: [], wallTime: 0 }, context);

  it('are listed and counted as voting members', () => {
    const withLeader = {
      leader: 'n1',
      nodes: nodes.map((candidate) =>
        candidate.name === 'n1' ? { ...candidate, raft: leaderRaft } : candidate,
      ),
    };
    const degraded = render({
      ...withLeader,
      state: 'degraded',
      otherMembers: [unreachableMember],
    });
    const healthy = render({
      ...withLeader,
      state: 'healthy',
      tolerates: 1,
      otherMembers: [{ ...unreachableMember, raft }],
    });

    expect(degraded).toMatch(
      /^DEGRADED {2}3 of 4 voting members · one more failure loses quorum$/m,
    );
    expect(degraded).toMatch(
      /^1 more member that is not a node of this cluster: n4 \(no response\)$/m,
    );
    expect(healthy).toMatch(/^HEALTHY {2}can lose 1 of 4 voting members$/m);
    expect(healthy).toMatch(/^1 more member that is not a node of this cluster: n4$/m);
  });

  it('have their member ID in the wide format, like nodes', () => {
    const members = {
      nodes: nodes.map((member, i) => ({ ...member, memberId: `abc${i}` })),
      otherMembers: [unreachableMember],
    };
    const view = { status: { ...status, ...members }, faults: [], wallTime: 0 };

    const text = renderStatus(view, context, true);

    expect(text).toMatch(/^n2 .* abc1 /m);
    expect(text).toContain('n4 (member d4, no response)');
  });

  it('count toward the quorum, unless they are learners', () => {
    const remainingNodes = [node('n1', 'killed'), ...nodes.slice(1)];
    const learner = { ...unreachableMember, id: 'e5', name: '', learner: true } as const;

    const text = render({ nodes: remainingNodes, otherMembers: [unreachableMember, learner] });

    expect(text).toMatch(
      /^NO QUORUM {2}2 of 4 voting members reachable \(n2 n3\) · writes are impossible$/m,
    );
    expect(text).toMatch(
      /^2 more members .* cluster: n4 \(no response\), http:\/\/h:1 \(learner, no response\)$/m,
    );
  });
});

describe('members that are slow to respond', () => {
  const slowNode = (name: string): NodeStatus => ({
    ...node(name, 'running'),
    units: [],
    slowToAnswer: true,
  });
  const member = (name: string, role: 'leader' | 'follower'): NodeStatus => ({
    ...node(name, 'running'),
    units: [],
    raft: { ...leaderRaft, role },
  });
  const render = (state: ClusterStatus['state'], ...nodes: readonly NodeStatus[]): string => {
    const leader = nodes.find(({ raft }) => raft?.role === 'leader')?.name ?? null;
    return renderStatus(
      { status: { ...status, state, leader, nodes }, faults: [], wallTime: 0 },
      context,
    );
  };

  it.each([
    [
      [member('n1', 'leader'), member('n2', 'follower'), slowNode('n3')],
      'SLOW TO ANSWER  n3 · writes are possible',
    ],
    [
      [slowNode('n1'), slowNode('n2'), slowNode('n3')],
      'SLOW TO ANSWER  n1 n2 n3 · unknown whether writes are possible',
    ],
    [
      [member('n1', 'leader'), node('n2', 'killed'), slowNode('n3')],
      'DEGRADED  1 of 3 central nodes · slow to respond: n3 · unknown whether writes are possible',
    ],
  ])('are not reported as missing (case %#)', (nodes, headline) => {
    const text = render('degraded', ...nodes);

    expect(text.split('\n')[0]).toBe(headline);
    expect(text).toMatch(/^n3 +- +slow /m);
    expect(text).toContain('next: corral wait --for ready -n c');
    expect(text).not.toMatch(/^ {2}n3 .*fix:/m);
  });

  it('keep the headline from claiming that writes are impossible', () => {
    const text = render(
      'no-quorum',
      member('n1', 'follower'),
      node('n2', 'killed'),
      slowNode('n3'),
    );

    expect(text).toMatch(
      /^NO QUORUM {2}1 of 3 central nodes reachable \(n1\) · there is currently no leader$/m,
    );
  });
});

it('counts completed units as active and shows the hash of development code', () => {
  const text = renderStatus({ status, faults: [], wallTime: 0 }, context, true);

  expect(text).toMatch(/^NODE .* UNITS +DEV +FAULTS\n/m);
  expect(text).toMatch(/^n1 .* 1\/3 +etcd2 0123456789ab +-$/m);
  expect(text).toMatch(/^n2 .* 1\/3 +- +-$/m);
});

it('shows the hash of installed code only if it differs between nodes', () => {
  const renderWithCodes = (...codes: readonly string[]): string => {
    const nodes = codes.map((code, i) => ({ ...node(`n${i + 2}`, 'running'), code }));
    return renderStatus({ status: { ...status, nodes }, faults: [], wallTime: 0 }, context, true);
  };

  expect(renderWithCodes('a1', 'b2')).toMatch(/^n2 .* installed a1 +-\nn3 .* installed b2 +-$/m);
  expect(renderWithCodes('a1', 'a1')).not.toContain('installed');
});

describe('the status on an 80-column terminal', () => {
  const narrow = { ...context, terminal: { ...nonInteractiveTerminal, screen: true } };
  const cutLinks = ['n2', 'n3', 'w1', 'w2', 'w3'].flatMap((other) => [
    { from: 'n1', to: other },
    { from: other, to: 'n1' },
  ]);
  const faults: readonly FaultRecord[] = [
    { id: 1, spec: { kind: 'cut', links: cutLinks }, since: '1970-01-01T00:00:00Z', until: null },
    { id: 2, spec: { kind: 'kill', node: 'n2' }, since: '1970-01-01T00:00:00Z', until: null },
  ];
  const storeFields = { clientUrls: ['http://127.107.123.101:2379'], units: [] };
  const faultyStatus: ClusterStatus = {
    ...status,
    name: 'a-cluster-with-a-long-name-of-39-chars-x',
    nodes: [
      {
        ...node('n1', 'running'),
        ...storeFields,
        raft: { ...leaderRaft, commit: 1_234_567, applied: 1_234_567 },
        faults: cutLinks.map(({ from, to }) => `cut:${from}>${to}`),
      },
      { ...node('n2', 'killed'), ...storeFields, faults: ['kill'] },
      { ...node('n3', 'running'), ...storeFields, raft: { ...leaderRaft, role: 'follower' } },
    ],
  };
  const text = renderStatus({ status: faultyStatus, faults, wallTime: 12_000 }, narrow);

  it('fits every table row within the width and keeps the FAULTS column', () => {
    const rows = text.split('\n').filter((line) => !/fix:|next:/.test(line));

    expect(rows.filter((line) => line.length > 80)).toEqual([]);
    expect(text).toMatch(/^NODE .* FAULTS$/m);
    expect(text).toMatch(/^n1 .* cut:n1>n2 cut:n2>n1/m);
    expect(text).toMatch(/^n2 .* kill$/m);
    expect(text).toMatch(/^ {2}#1 +cut +n1:n2 .*… +12 s ago$/m);
  });

  it('does not truncate a suggested command', () => {
    expect(text).toMatch(/fix: corral fault heal 2 -n a-cluster-with-a-long-name-of-39-chars-x$/m);
  });
});

it('shows unit warnings only in wide output', () => {
  const warnings = ['/a.service:3: Foo= is ignored'];
  const units = [{ name: 'a.service', state: 'active' as const, warnings }];
  const view = { status: { ...status, nodes: [{ ...node('n1', 'running'), units }] }, faults: [] };
  const line = '  n1  a.service  warning: /a.service:3: Foo= is ignored';

  const lines = (isWide: boolean): string[] =>
    renderStatus({ ...view, wallTime: 0 }, context, isWide).split('\n');

  expect(lines(true)).toContain(line);
  expect(lines(false)).not.toContain(line);
});

describe('fleet units', () => {
  const placement = (name: string, sub: string): FleetPlacement => ({
    node: name,
    active: sub,
    sub,
  });
  const renderFleetLines = (fleet: StatusView['fleet']): readonly string[] => {
    const view = { status, faults: [], wallTime: 0, ...(fleet === undefined ? {} : { fleet }) };
    const lines = renderStatus(view, context).trimEnd().split('\n');
    const headerIndex = lines.indexOf('fleet');
    return headerIndex < 0 ? [] : lines.slice(headerIndex + 1);
  };

  it('are listed with their nodes, or with the reason why they are unscheduled', () => {
    const units: FleetStatus['units'] = [
      { name: 'a.service', wanted: 'launched', places: [placement('n1', 'running')] },
      {
        name: 'all.service',
        wanted: 'launched',
        places: [placement('n1', 'running'), placement('n2', 'running'), placement('w1', 'failed')],
      },
      { name: 'big.service', wanted: 'launched', places: [], why: 'no machine can take it' },
      { name: 'stored@.service', wanted: 'inactive', places: [] },
    ];

    expect(renderFleetLines({ nodes: ['n1'], units })).toEqual([
      '  a.service    running on n1',
      '  all.service  running on n1 n2, failed on w1',
      '  big.service  not scheduled: no machine can take it',
    ]);
  });

  it.each([
    [1, 'fleet reports the same', 'n1', 0],
    [2, 'they have restarted', 'n1', 2],
    [2, 'they also run where fleet does not know', 'n2', 0],
  ])('get %i rows if %s', (rowCount, _, fleetNode, restarts) => {
    const userUnits = [{ name: 'a.service', state: 'running', restarts }] as const;
    const nodes = [{ ...status.nodes[0]!, name: 'n1', userUnits }];
    const units = [
      { name: 'a.service', wanted: 'launched', places: [placement(fleetNode, 'running')] },
    ] as const;
    const view = {
      status: { ...status, nodes },
      faults: [],
      wallTime: 0,
      fleet: { nodes: [], units },
    };

    expect(renderStatus(view, context).match(/a\.service/g)).toHaveLength(rowCount);
  });

  it('come first if they run twice, with all their nodes', () => {
    const unit = { wanted: 'launched', places: [placement('w2', 'running')] } as const;
    const units = [
      { ...unit, name: 'a.service' },
      { ...unit, name: 'b.service', duplicatedOn: ['w1', 'w2'] },
    ];

    expect(renderFleetLines({ nodes: ['w2'], units })).toEqual([
      '  b.service  DUPLICATED: running on w1 w2, but should run on only one node',
      '  a.service  running on w2',
    ]);
  });

  it('are capped at 20 rows, and omitted if there are none', () => {
    const units = Array.from({ length: 25 }, (_, i) => {
      return { name: `a${i}.service`, wanted: 'launched', places: [] } as const;
    });

    expect(renderFleetLines({ nodes: ['n1'], units }).slice(20)).toEqual([
      '  and 5 more; use -o wide to show all',
    ]);
    expect(renderFleetLines({ nodes: ['n1'], units: [] })).toEqual([]);
    expect(renderFleetLines(undefined)).toEqual([]);
    expect(renderFleetLines(null)).toEqual([
      '  the store is unavailable, so units cannot be listed or scheduled',
    ]);
  });
});

describe('members that Corral cannot reach', () => {
  const unreachable = 'rejects TLS connections to https://n:2379';
  const nodes = ['n1', 'n2', 'n3'].map((name): NodeStatus => ({
    ...node(name, 'running'),
    units: [],
    slowToAnswer: true,
    unreachable,
  }));
  const view: StatusView = {
    status: { ...status, state: 'degraded', leader: null, nodes },
    faults: [],
    wallTime: 0,
  };

  it('are named with the cause and a remedy, and not as slow', () => {
    const text = renderStatus(view, context);

    expect(text).toMatch(/^UNREACHABLE {2}Corral cannot reach n1 n2 n3 · unknown whether writes/);
    expect(text).toMatch(/^n2 +- +unreachable /m);
    expect(text).toContain(
      `Corral cannot reach n2, which ${unreachable}\n    fix: keep a client URL`,
    );
    expect(text).not.toMatch(/slow|wait --for|missing/i);
  });
});
