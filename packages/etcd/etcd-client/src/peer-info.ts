// Reads a cluster's membership from `GET /members` on a member's peer port. The member IDs in that
// response are JSON numbers that can exceed 2^53, so they are parsed as strings.
import type { DialOptions } from '@corral/kit';
import { ClientError } from './errors.js';
import { HttpTransport } from './http-transport.js';

type RemoteMember = {
  /** The member ID in hexadecimal, without leading zeros. */
  readonly id: string;
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
};

export type RemoteCluster = {
  readonly clusterId: string;
  readonly members: readonly RemoteMember[];
};

type FetchOptions = DialOptions & {
  /** Timeout for each peer. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal | undefined;
};

/**
 * Asks one peer after another for the cluster's membership, and returns the first response that
 * lists a member. Resolves to undefined if every peer fails or times out, or if `signal` aborts.
 */
export async function fetchCluster(
  peerUrls: readonly string[],
  options: FetchOptions,
): Promise<RemoteCluster | undefined> {
  for (const url of peerUrls) {
    if (options.signal?.aborted === true) return undefined;
    const cluster = await fetchClusterFromPeer(url, options).catch(() => undefined);
    if (cluster !== undefined && cluster.members.length > 0) return cluster;
  }
  return undefined;
}

async function fetchClusterFromPeer(url: string, options: FetchOptions): Promise<RemoteCluster> {
  const { timeoutMs, signal } = options;
  const transport = new HttpTransport({ ...options, dialTimeoutMs: timeoutMs });
  try {
    const result = await transport.exchange(url, {
      method: 'GET',
      path: '/members',
      timeoutMs,
      signal,
    });
    if (!result.ok) throw result.failure.error;
    const { headers, body } = result.answer;
    const clusterId = headers['x-etcd-cluster-id'];
    if (typeof clusterId !== 'string' || !/^[0-9a-f]{1,16}$/i.test(clusterId)) {
      throw new ClientError(
        'E_BAD_ANSWER',
        `the response from ${url}/members has no X-Etcd-Cluster-ID header`,
      );
    }
    return { clusterId, members: parseMembers(body) };
  } finally {
    transport.close();
  }
}

/** Parses the JSON array that the peer port serves, and converts the IDs to hexadecimal. */
export function parseMembers(text: string): RemoteMember[] {
  const quoted = text.replace(/"id":\s*(\d+)/g, '"id":"$1"');
  const parsed = JSON.parse(quoted) as {
    readonly id: string;
    readonly name?: string;
    readonly peerURLs?: readonly string[];
    readonly clientURLs?: readonly string[];
  }[];
  return parsed.map(({ id, name = '', peerURLs = [], clientURLs = [] }) => ({
    id: BigInt(id).toString(16),
    name,
    peerUrls: [...peerURLs].sort(),
    clientUrls: clientURLs,
  }));
}

/** Formats members as the JSON array that the peer port serves. The inverse of `parseMembers`. */
export function renderMembers(members: readonly RemoteMember[]): string {
  const items = members.map(({ id, name, peerUrls, clientUrls }) => {
    const rest = JSON.stringify({ peerURLs: peerUrls, name, clientURLs: clientUrls });
    return `{"id":${BigInt(`0x${id}`).toString()},${rest.slice(1)}`;
  });
  return `[${items.join(',')}]\n`;
}
