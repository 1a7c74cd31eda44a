// Clients, workloads, commands and assertions for a running cluster.
import assert from 'node:assert/strict';
import { checkHistory } from '@corral/history-checker';
import type {
  Cluster,
  ClusterStatus,
  NodeStatus,
  OperationCounts,
  Workload,
  WorkloadOptions,
} from '@corral/cluster';
import { EtcdClient } from '@corral/etcd-client';
import { poll, systemClock } from '@corral/kit';

/** Requests per second, low enough to leave CPU time for nodes that are starting. */
const pinnedClientRate = 20;
/**
 * Requests per second. An unpinned client must see no errors when a member stops, so the higher
 * rate keeps its connections busy: a member closes idle ones without notice, which can race with
 * the next request.
 */
const unpinnedClientRate = 30;
/** With three members, this gives each member one client, so stopping any member affects a client. */
const unpinnedClientCount = 3;

/** Creates a v2 client whose endpoints are the given nodes (default: all nodes). The caller closes it. */
export async function createClient(
  cluster: Cluster,
  nodes?: readonly string[],
  timeoutMs = 10_000,
): Promise<EtcdClient> {
  const status = await cluster.status({ units: false });
  const selected = status.nodes.filter((node) => nodes?.includes(node.name) ?? true);
  return connect(selected, timeoutMs);
}

/**
 * Starts a workload. If `pinnedNodes` is given, each listed node gets one client that uses only
 * that node. Otherwise, every client knows all central nodes. The workload stops when the cluster
 * is reset or removed.
 */
export async function startWorkload(
  cluster: Cluster,
  pinnedNodes?: readonly string[],
  options: WorkloadOptions = {},
): Promise<Workload> {
  const clients = pinnedNodes?.length ?? unpinnedClientCount;
  const workload = cluster.workload({
    timeoutMs: 10_000,
    clients,
    rate: clients * (pinnedNodes === undefined ? unpinnedClientRate : pinnedClientRate),
    ...(pinnedNodes === undefined ? {} : { through: pinnedNodes }),
    ...options,
  });
  await workload.start();
  return workload;
}

/** Waits until every running central node has `value` at the v2 key `key`. */
export async function expectReplicated(
  cluster: Cluster,
  key: string,
  value: string,
  timeoutMs = 10_000,
): Promise<void> {
  const { nodes } = await cluster.status({ units: false });
  const members = nodes.filter(({ role, state }) => role === 'central' && state === 'running');
  for (const member of members) {
    const client = connect([member], 10_000);
    const hasValue = async (): Promise<true | undefined> => {
      const response = await client.keys.get(key).catch(() => undefined);
      return response?.node.value === value ? true : undefined;
    };
    try {
      await poll(hasValue, { clock: systemClock, what: `${key} on ${member.name}`, timeoutMs });
    } finally {
      client.close();
    }
  }
}

/**
 * Stops the workload and asserts that its history is linearizable. The history ends with reads of
 * the written keys, so a lost write fails the check.
 */
export async function expectNoDataLoss(workload: Workload): Promise<OperationCounts> {
  const verdict = checkHistory(await workload.stop(20_000));
  assert.equal(verdict.kind, 'linearizable', JSON.stringify(verdict));
  assert.ok(workload.counts.acknowledged > 0, 'nothing was acknowledged');
  return workload.counts;
}

/**
 * Runs ping with `args` on a container node. Returns NaN without a reply. Without `-U`, ping uses the
 * time at which the kernel received the reply, which is before the delay of that direction.
 */
export async function measureRoundTripMs(
  cluster: Cluster,
  name: string,
  ...args: readonly string[]
): Promise<number> {
  const { stdout } = await cluster.exec(name, ['ping', '-Un', '-c1', '-W20', ...args]);
  return Number(/time=([\d.]+) ms/.exec(stdout)?.[1]);
}

/** Polls with a check that runs programs on nodes. Without long pauses, that would occupy a whole core. */
export function pollNodes<T>(
  what: string,
  check: () => Promise<T | undefined>,
  timeoutMs = 60_000,
): Promise<T> {
  return poll(check, {
    clock: systemClock,
    what: `waiting for ${what}`,
    timeoutMs,
    intervalMs: 200,
    intervalMaxMs: 1_000,
  });
}

/** Sends SIGKILL to a node's etcd process, and leaves the rest of the node running. */
export async function killMember(cluster: Cluster, name: string): Promise<void> {
  const { pid } = await cluster.resolve(name);
  if (pid !== null) process.kill(pid, 'SIGKILL');
  else await cluster.exec(name, ['systemctl', 'kill', '-s', 'SIGKILL', 'etcd2.service']);
}

export async function readMemberLog(cluster: Cluster, name: string, lines = 200): Promise<string> {
  const access = cluster.access(await cluster.resolve(name, { units: false }), process.env);
  return (await access.lastLines('etcd2.service', lines)).join('\n');
}

/** The leader comes first. */
export function centralNodeNames(status: ClusterStatus): string[] {
  const names = status.nodes.filter((node) => node.role === 'central').map((node) => node.name);
  return names.sort((a, b) => Number(b === status.leader) - Number(a === status.leader));
}

function connect(nodes: readonly NodeStatus[], timeoutMs: number): EtcdClient {
  return new EtcdClient({ endpoints: nodes.map((node) => node.clientUrls[0] ?? ''), timeoutMs });
}
