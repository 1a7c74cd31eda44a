// Tests the dashboard's descriptions of faults, elections and cluster health.
import type { ClusterEvent, ElectionStep, ClusterEventData } from '@corral/cluster';
import { linksAmong, linksBetween } from '@corral/check/faults';
import type { Fault, FaultRecord } from '@corral/check';
import { describe, expect, it } from 'vitest';
import { buildHeadline } from '../../src/page/format/condition.js';
import { formatFaultLabel, formatEventTitle } from '@corral/cluster/events';
import { describeElection } from '../../src/page/format/election.js';
import { createStatus } from './support/status.js';

type Election = Extract<ClusterEvent, { readonly kind: 'election' }>;

function createEvents(
  ...entries: readonly (readonly [at: number, ClusterEventData])[]
): readonly ClusterEvent[] {
  return entries.map(([at, eventData], index) => ({ ...eventData, id: 100 + index, at }));
}

const steps: readonly ElectionStep[] = [
  { at: 1_017, node: 'n1', did: 'lost-leader', about: 'n2' },
  { at: 1_019, node: 'n3', did: 'lost-leader', about: 'n2' },
  { at: 1_021, node: 'n1', did: 'stood' },
  { at: 1_027, node: 'n3', did: 'voted', about: 'n1' },
  { at: 1_033, node: 'n1', did: 'won' },
];
const election: ClusterEventData = {
  kind: 'election',
  term: 8,
  leader: 'n1',
  before: 'n2',
  waitedMs: 33,
  steps,
};
const describeLast = (events: readonly ClusterEvent[]): string =>
  describeElection(events.at(-1) as Election, events);

describe('describeElection', () => {
  it('names the cause, the candidate, the voters and the write delay', () => {
    const events = createEvents(
      [500, { kind: 'fault', fault: 1, spec: { kind: 'pause', node: 'n3' } }],
      [600, { kind: 'healed', fault: 1, spec: { kind: 'pause', node: 'n3' } }],
      [1_000, { kind: 'fault', fault: 2, spec: { kind: 'kill', node: 'n2' } }],
      [1_033, election],
    );

    expect(describeLast(events)).toBe(
      'n2 was killed. n1 and n3 lost contact with it after 17 ms. n1 campaigned and n3 voted for it. ' +
        'Writes waited for 33 ms.',
    );
  });

  it('finds the cause of an election even if it was recorded after the election', () => {
    const killed = { kind: 'fault', fault: 1, spec: { kind: 'kill', node: 'n2' } } as const;
    const events = [
      { ...killed, id: 3, at: 1_000, tookMs: 400 },
      { ...election, id: 2, at: 1_033 },
    ];

    expect(describeLast(events)).toMatch(
      /^n2 was killed\. n1 and n3 lost contact with it after 17 ms\. /,
    );
  });

  it('counts from the end of a cause, as the wait of the writes does', () => {
    const killed = { kind: 'fault', fault: 1, spec: { kind: 'kill', node: 'n2' } } as const;
    const events = [
      { ...killed, id: 1, at: 970, tookMs: 30 },
      { ...election, id: 2, at: 1_033 },
    ];

    expect(describeLast(events)).toContain('lost contact with it after 17 ms');
  });

  it('ignores causes from before the previous election', () => {
    const events = createEvents(
      [500, { kind: 'fault', fault: 1, spec: { kind: 'kill', node: 'n2' } }],
      [600, { ...election, leader: 'n2', before: 'n1' }],
      [1_033, election],
    );

    expect(describeLast(events)).toMatch(/^n1 and n3 lost contact with n2\. /);
  });

  it('describes competing candidates and repeated campaigns', () => {
    const campaign = (at: number, node: string): ElectionStep => ({ at, node, did: 'stood' });
    const vote: ElectionStep = { at: 10, node: 'n3', did: 'voted', about: 'n1' };
    const contested: ClusterEventData = {
      ...election,
      steps: [campaign(1, 'n3'), campaign(2, 'n1'), campaign(9, 'n1'), vote],
    };

    expect(describeLast(createEvents([1_033, contested]))).toBe(
      'n3 campaigned and lost; n1 campaigned twice and won with votes from n3. Writes waited for 33 ms.',
    );
  });

  it('omits details that were not recorded', () => {
    const sparseElection: ClusterEventData = { ...election, waitedMs: null, steps: [] };

    expect(describeLast(createEvents([1_033, sparseElection]))).toBe('n1 became leader in term 8.');
    expect(describeLast(createEvents([1_033, { ...sparseElection, before: null }]))).toBe(
      'n1 was elected in term 8.',
    );
  });
});

describe('fault descriptions', () => {
  it.each<[Fault, string, string]>([
    [{ kind: 'kill', node: 'n2' }, 'n2 killed', 'n2 was killed'],
    [
      { kind: 'cut', links: linksBetween(['n2'], ['n1', 'n3']) },
      ...(['n2 ⇄ n1 and n3 cut', 'n2 was cut off from n1 and n3'] as const),
    ],
    [
      { kind: 'slow', links: [{ from: 'n1', to: 'n3' }], delayMs: 80, jitterMs: 20 },
      ...(['n1 → n3 slow, 80 to 100 ms', 'The link from n1 to n3 was slowed'] as const),
    ],
    [
      { kind: 'drop', links: linksBetween(['n1'], ['n3']), lossRatio: 0.3 },
      ...(['n1 ⇄ n3 loses 30%', 'The link between n1 and n3 was made lossy'] as const),
    ],
    [{ kind: 'discovery' }, 'discovery service down', 'The discovery service was taken down'],
  ])('formats the label and the event title for %j', (spec, title, description) => {
    expect(formatFaultLabel(spec)).toBe(title);
    const [event] = createEvents([1, { kind: 'fault', fault: 1, spec }]);
    expect(formatEventTitle(event!)).toBe(description);
  });
});

describe('buildHeadline', () => {
  const healthy = createStatus({ central: 3 });
  const since = '2026-01-01T00:00:00Z';
  const kill = (id: number, node: string): FaultRecord => ({
    id,
    spec: { kind: 'kill', node },
    since,
    until: null,
  });
  const withKilledNodes = (...names: readonly string[]) =>
    healthy.nodes.map((node) =>
      names.includes(node.name) ? { ...node, state: 'killed' as const, raft: null } : node,
    );
  const headline = (...[status, faults = []]: Parameters<typeof toStatusResponse>): string => {
    const { title, suffix } = buildHeadline(
      toStatusResponse(status, faults),
      Date.parse(since) + 12_000,
    );
    return `${title}${suffix}`;
  };
  const toStatusResponse = (status: typeof healthy, faults: readonly FaultRecord[] = []) => ({
    status,
    faults,
  });

  it("states the cluster's health and names the missing nodes", () => {
    expect(headline(healthy)).toBe('Healthy, can lose 1 of 3 central nodes');
    const degraded = {
      ...healthy,
      state: 'degraded',
      tolerates: 0,
      nodes: withKilledNodes('n2'),
    } as const;
    expect(headline(degraded, [kill(1, 'n2')])).toBe('Degraded: n2 killed');
  });

  it('mentions alarms and members that are waiting for quorum', () => {
    const alarms = ['a1', 'b2'].map((memberId) => ({ alarm: 'NOSPACE', memberId, node: null }));
    expect(headline({ ...healthy, state: 'degraded', alarms })).toBe('Degraded: alarm NOSPACE');
    const nodes = withKilledNodes('n2', 'n3').map((node) =>
      node.name === 'n1' ? { ...node, waitsForQuorum: true as const } : node,
    );
    expect(headline({ ...healthy, state: 'no-quorum', leader: null, nodes })).toBe(
      'No quorum: n1 waiting, n2 killed, n3 killed',
    );
  });

  it('names partitioned nodes and slow links', () => {
    const cut: FaultRecord = {
      id: 2,
      spec: { kind: 'cut', links: linksBetween(['n3'], ['n1', 'n2']) },
      since,
      until: null,
    };
    const noQuorum = {
      ...healthy,
      state: 'no-quorum',
      leader: null,
      nodes: withKilledNodes('n2'),
    } as const;
    expect(headline(noQuorum, [kill(1, 'n2'), cut])).toBe(
      'No quorum: n1 cut off, n2 killed, n3 cut off',
    );
    const split = { ...cut, spec: { kind: 'cut', links: linksAmong(['n1', 'n2', 'n3']) } } as const;
    expect(headline({ ...noQuorum, nodes: healthy.nodes }, [split])).toBe(
      'No quorum: n1 cut off, n2 cut off, n3 cut off',
    );

    const slow: FaultRecord = {
      id: 3,
      since,
      until: null,
      spec: { kind: 'slow', links: [{ from: 'n1', to: 'n3' }], delayMs: 80, jitterMs: 0 },
    };
    expect(headline({ ...healthy, state: 'degraded' }, [slow])).toBe(
      'Degraded: n1 → n3 slow, 80 ms',
    );
  });
});

it('names a full disk in the headline, but not a removed node', () => {
  const healthy = createStatus({ central: 3 });
  const overrides = [
    {},
    { disk: { problem: 'full', path: '/d' } },
    { removed: true, raft: null },
  ] as const;
  const nodes = healthy.nodes.map((node, i) => ({ ...node, ...overrides[i] }));
  const status = { ...healthy, nodes, state: 'degraded', tolerates: 0 } as const;

  expect(buildHeadline({ status, faults: [] }, 0)).toEqual({
    title: 'Degraded',
    suffix: ': n2 disk full',
    explanation: 'the disk of n2 is full · writes fail, or are about to',
  });
});

it('calls a node unchecked if one of its checks could not run', () => {
  const healthy = createStatus({ central: 3 });
  const problems = [{ service: 'units', cause: 'timed out', isUnchecked: true }] as const;
  const nodes = healthy.nodes.map((node) => (node.name === 'n2' ? { ...node, problems } : node));
  const status = { ...healthy, nodes, state: 'degraded' } as const;

  expect(buildHeadline({ status, faults: [] }, 0).suffix).toBe(': n2 unchecked');
});
