// Tests cluster-health when one member's client URL leads to another member.
import { connectionRefusedUrl } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { fakeMember, sendJson } from '../support/fakes.js';
import type { FakeMember } from '../support/fakes.js';
import { runCorralV2 } from '../support/etcdctl.js';

/** Starts member a1, which also responds at the client URL of member b2. `peerUrl` is b2's peer URL. */
async function memberWithSharedUrl(peerUrl: string): Promise<FakeMember> {
  const member: FakeMember = await fakeMember((response, { path }) => {
    const clientURLs = [member.url];
    const members = [
      { id: 'a1', name: 'a', peerURLs: [member.url], clientURLs },
      { id: 'b2', name: 'b', peerURLs: [peerUrl], clientURLs },
    ];
    if (path === '/v2/members') sendJson(response, 200, { members });
    else if (path === '/health') sendJson(response, 200, { health: 'true' });
    else if (path === '/v2/stats/self') sendJson(response, 200, { name: 'a', id: 'a1' });
    else sendJson(response, 200, { etcdserver: '2.3.8' });
  });
  return member;
}

it('reports a stopped member as unreachable when another one responds at its URL', async () => {
  const { url } = await memberWithSharedUrl(await connectionRefusedUrl());

  const result = await runCorralV2(['cluster-health'], { endpoints: url });

  expect(result).toEqual({
    stdout:
      `member a1 is healthy: got healthy result from ${url}\nmember b2 is unreachable: ` +
      `member a1 responds on ${url}\ncluster is degraded\n`,
    stderr: '',
    code: 5,
  });
});

it('reports a running member behind a shared address as healthy', async () => {
  const peer = await fakeMember((response) => sendJson(response, 200, { etcdserver: '2.3.8' }));
  const { url } = await memberWithSharedUrl(peer.url);

  const result = await runCorralV2(['cluster-health'], { endpoints: url });

  expect([result.code, result.stdout]).toEqual([
    0,
    expect.stringContaining('cluster is healthy\n'),
  ]);
});

it('does not treat a failed TLS handshake on the peer port as a dead member', async () => {
  const peer = await fakeMember((response) => sendJson(response, 200, {}));
  const { url } = await memberWithSharedUrl(peer.url.replace('http:', 'https:'));

  const result = await runCorralV2(['cluster-health'], { endpoints: url });

  expect([result.code, result.stdout]).toEqual([
    0,
    expect.stringContaining('cluster is healthy\n'),
  ]);
});
