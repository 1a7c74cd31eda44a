// Connects a test to one node. Unlike the clients for applications, these connections never retry or
// fail over, so they cannot hide what the node did.
import { toNodeName } from '@corral/check';
import type { NodeRef } from '@corral/check';
import { V3Client } from '@corral/etcd-client/testing';
import { ClusterError } from '@corral/kit';
import type { Cluster } from '../client/cluster.js';

/** Returns the client URL of a member or a worker. Link faults on `client` do not affect it. */
export async function getClientUrl(cluster: Cluster, node: NodeRef): Promise<string> {
  const [url] = (await cluster.resolve(node, { units: false })).clientUrls;
  if (url === undefined)
    throw new ClusterError('E_CONFIG', `${toNodeName(node)} has no client URL`);
  return url;
}

/** Opens one gRPC connection to a member or a worker. Dispose of it with `using`. */
export async function connectGrpc(cluster: Cluster, node: NodeRef): Promise<V3Client> {
  return new V3Client(await getClientUrl(cluster, node));
}
