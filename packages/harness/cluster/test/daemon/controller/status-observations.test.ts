// Tests that the status reports what the nodes and members respond, also if they change between two queries.
import { notObserved } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it, vi } from 'vitest';
import { DamageTracker } from '../../../src/daemon/controller/node-damage.js';
import { StatusCollector } from '../../../src/daemon/controller/status-collector.js';
import type { StatusCollectorOptions } from '../../../src/daemon/controller/status-collector.js';
import type { InspectOptions, NodeInfo } from '../../../src/model/runtime/runtime.js';
import { MembershipTracker } from '../../../src/model/status/membership-tracker.js';
import type { NoResponse } from '../../../src/model/store-adapters/http-probe.js';
import type {
  Member,
  RaftStatus,
  StoreAdapter,
} from '../../../src/model/store-adapters/store-adapter.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { storeUnit } from '../../../src/model/store-settings/store-unit.js';
import { MemoryNode, MemoryRuntime } from '../../support/memory-runtime.js';
import { testPlan } from '../../support/plan.js';

type Response = RaftStatus | NoResponse;

const plan = testPlan({ central: 3, workers: 1 });
const running: NodeInfo = { state: 'running', pid: 7, container: 'c', root: null, units: [] };
const app = { name: 'app.service', state: 'active' };
const active = { units: [app, { name: storeUnit, state: 'active' }] };
const inactive = { units: [app, { name: storeUnit, state: 'inactive' }] };
const progress = { term: 2, commit: 5, applied: 5 };

function statusOf(memberId: string, leaderId = 'n2'): RaftStatus {
  return { ...progress, role: memberId === leaderId ? 'leader' : 'follower', memberId, leaderId };
}

class ScriptedNode extends MemoryNode {
  override readonly clientUrls = [this.plan.name];
  /** The result of the inspection that starts each status. */
  info: Partial<NodeInfo> = {};
  onInspect: (options?: InspectOptions) => Partial<NodeInfo> = () => this.info;
  /** The options of all further inspections. */
  readonly inspections: (InspectOptions | undefined)[] = [];

  override inspect(options?: InspectOptions): Promise<NodeInfo> {
    this.inspections.push(options);
    return Promise.resolve({ ...running, ...this.onInspect(options) });
  }
}

/** A healthy cluster that n2 leads. A node's name is also its URL and its member ID. */
function createFixture(options: Partial<StatusCollectorOptions> = {}) {
  const clock = new ManualClock();
  const handles = plan.nodes.map((node) => new ScriptedNode(node));
  /** The next responses at each URL. */
  const responses: Record<string, Response[]> = {};
  const members = plan.nodes.slice(0, 3).map((node): Member => ({
    id: node.name,
    name: node.name,
    peerUrls: [v2Adapter.getPeerUrl(node)],
    clientUrls: [],
  }));
  const store = {
    ...v2Adapter,
    getRaftStatus: (url) => Promise.resolve(responses[url]?.shift() ?? statusOf(url)),
    listMembers: vi.fn<StoreAdapter['listMembers']>(() =>
      Promise.resolve({ kind: 'done', value: members }),
    ),
    listLearners: () => Promise.resolve([]),
  } satisfies StoreAdapter;
  const collector = new StatusCollector({
    runtime: new MemoryRuntime(),
    store,
    membership: new MembershipTracker(clock, store),
    damage: new DamageTracker(clock),
    clock,
    getPlan: () => plan,
    getTimings: () => ({ total: 0, steps: [] }),
    listWarnings: () => [],
    listFaults: () => [],
    findDiskFault: () => undefined,
    findPortProblem: () => undefined,
    ...options,
  });
  const collect = (isThorough?: boolean) =>
    collector.collect(
      handles,
      (handle) => Promise.resolve({ ...running, ...handles.find((node) => node === handle)?.info }),
      isThorough,
    );
  const collectN1 = async (isThorough?: boolean) => (await collect(isThorough)).nodes[0];
  return {
    collector,
    collect,
    collectN1,
    handles,
    n1: handles[0]!,
    w1: handles[3]!,
    responses,
    members,
    store,
  };
}

describe('a healthy cluster', () => {
  it('has no optional fields, and needs no further inspection', async () => {
    const { collect, handles } = createFixture();

    const status = await collect();

    expect(status).toMatchObject({
      state: 'healthy',
      leader: 'n2',
      discovery: null,
      isQuick: true,
    });
    for (const field of ['otherMembers', 'alarms', 'publishedPorts', 'notes'])
      expect(status).not.toHaveProperty(field);
    const { address, hostname } = plan.nodes[0]!;
    expect(status.nodes[0]).toStrictEqual({
      ...running,
      name: 'n1',
      role: 'central',
      address,
      hostname,
      clientUrls: ['n1'],
      peerUrls: [],
      memberId: 'n1',
      pid: null,
      raft: { role: 'follower', ...progress },
      faults: [],
      dev: {},
    });
    expect(status.nodes[3]?.raft).toBeNull();
    await collect(true);
    expect(handles.flatMap(({ inspections }) => inspections)).toEqual([]);
  });

  it('reports its discovery, notes and published ports', async () => {
    const publishedPorts = [80, 81].map((port) => ({ node: 'w1', port, hostPort: port }));
    const { collect } = createFixture({
      runtime: Object.assign(new MemoryRuntime(), {
        discovery: { url: 'd' },
        notes: () => ['a note'],
      }),
      getPlan: () => ({ ...plan, publishedPorts }),
      findPortProblem: ({ port }) => (port === 81 ? 'in use' : undefined),
    });

    const status = await collect();

    expect(status).toMatchObject({ discovery: { url: 'd', size: 3 }, notes: ['a note'] });
    expect(status.publishedPorts).toStrictEqual([
      publishedPorts[0],
      { ...publishedPorts[1], problem: 'in use' },
    ]);
  });
});

describe('the status of a node', () => {
  it('has what its runtime and its member report', async () => {
    const { collect, n1, responses } = createFixture({ listWarnings: () => ['first'] });
    Object.assign(n1, { doorUrls: ['proxy'], plan: { ...n1.plan, observedRole: 'central' } });
    n1.info = { container: null, code: 'abc', warnings: ['second'], units: [app] };
    responses['n1'] = [
      { ...statusOf('n1'), waitsForQuorum: true, alarms: [{ alarm: 'NOSPACE', memberId: 'n1' }] },
    ];

    const { nodes, alarms } = await collect();

    expect(alarms).toMatchObject([{ alarm: 'NOSPACE', node: 'n1' }]);
    expect(nodes[0]).toMatchObject({
      observedRole: 'central',
      doorUrls: ['proxy'],
      pid: 7,
      code: 'abc',
      warnings: ['first', 'second'],
      waitsForQuorum: true,
      userUnits: [{ name: 'app.service', state: 'running' }],
    });
  });

  it.for([
    [true, 'running', false, true],
    [true, 'running', true, undefined],
    [true, 'stopped', false, undefined],
    [false, 'running', false, undefined],
  ] as const)(
    'if thorough is %s, and it is %s with current code %s, predates the build: %s',
    async ([isThorough, state, isCurrent, expected]) => {
      const { collectN1, n1 } = createFixture();
      Object.assign(n1, { info: { state }, runsInstalledCode: () => isCurrent });

      expect((await collectN1(isThorough))?.predatesBuild).toBe(expected);
    },
  );

  it.for([
    ['stalled', false, ['damage', 'disk', 'disk', 'damage']],
    ['failed', true, ['', 'disk', 'disk', '']],
  ] as const)(
    'blames a %s disk on running members, and damage only without another cause',
    async ([problem, isError, expected]) => {
      const { collect, handles, n1 } = createFixture({
        findDiskFault: () => ({ fault: 1, remedy: 'corral fault heal 1', problem, isError }),
      });
      for (const node of handles)
        node.info = { isGone: true, state: node === n1 ? 'killed' : 'running' };

      const { nodes } = await collect();

      expect(nodes.map((node) => ['disk', 'damage'].filter((key) => key in node).join())).toEqual(
        expected,
      );
    },
  );

  it('has no member if the node is down', async () => {
    const { collect, handles } = createFixture();
    for (const node of handles) node.info = { state: 'stopped' };

    expect(await collect()).toMatchObject({
      leader: null,
      nodes: handles.map(() => ({ raft: null })),
    });
  });

  it('excuses a member that is behind after a disturbance', async () => {
    const { collector, collect, responses } = createFixture();
    responses['n1'] = [{ ...statusOf('n1'), commit: 1, applied: 1 }, 'none'];

    collector.startRecoveryPeriod();

    expect((await collect(true)).state).toBe('healthy');
  });
});

describe('a member without a response', () => {
  it.for([
    ['running', true],
    ['paused', undefined],
  ] as const)('whose node is %s after the timeout is slow: %s', async ([state, isSlow]) => {
    const { collectN1, n1, responses } = createFixture();
    responses['n1'] = ['late'];
    n1.onInspect = () => ({ state });

    const node = await collectN1();

    expect([node?.state, node?.slowToAnswer]).toEqual([state, isSlow]);
    expect(n1.inspections).toEqual([{ units: false }]);
  });

  it.for([
    [['n1'], 'none', 'is running, but does not respond at n1'],
    [['n1'], 'rejected', 'rejects TLS connections to n1'],
    [[], 'none', 'listens on no client URL'],
  ] as const)(
    'at %j is unreachable if its unit is active: %s',
    async ([clientUrls, response, text]) => {
      const { collectN1, n1, responses } = createFixture();
      responses['n1'] = [response, response];
      Object.assign(n1, { clientUrls, onInspect: () => active });

      expect((await collectN1())?.unreachable).toContain(text);
      expect(n1.inspections).toEqual([{ units: true }, { units: true, fresh: true }]);
    },
  );

  it.for<readonly [string, Partial<NodeInfo>[], Response, object]>([
    ['was stopped', [inactive, active], 'none', { raft: null }],
    ['has just stopped', [active, inactive], 'none', { raft: null }],
    ['has just been killed', [active, { ...active, state: 'killed' }], 'none', { state: 'killed' }],
    ['has just started', [active, active], statusOf('n1'), { raft: progress }],
    ['is slow', [active, active], 'late', { slowToAnswer: true }],
  ])('is not unreachable if it %s', async ([, [cached, fresh], retry, expected]) => {
    const { collectN1, n1, responses } = createFixture();
    responses['n1'] = ['none', retry];
    n1.onInspect = (options) => (options?.fresh === true ? fresh : cached) ?? {};

    const node = await collectN1();

    expect(node).toMatchObject(expected);
    expect(node).not.toHaveProperty('unreachable');
  });

  it.for([1, 2])('is found at the URL that inspection %i reveals', async (count) => {
    const { collectN1, n1, responses } = createFixture();
    Object.assign(responses, { n1: ['none', 'none'], moved: [statusOf('n1')] });
    n1.onInspect = () => {
      if (n1.inspections.length === count) n1.clientUrls[0] = 'moved';
      return active;
    };

    expect(await collectN1()).toMatchObject({ raft: progress });
    expect(n1.inspections).toHaveLength(count);
  });
});

describe('a node whose role may have changed', () => {
  it("is inspected if it responds as another node's member", async () => {
    const { collect, n1, responses } = createFixture();
    await collect();
    responses['n1'] = [statusOf('n3')];
    n1.onInspect = () => active;

    await collect();

    expect(n1.inspections).toEqual([{ units: true }]);
  });

  it('is inspected if it is a worker for which a member was added', async () => {
    const { collect, w1, members } = createFixture();
    members.push({
      id: 'new',
      name: 'w1',
      peerUrls: [v2Adapter.getPeerUrl(w1.plan)],
      clientUrls: [],
    });
    w1.onInspect = () => active;

    expect((await collect()).otherMembers).toMatchObject([{ id: 'new' }]);
    await collect();

    expect(w1.inspections).toEqual([{ units: true }]);
  });
});

describe('a failed check', () => {
  it('of the member list is reported on the leader', async () => {
    const { collect, store } = createFixture();
    store.listMembers.mockResolvedValue(undefined);

    const { nodes } = await collect(true);

    expect(nodes.filter(({ problems }) => problems !== undefined)).toMatchObject([{ name: 'n2' }]);
  });

  it('of the member list is reported on the first node if the leader is external', async () => {
    const { collect, store, members } = createFixture();
    members.push({ id: 'x', name: 'x', peerUrls: [], clientUrls: ['x'] });
    store.getRaftStatus = (url) => Promise.resolve(statusOf(url, 'x'));
    expect((await collect(true)).state).toBe('healthy');
    store.listMembers.mockResolvedValue(undefined);

    expect((await collect(true)).nodes[0]?.problems).toMatchObject([{ service: 'member list' }]);
  });

  it.for([
    ['problems', { name: 'docker.service', state: 'failed' }, false],
    ['unconfirmed', { name: 'fleet.service', state: 'activating' }, true],
  ] as const)(
    'of the member list keeps the other entries in `%s`',
    async ([field, unit, isFinal]) => {
      const { collector, collect, store, handles } = createFixture();
      handles[1]!.info = { units: [unit] };
      store.listMembers.mockResolvedValue({ kind: 'refused', reason: 'no user', isFinal });
      collector.startRecoveryPeriod();

      const { nodes } = await collect(true);

      expect(nodes[1]?.[field]).toMatchObject([{ service: unit.name }, { service: 'member list' }]);
    },
  );

  it.for<readonly [string, Partial<NodeInfo>]>([
    ['is down', { state: 'killed' }],
    ['has a failed service', { units: [{ name: 'fleet.service', state: 'failed' }] }],
  ])('is not retried if another node %s', async ([, info]) => {
    const { collect, n1, handles } = createFixture();
    n1.info = { missingUnits: notObserved('timed out') };
    handles[2]!.info = info;

    expect((await collect(true)).state).toBe('degraded');
    expect(n1.inspections).toEqual([]);
  });
});
