// Helpers for tests that send requests to a single member: they move the leadership, and read metrics.
import { ClusterError } from '@corral/kit';
import type { Etcd3Client } from '@corral/etcd-client/v3';
import type { ClusterWaiter } from '@corral/check';
import type { ClusterStatus, NodeStatus } from '../model/status/status.js';
import { httpProbe } from '../model/store-adapters/http-probe.js';
import type { Etcd3ClientOptions } from './store-clients.js';

export type MetricLabels = Readonly<Record<string, string>>;

type ClusterAccess = {
  readonly waitFor: ClusterWaiter<ClusterStatus>;
  etcd3(options: Etcd3ClientOptions): Promise<Etcd3Client>;
};

const requestTimeoutMs = 5_000;

/**
 * Transfers the leadership to `node`. Repeats the request until `node` is the leader, because an election may
 * interrupt a transfer.
 */
export async function moveLeader(cluster: ClusterAccess, node: NodeStatus): Promise<void> {
  if (node.memberId === null)
    throw new ClusterError('E_USAGE', `${node.name} cannot become the leader: it is not a member`);
  const targetId = BigInt(`0x${node.memberId}`);
  const transfer = async ({ leader }: ClusterStatus): Promise<true | undefined> => {
    if (leader === node.name) return true;
    if (leader === null) return undefined;
    await using etcd = await cluster.etcd3({ node: leader, timeoutMs: requestTimeoutMs });
    await etcd.call('moveLeader', { targetId }).catch(() => undefined);
    return undefined;
  };
  await cluster.waitFor.until(`the leadership to move to ${node.name}`, transfer, {
    within: '30s',
  });
}

export async function fetchMetrics({ name, clientUrls: [url] }: NodeStatus): Promise<string> {
  const response =
    url === undefined
      ? undefined
      : await httpProbe(`${url}/metrics`, { timeoutMs: requestTimeoutMs });
  if (response?.status === 200) return response.body;
  const reason = response === undefined ? 'no response' : `status ${response.status}`;
  throw new ClusterError('E_FAILED', `cannot read the metrics of ${name}: ${reason}`);
}

/** Adds up the samples of a metric that have all of `labels`. `text` is in Prometheus's text format. */
export function sumMetric(text: string, name: string, labels: MetricLabels): number {
  const wantedPairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  let sum = 0;
  for (const line of text.split('\n')) {
    const [, sampleName, pairs = '', value] = /^(\w+)(?:\{(.*)\})? (\S+)$/.exec(line) ?? [];
    if (sampleName === name && wantedPairs.every((pair) => `,${pairs}`.includes(`,${pair}`)))
      sum += Number(value);
  }
  return sum;
}
