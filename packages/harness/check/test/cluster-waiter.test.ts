import { describe, expect, it } from 'vitest';
import { ClusterWaiter } from '../src/cluster-waiter.js';
import type { ClusterView, NodeView } from '../src/cluster-view.js';
import { FakeStore } from './support/fake-store.js';

/** Returns a running central node that follows no leader. */
function createNode(name: string, overrides: Partial<NodeView> = {}): NodeView {
  const raft = { role: 'candidate', term: 3, applied: 1 };
  return {
    name,
    role: 'central',
    state: 'running',
    clientUrls: [],
    raft,
    faults: [],
    ...overrides,
  };
}

function createStatus(leader: string | null, nodes: readonly NodeView[]): ClusterView {
  return { state: leader === null ? 'no-quorum' : 'healthy', leader, nodes };
}

/** Starts members n1, n2 and so on with the given contents. n1 is the leader. */
async function startMembers(
  ...contents: readonly Readonly<Record<string, string>>[]
): Promise<{ readonly stores: readonly FakeStore[]; readonly waiter: ClusterWaiter<ClusterView> }> {
  const stores = await Promise.all(contents.map(() => FakeStore.start()));
  const nodes = stores.map(({ url }, i) => createNode(`n${i + 1}`, { clientUrls: [url] }));
  for (const [i, content] of contents.entries()) {
    for (const [key, value] of Object.entries(content)) {
      stores[i]?.keys.set(key, { value, modifiedIndex: 4, createdIndex: 4 });
    }
  }
  return { stores, waiter: new ClusterWaiter(() => Promise.resolve(createStatus('n1', nodes))) };
}

describe('ClusterWaiter', () => {
  it('`leader()` waits for a leader other than the excluded node', async () => {
    const statuses = ['n1', null, 'n2'].map((leader) =>
      createStatus(leader, [createNode('n1'), createNode('n2')]),
    );
    const waiter = new ClusterWaiter(() =>
      Promise.resolve(statuses.shift() ?? createStatus('n2', [])),
    );

    expect((await waiter.leader({ not: createNode('n1') })).name).toBe('n2');
  });

  it.each<[string, readonly Partial<NodeView>[], ClusterView['otherMembers']]>([
    [
      'killed followers',
      [
        { state: 'killed', raft: null },
        { state: 'killed', raft: null },
      ],
      [],
    ],
    ['unstarted members', [], [{ raft: null }]],
  ])(
    '`leader()` ignores a leader that lacks a majority because of %s',
    async (_, others, otherMembers = []) => {
      const leader = createNode('n1', { raft: { role: 'leader', term: 3, applied: 1 } });
      const nodes = [leader, ...others.map((other, i) => createNode(`n${i + 2}`, other))];
      const statuses = [{ ...createStatus('n1', nodes), otherMembers }];
      const recovered = createStatus('n9', [createNode('n9')]);
      const waiter = new ClusterWaiter(() => Promise.resolve(statuses.shift() ?? recovered));

      expect((await waiter.leader()).name).toBe('n9');
    },
  );

  it.each<[string, Partial<NodeView>]>([
    ['isolates all members', { faults: ['no-leader'] }],
    ['cuts it off from a majority', { faults: ['cut:n1>n2', 'cut:n1>n3'] }],
    ['has moved the others to a later term', { raft: { role: 'leader', term: 2, applied: 1 } }],
  ])('`leader()` ignores a stale leader when a fault %s', async (_, overrides) => {
    const leaderRaft = { role: 'leader', term: 3, applied: 1 };
    const others = [createNode('n2'), createNode('n3')];
    const statuses = [
      createStatus('n1', [createNode('n1', { raft: leaderRaft, ...overrides }), ...others]),
      createStatus('n2', [
        createNode('n1'),
        createNode('n2', { raft: { ...leaderRaft, term: 4 } }),
        createNode('n3'),
      ]),
    ];
    const waiter = new ClusterWaiter(() =>
      Promise.resolve(statuses.shift() ?? createStatus(null, [])),
    );

    expect((await waiter.leader()).name).toBe('n2');
  });

  it('`leader()` accepts a leader that is cut off from only a minority', async () => {
    const raft = { role: 'leader', term: 3, applied: 1 };
    const nodes = [
      createNode('n1', { raft, faults: ['cut:n1>n2'] }),
      createNode('n2'),
      createNode('n3'),
    ];
    const waiter = new ClusterWaiter(() => Promise.resolve(createStatus('n1', nodes)));

    expect((await waiter.leader()).name).toBe('n1');
  });

  it('does not suggest quick failover for a full disk', async () => {
    const status = createStatus(null, [createNode('n1', { disk: { problem: 'full' } })]);
    const waiter = new ClusterWaiter(
      () => Promise.resolve(status),
      undefined,
      () => true,
    );

    await expect(waiter.healthy({ within: '10ms' })).rejects.toThrow(/^(?!.*failover).*disk/);
  });

  it("suggests `failover: 'quick'` if the timeout is shorter than an etcd election", async () => {
    const fetchStatus = (): Promise<ClusterView> =>
      Promise.resolve(createStatus(null, [createNode('n1')]));
    const advice =
      /current state: no-quorum, .* takes up to 2 s, .* failover: 'quick' in the cluster spec/;
    const etcdLikeWaiter = new ClusterWaiter(fetchStatus, undefined, () => true);

    await expect(etcdLikeWaiter.leader({ within: '10ms' })).rejects.toThrow(advice);
    await expect(new ClusterWaiter(fetchStatus).leader({ within: '10ms' })).rejects.not.toThrow(
      advice,
    );
  });

  it('batches concurrent waits into one new status fetch', async () => {
    let fetchCount = 0;
    const waiter = new ClusterWaiter(() => {
      fetchCount += 1;
      return Promise.resolve(createStatus(`n${fetchCount}`, [createNode(`n${fetchCount}`)]));
    });
    const first = waiter.leader();
    // Let the first fetch start. Later callers must not reuse it, because its result may be stale.
    await Promise.resolve();
    const others = Array.from({ length: 10 }, () => waiter.leader());

    expect((await first).name).toBe('n1');
    expect((await Promise.all(others)).map(({ name }) => name)).toEqual(Array(10).fill('n2'));
  });

  it('reports the state of each node on a timeout', async () => {
    const killed = createNode('n2', { state: 'killed', raft: null, faults: ['kill'] });
    const waiter = new ClusterWaiter(() =>
      Promise.resolve(createStatus(null, [createNode('n1'), killed])),
    );

    await expect(waiter.healthy({ within: '20ms' })).rejects.toMatchObject({
      code: 'E_TIMEOUT',
      message:
        'waited 20 ms for a healthy cluster; current state: no-quorum, ' +
        'n1 candidate term 3 applied 1, n2 killed (kill)',
    });
  });

  it('`converged()` waits for a lagging member to catch up', async () => {
    const { stores, waiter } = await startMembers({ '/a': '1' }, { '/a': '1' }, {});
    const converged = waiter.converged({ within: '5s' });
    stores[2]?.keys.set('/a', { value: '1', modifiedIndex: 4, createdIndex: 4 });

    expect((await converged).leader).toBe('n1');
  });

  it('`converged()` names the members whose data differs at the same index', async () => {
    const { waiter } = await startMembers({ '/a': '1' }, { '/a': '2' });

    await expect(waiter.converged({ within: '1s' })).rejects.toMatchObject({
      code: 'E_DIVERGED',
      message: expect.stringMatching(
        /^members have different data at the same index 0: n1 \w{8}, n2 \w{8}$/,
      ) as string,
    });
  });

  it('`converged()` reports a lasting difference without waiting for its timeout', async () => {
    const { waiter } = await startMembers({ '/a': '1' }, { '/a': '2' });

    await expect(waiter.converged({ within: '1h' })).rejects.toMatchObject({ code: 'E_DIVERGED' });
  });

  it("`roles()` waits until every voter follows the leader's term", async () => {
    const member = (name: string, role: string, term: number): NodeView =>
      createNode(name, { raft: { role, term, applied: 1 } });
    const statuses = [
      createStatus('n1', [
        member('n1', 'leader', 3),
        member('n2', 'follower', 2),
        member('n3', 'follower', 3),
      ]),
      createStatus('n2', [
        member('n1', 'follower', 4),
        member('n2', 'leader', 4),
        member('n3', 'follower', 4),
      ]),
    ];
    const waiter = new ClusterWaiter(() =>
      Promise.resolve(statuses.shift() ?? createStatus(null, [])),
    );

    expect(await waiter.roles()).toEqual({ leader: 'n2', followers: ['n1', 'n3'] });
  });
});
