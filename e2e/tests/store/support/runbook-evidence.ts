// Finds out from inside a node what the cluster really looks like, and compares `corral status` with that.
// Assumes the default ports, and uses nothing from the status except the nodes' names and addresses.
import { request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import { json } from 'node:stream/consumers';
import type { ClusterStatus } from '@corral/cluster';
import { expect } from 'vitest';
import type { DefaultCluster } from '../../../support/default-cluster.js';

type Member = { readonly id: string; readonly peerURLs: readonly string[] };
type SelfStats = { readonly id: string; readonly state: string };
type RunningMember = SelfStats & {
  readonly node: string;
  readonly clientScheme: string;
  readonly peerUrl: string;
};

export type Evidence = {
  /** etcd's own member list. Undefined if no member runs. */
  readonly list: readonly Member[] | undefined;
  readonly running: readonly RunningMember[];
  readonly acceptsWrites: boolean;
};

/** No runbook changes this node's role. */
const observerNode = 'w2';

/**
 * Prints a line for each of the addresses in its arguments that runs a member, and one for the result of a write.
 * Only a member listens on the peer port: a proxy would pass on the statistics of another node.
 */
const probeScript = `
[ ! -d /etc/ssl/etcd ] || identity='--cert /etc/ssl/etcd/cert.pem --key /etc/ssl/etcd/key.pem'
get() { curl $identity --silent --fail --insecure --noproxy '*' --max-time "\${limit:-10}" "$@" | tr -d '\\n' | grep .; }
for address; do
  for peer in http https ''; do [ -n "$peer" ] && get "$peer://$address:2380/version" >/dev/null && break; done
  [ -n "$peer" ] || continue
  for scheme in http https; do
    self=$(get "$scheme://$address:2379/v2/stats/self") || continue
    url=$scheme://$address:2379
    printf 'member\\t%s\\t%s\\t%s\\t%s\\t%s\\n' "$address" $scheme $peer "$self" "$(get "$peer://$address:2380/members")"
    break
  done
done
[ -z "$url" ] || ! limit=1 get -X PUT -d value=1 "$url/v2/keys/probe" >/dev/null || echo written`;

export async function collectEvidence(
  cluster: DefaultCluster,
  nodes: readonly { readonly name: string; readonly address: string }[],
): Promise<Evidence> {
  const addresses = nodes.map(({ address }) => address);
  const output = await cluster.corral(
    'exec',
    observerNode,
    '--',
    'sh',
    '-c',
    probeScript,
    'sh',
    ...addresses,
  );
  const rows = output
    .split('\n')
    .filter((line) => line.startsWith('member\t'))
    .map((line) => line.split('\t'));
  const running = rows.map(([, address, clientScheme = '', peerScheme, self = '']) => ({
    ...(JSON.parse(self) as SelfStats),
    node: nodes.find((node) => node.address === address)?.name ?? '',
    clientScheme,
    peerUrl: `${peerScheme}://${address}:2380`,
  }));
  const listText = rows[0]?.[5];
  return {
    list: listText === undefined ? undefined : parseMemberList(listText),
    running,
    acceptsWrites: /^written$/m.test(output),
  };
}

/** The peer API writes IDs as 64-bit numbers, which `JSON.parse` would round. */
function parseMemberList(text: string): readonly Member[] {
  const toHex = (_: string, digits: string): string => `"id":"${BigInt(digits).toString(16)}"`;
  return JSON.parse(text.replace(/"id":(\d+)/g, toHex)) as readonly Member[];
}

export async function expectStatusToMatch(
  status: ClusterStatus,
  evidence: Evidence,
): Promise<void> {
  const { list, running, acceptsWrites } = evidence;
  // As in real etcd, a member that has not started counts against the tolerance.
  const spareCount = Math.max(0, running.length - (Math.floor((list ?? []).length / 2) + 1));
  const isComplete = running.length === list?.length;
  expect({ state: status.state, tolerates: status.tolerates }).toEqual({
    state: acceptsWrites ? (isComplete ? 'healthy' : 'degraded') : 'no-quorum',
    tolerates: acceptsWrites ? spareCount : 0,
  });
  if (acceptsWrites)
    expect(status.leader).toBe(running.find(({ state }) => state === 'StateLeader')?.node);

  const memberNodes = status.nodes.filter(
    ({ role, observedRole = role, removed }) => observedRole === 'central' && removed !== true,
  );
  if (list !== undefined) {
    const ids = [
      ...memberNodes.map(({ memberId }) => memberId),
      ...(status.otherMembers ?? []).map(({ id }) => id),
    ];
    expect(new Set(ids)).toEqual(new Set(list.map(({ id }) => id)));
    expect(ids).toHaveLength(list.length);
  }

  const respondingNodes = memberNodes.filter(({ raft }) => raft !== null);
  expect(respondingNodes.map(({ name, memberId, peerUrls }) => [name, memberId, peerUrls])).toEqual(
    running.map(({ node, id, peerUrl }) => [node, id, [peerUrl]]),
  );
  for (const [index, { clientUrls, doorUrls = [], memberId }] of respondingNodes.entries()) {
    expect(clientUrls.map((url) => url.split(':')[0])).toContain(running[index]?.clientScheme);
    for (const url of [...clientUrls, ...doorUrls])
      expect(await fetchMemberId(url), url).toBe(memberId);
  }
}

/** Returns the ID of the member that responds at a URL on this machine. */
export function fetchMemberId(url: string): Promise<string> {
  const request = url.startsWith('https:') ? httpsRequest : httpRequest;
  const options = { agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(10_000) };
  return new Promise((resolve, reject) => {
    request(`${url}/v2/stats/self`, options, (response) => {
      json(response).then((self) => resolve((self as SelfStats).id), reject);
    })
      .on('error', reject)
      .end();
  });
}
