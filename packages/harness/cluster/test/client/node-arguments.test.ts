// Tests that each function of the library that takes a node accepts every form in which another returns one.
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { DaemonClient } from '../../src/client/daemon-client.js';
import { UnitLogs, isSettled, linksBetween } from '../../src/index.js';
import type { Cluster, NodePlan, NodeStatus } from '../../src/index.js';
import { captureOutput } from '../../src/nodes/access/run-on-host.js';
import { restartAndWaitForLeader, waitUntilLeaderless } from '../../src/testing/failover-steps.js';
import { connectGrpc, getClientUrl } from '../../src/testing/node-connections.js';
import { healBySnapshot, saveSnapshots } from '../../src/testing/raft-snapshots.js';
import { RecordedWatch } from '../../src/testing/recorded-watch.js';
import { callUnchecked, createMemoryCluster } from '../support/memory-cluster.js';

type Node = string | NodeStatus | NodePlan;
type Call = (cluster: Cluster, node: Node) => unknown;

const wait = { within: 1 };
const service = { add: () => Promise.resolve(), read: () => Promise.resolve([]) };

/** The in-memory cluster has no stores, so many of these calls fail, with an error that names the node. */
const calls: Readonly<Record<string, Call>> = {
  resolve: (cluster, node) => cluster.resolve(node),
  resolveAll: (cluster, node) => cluster.resolveAll([node, 'n3']),
  linkEnd: (cluster, node) => cluster.linkEnd(node),
  act: (cluster, node) => cluster.act(node, 'restart'),
  inject: (cluster, node) => cluster.inject({ kind: 'kill', node }),
  'inject with links': (cluster, to) =>
    cluster.inject({ kind: 'cut', links: [{ from: 'n1', to }] }),
  checkFault: (cluster, node) => cluster.checkFault({ kind: 'kill', node: [node] }),
  heal: (cluster, node) => cluster.heal({ node }),
  kill: (cluster, node) => cluster.kill(node),
  pause: (cluster, node) => cluster.pause([node, 'n3']),
  powerLoss: (cluster, node) => cluster.powerLoss(node, { seed: 1 }),
  corrupt: (cluster, node) => cluster.corrupt(node, { seed: 1 }),
  changeIp: (cluster, node) => cluster.changeIp(node),
  slowDisk: (cluster, node) => cluster.slowDisk(node, { delayMs: 1 }),
  fillDisk: (cluster, node) => cluster.fillDisk(node),
  failDisk: (cluster, node) => cluster.failDisk(node),
  shiftClock: (cluster, node) => cluster.shiftClock(node, { offsetMs: 1 }),
  partition: (cluster, node) => cluster.partition(node, ['n1', 'n3']),
  slow: (cluster, node) => cluster.slow('n1', node, { delayMs: 1 }),
  refuse: (cluster, node) => cluster.refuse([node], 'n1'),
  resetConnections: (cluster, node) => cluster.resetConnections('n1', [node]),
  drop: (cluster, node) => cluster.drop(node, 'n1', { lossRatio: 0.5 }),
  isolate: (cluster, node) => cluster.isolate(node),
  settle: (cluster, lost) => cluster.settle({ lost, withinMs: 0 }),
  moveLeader: (cluster, node) => cluster.moveLeader(node),
  metric: (cluster, node) => cluster.metric(node, 'up'),
  dev: (cluster, node) => cluster.dev({ component: 'kv-raft', text: undefined, nodes: [node] }),
  removeNode: (cluster, node) => cluster.removeNode(node),
  client: (cluster, node) => cluster.client({ node }),
  etcd3: (cluster, node) => cluster.etcd3({ node }),
  workload: (cluster, node) => cluster.workload({ through: [node] }).start(),
  exec: async (cluster, node) => {
    await cluster.kill('n2');
    return cluster.exec(node, 'true');
  },
  published: (cluster, node) => cluster.published(node, 80),
  access: (cluster, node) => cluster.access(node, {}).logPlace.replace(cluster.folder, ''),
  via: (cluster, node) => cluster.recordingClient().via(node).tryGet('key'),
  'waitFor.leader': (cluster, not) => cluster.waitFor.leader({ not, ...wait }),
  UnitLogs: async (cluster, node) => {
    const logs = new UnitLogs(cluster, {
      unit: 'a',
      nodes: [node],
      follow: false,
      environment: {},
    });
    await logs.more();
    return logs.accesses.map((access) => access.node);
  },
  linksBetween: (_, node) => linksBetween([node], ['n1']),
  isSettled: async (cluster, node) => isSettled(await cluster.status(), node),
  getClientUrl,
  connectGrpc,
  'RecordedWatch.open': (cluster, node) =>
    RecordedWatch.open(cluster, node, { api: 'v3', directory: '/a' }),
  waitUntilLeaderless: (cluster, node) => waitUntilLeaderless(cluster, [node]),
  restartAndWaitForLeader: (cluster, node) => restartAndWaitForLeader(cluster, [node]),
  saveSnapshots: (cluster, node) => saveSnapshots(cluster, { members: [node] }),
};

/** These calls need a real node to finish, so only their rejection of an invalid node is tested here. */
const longCalls: Readonly<Record<string, Call>> = {
  'waitFor.unit': (cluster, nodes) => cluster.waitFor.unit('db', { nodes }),
  'waitFor.port': (cluster, node) => cluster.waitFor.port(node, 80),
  healBySnapshot,
};

/** Runs `call` on a new cluster, and returns its outcome and the requests that changed the cluster. */
async function observe(call: Call, getNode: (cluster: Cluster) => Node | Promise<Node>) {
  const { cluster } = await createMemoryCluster();
  const node = await getNode(cluster);
  const daemonCalls = vi.spyOn(DaemonClient.prototype, 'call').mockClear();
  let outcome: string | undefined;
  try {
    outcome = JSON.stringify(await call(cluster, node), (key, value: unknown) =>
      key === 'since' || key === 'at' ? undefined : value,
    );
  } catch (error) {
    outcome = String(error).replace(/\d+ ms/, '');
  }
  const requests = daemonCalls.mock.calls.filter(([name]) => name !== 'status');
  return { outcome, requests: requests.map(([name, params]) => [name, params]) };
}

describe.for(Object.entries(calls))('%s', ([, call]) => {
  it('treats the status and the plan of a node like its name', async () => {
    const byName = await observe(call, () => 'n2');

    expect(await observe(call, (cluster) => cluster.resolve('leader'))).toEqual(byName);
    expect(await observe(call, (cluster) => cluster.plan.nodes[1]!)).toEqual(byName);
  });
});

it.for(Object.entries({ ...calls, ...longCalls }))(
  '%s rejects what is not a node',
  async ([, call]) => {
    const { outcome } = await observe(call, () => ({ host: 'n2' }) as unknown as Node);

    expect(outcome).toMatch(/expected .*a node/);
  },
);

it.for([
  [null, 'not null'],
  [Promise.resolve('n1'), 'not a promise: await it first'],
  [{ node: 'n1' }, "not { node: 'n1' }"],
] as const)('says what it got in place of a node: %o', async ([node, message]) => {
  const { cluster } = await createMemoryCluster();

  await expect(callUnchecked(cluster, 'kill', node)).rejects.toMatchObject({
    code: 'E_CONFIG',
    message: expect.stringContaining(message) as unknown,
  });
});

it('passes the names of its nodes to the calls of a service workload', async () => {
  const { cluster } = await createMemoryCluster();
  const nodes = new Set<unknown>();
  const load = cluster.workload({
    ...service,
    nodes: await cluster.resolveAll('n1,n2'),
    add: (_, { node }) => Promise.resolve(nodes.add(node)),
    rate: 100,
  });
  onTestFinished(() => load.halt());

  await load.start();

  await expect.poll(() => [...nodes].sort()).toEqual(['n1', 'n2']);
});

it("uses a node's current state when `access` gets only its name", async () => {
  const { cluster } = await createMemoryCluster();
  const access = cluster.access('n2', {});

  await cluster.kill('n2');

  await expect(access.run(['true'], captureOutput().stdio)).rejects.toThrow('n2 is killed');
  expect(() => cluster.access('leader', {})).toThrow('access() needs the full name of a node');
});
