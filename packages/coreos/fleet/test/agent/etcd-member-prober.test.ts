import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { once } from 'node:events';
import type { MemberInfo } from '@corral/etcd-client';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { expect, it, onTestFinished } from 'vitest';
import { EtcdMemberProber } from '../../src/agent/etcd-member-prober.js';

type Stub = {
  readonly url: string;
  leaderStatus: () => number | undefined;
  members: readonly object[];
  stop(): Promise<void>;
};

/**
 * Starts a stub etcd member with this ID. It responds to /v2/members/leader with the HTTP status
 * that `leaderStatus` returns, or hangs if that is undefined.
 */
async function startStub(id: string): Promise<Stub> {
  const server = createServer((request, response) => {
    if (request.url === '/v2/stats/self') {
      response.end(`{"name":"s","id":"${id}"}`);
      return;
    }
    if (request.url === '/v2/members') {
      response.end(JSON.stringify({ members: stub.members }));
      return;
    }
    const status = stub.leaderStatus();
    if (status === undefined) return;
    response.statusCode = status;
    response.end(status === 503 ? '{"message":"During election"}' : '{}');
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const stub: Stub = {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    leaderStatus: () => 200,
    members: [],
    async stop() {
      server.closeAllConnections();
      if (server.listening) await new Promise((resolve) => server.close(resolve));
    },
  };
  onTestFinished(() => stub.stop());
  return stub;
}

function createStoreMembers(list: () => readonly MemberInfo[]): EtcdMemberProber {
  const etcd = { members: { list: () => Promise.resolve(list()) } };
  const members = new EtcdMemberProber({ etcd: etcd as never, connect: {}, timeoutMs: 2_000 });
  onTestFinished(() => members.close());
  return members;
}

const member = (id: string, ...clientUrls: readonly string[]): MemberInfo => {
  return { id, name: id, peerUrls: [], clientUrls };
};

it('distinguishes serving, leaderless, stopped and silent members', async () => {
  const stubs = await Promise.all(['a1', 'b2', 'c3', 'd4'].map(startStub));
  const [, follower, stopped, silent] = stubs;
  const members = createStoreMembers(() =>
    stubs.map(({ url }, i) => member(['a1', 'b2', 'c3', 'd4'][i]!, url)),
  );
  await members.refresh();

  follower!.leaderStatus = () => 503;
  await stopped!.stop();
  silent!.leaderStatus = () => undefined;

  expect(await members.probeAll()).toEqual(['has a leader', 'has no leader', 'refused', 'silent']);
});

it('counts the members that joined since the last refresh, once each', async () => {
  const [a, b, joined] = await Promise.all([startStub('a1'), startStub('b2'), startStub('c3')]);
  const members = createStoreMembers(() => [member('a1', a.url), member('b2', b.url)]);
  await members.refresh();

  for (const stub of [a, b]) {
    stub.members = [{ id: 'a1' }, { id: 'b2' }, { id: 'c3', clientURLs: [joined.url] }];
    stub.leaderStatus = () => 503;
  }

  expect(await members.probeAll()).toEqual(['has no leader', 'has no leader', 'silent']);
  expect(await members.probeAll()).toEqual(['has no leader', 'has no leader', 'has a leader']);
});

it('reports a member as refused only at a URL where it has responded before', async () => {
  const local = await startStub('a1');
  const members = createStoreMembers(() => [
    member('a1', local.url),
    member('b2', local.url),
    member('c3'),
    member('d4', refusedUrl),
  ]);
  const refusedUrl = await connectionRefusedUrl();
  await members.refresh();

  await local.stop();

  expect(await members.probeAll()).toEqual(['refused', 'silent', 'silent', 'silent']);
});
