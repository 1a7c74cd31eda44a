// Tests adding and removing members when the members API fails or rejects requests.
import type { RequestListener } from 'node:http';
import { issueCertificates } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { registerMember, unregisterMember } from '../../../src/daemon/controller/membership.js';
import type { NodePlan } from '../../../src/model/plan/cluster-plan.js';
import { planAddedNode } from '../../../src/model/planner/plan.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import type { ClusterStatus } from '../../../src/model/status/status.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { v3Adapter } from '../../../src/model/store-adapters/v3-adapter.js';
import { storeVariables } from '../../../src/model/store-settings/store-settings.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

const plan = testPlan({ name: 'm', central: 3 });
const newNode = planAddedNode(plan, 'central');

function healthyStatusAt(url: string, clusterPlan = plan): ClusterStatus {
  const raft = { role: 'leader', term: 2, commit: 1, applied: 1 } as const;
  const stopped = stoppedStatus(clusterPlan);
  const nodes = stopped.nodes.map((node) => ({
    ...node,
    state: 'running' as const,
    clientUrls: [url],
    raft,
  }));
  return { ...stopped, state: 'healthy', nodes, leader: 'n1' };
}

describe('adding a member', () => {
  // A new member refuses to start unless its initial cluster has the same size as the real one.
  it('lists even the members that are down in `ETCD_INITIAL_CLUSTER`', async () => {
    const members = [
      { id: 'a', name: 'one', peerURLs: ['http://10.0.0.1:2380'] },
      { id: 'b', name: 'dead', peerURLs: ['http://10.0.0.2:2380'] },
      { id: 'c', name: '', peerURLs: ['http://10.0.0.3:2380'] },
    ];
    const { url } = await serve((request, response) => {
      if (request.method === 'GET') response.end(JSON.stringify({ members }));
      else {
        request.setEncoding('utf8').on('data', (text: string) => {
          members.push({ id: 'd', name: '', ...(JSON.parse(text) as { peerURLs: string[] }) });
          response.writeHead(201).end('{}');
        });
      }
    });
    const status = healthyStatusAt(url);
    // The status has no member IDs, so the members can only come from the members API.
    const nodes = status.nodes.map((node) => ({ ...node, memberId: null }));

    const view = { status: { ...status, nodes }, faults: [], wallTime: 0 };
    const environment = await registerMember(newNode, view, v2Adapter);

    const peerUrl = environment['ETCD_INITIAL_ADVERTISE_PEER_URLS'] ?? '';
    expect(environment['ETCD_INITIAL_CLUSTER']?.split(',')).toEqual([
      'one=http://10.0.0.1:2380',
      'dead=http://10.0.0.2:2380',
      'c=http://10.0.0.3:2380',
      `n4=${peerUrl}`,
    ]);
    expect(environment['ETCD_NAME']).toBe('n4');
  });

  it('makes a new real etcd member listen on the custom peer port that it advertises', async () => {
    const text = '#cloud-config\ncoreos:\n  etcd2:\n    listen-peer-urls: http://0.0.0.0:12380\n';
    const cloudConfigs = { central: { file: 'own.yaml', text } };
    const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
    const etcdPlan = testPlan({ name: 'm', central: 3, cloudConfigs }, { etcd });
    const { url } = await serve((request, response) => {
      const isList = request.url?.endsWith('list') === true;
      response.end(isList ? '{"members":[]}' : '{"member":{"ID":"4"}}');
    });
    const view = { status: healthyStatusAt(url), faults: [], wallTime: 0 };

    const node = planAddedNode(etcdPlan, 'central');

    expect({ ...node.store, ...(await registerMember(node, view, v3Adapter)) }).toMatchObject({
      ETCD_INITIAL_ADVERTISE_PEER_URLS: 'http://n4.corral:12380',
      ETCD_LISTEN_PEER_URLS: `http://${newNode.address}:12380`,
    });
  });

  /** Plans a node whose cloud-config uses TLS on custom ports, with a certificate for `host`. */
  function planTlsNode(host: string): NodePlan {
    const { cert } = issueCertificates({ authorityName: 'ca', hosts: [host], now: 0 }).server;
    const text = `#cloud-config
write_files:
  - path: /etc/peer.pem
    content: ${JSON.stringify(cert)}
coreos:
  etcd2:
    peer-cert-file: /etc/peer.pem
    listen-client-urls: https://$private_ipv4:12379
    listen-peer-urls: https://$private_ipv4:12380
`;
    const cloudConfigs = { central: { file: 'tls.yaml', text } };
    return planAddedNode(testPlan({ name: 'm', central: 3, cloudConfigs }), 'central');
  }

  it("registers the URLs of the node's cloud-config", async () => {
    const { address } = newNode;
    const node = planTlsNode(address);
    const { url } = await serve(({ method }, response) => {
      response.writeHead(method === 'GET' ? 200 : 201).end('{"members":[]}');
    });
    const view = { status: healthyStatusAt(url), faults: [], wallTime: 0 };

    const environment = await registerMember(node, view, v2Adapter);

    expect(Object.fromEntries(storeVariables({ ...node, environment }) ?? [])).toMatchObject({
      ETCD_INITIAL_CLUSTER: `n4=https://${address}:12380`,
      ETCD_LISTEN_PEER_URLS: `https://${address}:12380`,
      ETCD_LISTEN_CLIENT_URLS: `https://${address}:12379`,
      ETCD_ADVERTISE_CLIENT_URLS: `https://${address}:12379`,
    });
  });

  it.each([
    ['has no peer certificates', () => newNode],
    [`is not for ${newNode.address}`, () => planTlsNode('10.0.0.1')],
  ])('sends no request to members with peer TLS if the node %s', async (reason, planNode) => {
    const requests: unknown[] = [];
    const { url } = await serve(({ method }, response) => {
      requests.push(method);
      response.writeHead(400).end();
    });
    const status = healthyStatusAt(url);
    const nodes = status.nodes.map((node) => ({ ...node, peerUrls: ['https://10.0.0.1:2380'] }));
    const view = { status: { ...status, nodes }, faults: [], wallTime: 0 };

    await expect(registerMember(planNode(), view, v2Adapter)).rejects.toThrow(reason);
    expect(requests).toEqual([]);
  });

  it('suggests starting the stopped member when the cluster rejects the request', async () => {
    const rejectAll: RequestListener = (_request, response) => {
      response.writeHead(500).end('etcdserver: unhealthy cluster');
    };
    const status = healthyStatusAt((await serve(rejectAll)).url);
    const nodes = status.nodes.map((node) =>
      node.name === 'n2' ? { ...node, state: 'stopped' as const, raft: null } : node,
    );
    const view = { status: { ...status, nodes }, faults: [], wallTime: 0 };

    await expect(registerMember(newNode, view, v2Adapter)).rejects.toMatchObject({
      message: 'the cluster refused a new member: etcdserver: unhealthy cluster',
      remedies: ['corral node start n2 -n m'],
    });
  });

  it('retries when the cluster rejects a new member because the existing ones connected too recently', async () => {
    const rejection = [
      500,
      '{"message":"unhealthy cluster: 1 connected for five seconds"}',
    ] as const;
    const { requests } = await addMember([[200, '{"members":[]}']], [rejection, rejection]);

    const post = 'POST /v2/members';
    expect(requests).toEqual([post, post, post, 'GET /v2/members']);
  });

  /**
   * Adds n4 through a fake members API, and returns the requests that the API received. The API
   * first sends `rejections`, then accepts n4 with the ID `d4`, then sends `laterResponses`.
   */
  async function addMember(
    laterResponses: readonly (readonly [status: number, body: string])[],
    rejections: typeof laterResponses = [],
  ): Promise<{ readonly requests: readonly string[]; readonly outcome: unknown }> {
    const requests: string[] = [];
    const responses = [
      ...rejections,
      [201, '{"id":"d4","name":"","peerURLs":[]}'] as const,
      ...laterResponses,
    ];
    const { url } = await serve((request, response) => {
      const [status, body] = responses[requests.length] ?? [500, 'too many requests'];
      requests.push(`${request.method ?? ''} ${request.url ?? ''}`);
      response.writeHead(status).end(body);
    });
    const view = { status: healthyStatusAt(url), faults: [], wallTime: 0 };
    const outcome: unknown = await registerMember(newNode, view, v2Adapter).catch(
      (thrown: unknown) => thrown,
    );
    return { requests, outcome };
  }

  /**
   * Tests repeat this response three times, because a request to list or remove members is tried on
   * all three members before it fails.
   */
  const busy = [503, 'busy'] as const;

  it('rolls back the new member if listing the members fails', async () => {
    const { requests, outcome } = await addMember([busy, busy, busy, [204, '']]);

    expect(requests.at(-1)).toBe('DELETE /v2/members/d4');
    expect(outcome).toMatchObject({
      message: "n4 cannot join: failed to list the cluster's members: busy",
    });
  });

  it('reports a leftover member and how to remove it when the rollback fails', async () => {
    const { outcome } = await addMember([busy, busy, busy, busy, busy, busy]);

    expect(outcome).toMatchObject({
      code: 'E_FAILED',
      message:
        "n4 cannot join: failed to list the cluster's members: busy. A member at " +
        `http://${newNode.address}:2380 is still registered, but will never start`,
      remedies: ['corral etcdctl -n m member remove d4'],
    });
  });

  it('asks another member for the member list when the first request fails', async () => {
    const { requests, outcome: environment } = await addMember([busy, [200, '{"members":[]}']]);

    expect(environment).toMatchObject({
      ETCD_INITIAL_CLUSTER: `n4=http://${newNode.address}:2380`,
    });
    expect(requests).toEqual(['POST /v2/members', 'GET /v2/members', 'GET /v2/members']);
  });
});

describe('removing a member', () => {
  /**
   * Removes n3 from a cluster of `central` members while n2 is down. The fake API rejects the first
   * two rounds of requests, as a cluster does right after a boot.
   */
  async function removeWithMemberDown(central: number): Promise<string> {
    const { nodes: nodePlans, ...rest } = testPlan({ name: 'm', central });
    const leavingNode = nodePlans[2]!;
    const members = [{ id: 'c', name: 'n3', peerURLs: [v2Adapter.getPeerUrl(leavingNode)] }];
    let rejectionsLeft = 2 * (central - 2);
    const { url } = await serve((request, response) => {
      if (request.method === 'GET') response.end(JSON.stringify({ members }));
      else if (rejectionsLeft-- > 0) response.writeHead(500).end('{"message":"unhealthy cluster"}');
      else response.writeHead(204).end();
    });
    const status = healthyStatusAt(url, { ...rest, nodes: nodePlans });
    const nodes = status.nodes.map((node) =>
      node.name === 'n2' ? { ...node, state: 'stopped' as const, raft: null } : node,
    );
    const view = { status: { ...status, nodes }, faults: [], wallTime: 0 };
    return unregisterMember(leavingNode, view, v2Adapter).then(
      () => 'removed',
      (error: unknown) => (error as Error).message,
    );
  }

  it('retries while another member is down, but only if a quorum would remain', async () => {
    expect(await removeWithMemberDown(5)).toBe('removed');
    expect(await removeWithMemberDown(3)).toBe(
      'the cluster refused to remove n3: unhealthy cluster',
    );
  });

  it('prefers the member ID in the status to a match by address', async () => {
    const node = plan.nodes[2]!;
    const members = [
      { id: 'a', name: 'other', peerURLs: [v2Adapter.getPeerUrl(node)] },
      { id: 'c', name: 'n3', peerURLs: ['https://renamed.example:2380'] },
    ];
    const removedPaths: unknown[] = [];
    const { url } = await serve((request, response) => {
      if (request.method === 'GET') return void response.end(JSON.stringify({ members }));
      removedPaths.push(request.url);
      response.writeHead(204).end();
    });
    const status = healthyStatusAt(url);
    const nodes = status.nodes.map((other) =>
      other.name === node.name ? { ...other, memberId: 'c' } : other,
    );

    await unregisterMember(
      node,
      { status: { ...status, nodes }, faults: [], wallTime: 0 },
      v2Adapter,
    );

    expect(removedPaths).toEqual(['/v2/members/c']);
  });

  it('fails the removal if the member list cannot be read', async () => {
    const { url } = await serve((_request, response) => response.writeHead(503).end('busy'));

    const view = { status: healthyStatusAt(url), faults: [], wallTime: 0 };

    await expect(unregisterMember(plan.nodes[2]!, view, v2Adapter)).rejects.toMatchObject({
      code: 'E_FAILED',
      message: "n3 cannot be removed: failed to list the cluster's members: busy",
    });
  });
});
