// Creates etcd clients for a cluster, configured with the endpoints of its running nodes.
import { Etcd3Client } from '@corral/etcd-client/v3';
import { storeApis, toNodeName } from '@corral/check';
import type { NodeRef } from '@corral/check';
import type { ClusterPlan, Role } from '../model/plan/cluster-plan.js';
import type { ClusterStatus } from '../model/status/status.js';
import { urlsForClients } from '../model/status/targets.js';
import { checkServesV3 } from '../model/store-adapters/require-api.js';
import { servesV3 } from '../model/store-settings/v3-setting.js';
import { currentRole } from '../model/status/status.js';

export type ClientOptions = {
  /**
   * Connects only to nodes with this role. Defaults to both, since workers proxy v2 and v3 requests
   * to the members.
   */
  readonly role?: Role;
  /** Connects only to this node, which cannot be given by its role. */
  readonly node?: NodeRef;
  /** The timeout for one request, including all its retries. Defaults to 10,000. */
  readonly timeoutMs?: number;
};

export type Etcd3ClientOptions = ClientOptions & {
  readonly username?: string;
  readonly password?: string;
};

type StatusSummary = Pick<ClusterStatus, 'nodes' | 'leader'>;

type ConnectionOptions = { readonly endpoints: readonly string[]; readonly timeoutMs?: number };

const nodeByClient = new WeakMap<object, string>();

export function toConnectionOptions(
  { nodes }: Pick<ClusterStatus, 'nodes'>,
  { role, node: target, timeoutMs }: ClientOptions,
): ConnectionOptions {
  const nodeName = target === undefined ? undefined : toNodeName(target);
  const selected = nodes.filter(
    (node) =>
      (role === undefined || currentRole(node) === role) &&
      (nodeName === undefined ? node.removed !== true : node.name === nodeName),
  );
  const endpoints = selected.flatMap((node) => node.clientUrls.slice(0, 1));
  return { endpoints, ...(timeoutMs === undefined ? {} : { timeoutMs }) };
}

/** Returns one URL per node, for applications on the host. The leader's URL comes first. */
export function listEndpoints({ nodes, leader }: StatusSummary, role: Role): readonly string[] {
  return nodes
    .filter((node) => currentRole(node) === role && node.removed !== true)
    .sort((a, b) => Number(b.name === leader) - Number(a.name === leader))
    .flatMap((node) => urlsForClients(node).slice(0, 1));
}

/** Throws ClusterError E_CONFIG if the cluster's members are not configured to serve the v3 API. */
export function connectV3(
  plan: ClusterPlan,
  status: ClusterStatus,
  options: Etcd3ClientOptions,
): Etcd3Client {
  checkServesV3(plan);
  const { username, password } = options;
  const client = new Etcd3Client({ ...toConnectionOptions(status, options), username, password });
  if (options.node !== undefined) nodeByClient.set(client, toNodeName(options.node));
  return client;
}

/** Returns the node's name if `connectV3` created `client` for a single node. */
export function findClientNode(client: object): string | undefined {
  return nodeByClient.get(client);
}

const requestTimeoutMs = 2_000;

/**
 * Whether `path` exists as a v2 or a v3 key. In v3, it is looked up both with and without its
 * leading slash. Returns false if no member responds.
 */
export async function hasKey(
  plan: Pick<ClusterPlan, 'etcd' | 'nodes'>,
  { nodes }: ClusterStatus,
  path: string,
): Promise<boolean> {
  const endpoints = nodes.flatMap(({ clientUrls }) => clientUrls.slice(0, 1));
  const keys = [
    ['v2', path] as const,
    ...(servesV3(plan) ? [path, path.slice(1)].map((key) => ['v3', key] as const) : []),
  ];
  const results = await Promise.all(
    keys.map(async ([api, key]) => {
      const client = storeApis[api].connect({ endpoints, timeoutMs: requestTimeoutMs });
      const { outcome } = await client.perform(key, { kind: 'get', quorum: false });
      client.close();
      return outcome.kind === 'ok';
    }),
  );
  return results.includes(true);
}
