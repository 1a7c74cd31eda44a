// Tests the error responses that clients get when the member cannot execute their requests. The
// backend is a stub.
import { describe, expect, it } from 'vitest';
import type { MemberRejection, RequestFailure } from '../../../../src/member/common/backend.js';
import { sendRawRequest, get } from '../../../support/api/exchange.js';
import { serveBackend } from '../../../support/api/fake-backend.js';

const failureCases: readonly (readonly [RequestFailure, string])[] = [
  ['E_RAFT_TIMEOUT', 'etcdserver: request timed out'],
  [
    'E_RAFT_TIMEOUT_LEADER_FAILED',
    'etcdserver: request timed out, possibly due to previous leader failure',
  ],
  [
    'E_RAFT_TIMEOUT_CONNECTION_LOST',
    'etcdserver: request timed out, possibly due to connection lost',
  ],
  ['E_RAFT_NO_LEADER', 'etcdserver: no leader'],
  ['E_RAFT_STOPPED', 'etcdserver: server stopped'],
  ['E_RAFT_CANCELLED', 'etcdserver: request cancelled'],
  ['E_RAFT_TOO_MANY_REQUESTS', 'etcdserver: too many requests'],
  ['E_DISK_FULL', 'etcdserver: no space'],
];

describe('a request that fails in the member', () => {
  it.each(failureCases)(
    'returns 500 with code 300 and the cause for %s',
    async (failure, cause) => {
      const outcome = { ok: false, failure } as const;
      await using server = await serveBackend({
        write: () => Promise.resolve(outcome),
        readBarrier: () => Promise.resolve(outcome),
      });

      const written = await sendRawRequest(server.url, {
        method: 'PUT',
        path: '/v2/keys/a?value=1',
      });
      const read = await get(server.url, '/v2/keys/a?quorum=true');

      const body = `{"errorCode":300,"message":"Raft Internal Error","cause":"${cause}","index":0}\n`;
      expect([written.status, written.body]).toEqual([500, body]);
      expect([read.status, read.body]).toEqual([500, body]);
      expect(written.headers['x-etcd-index']).toBe('0');
    },
  );

  it('returns 503 for E_RAFT_REMOVED, to show that it was not executed', async () => {
    await using server = await serveBackend({
      write: () => Promise.resolve({ ok: false, failure: 'E_RAFT_REMOVED' }),
    });

    const response = await sendRawRequest(server.url, {
      method: 'PUT',
      path: '/v2/keys/a?value=1',
    });

    expect(response.status).toBe(503);
    expect(response.body).toContain('"cause":"etcdserver: server stopped"');
  });

  it('returns a generic 500 for an internal error, and logs the details', async () => {
    await using server = await serveBackend({
      write: () => Promise.reject(new Error('secret detail')),
    });

    const response = await sendRawRequest(server.url, {
      method: 'PUT',
      path: '/v2/keys/a?value=1',
    });

    expect([response.status, response.body]).toEqual([500, 'Internal Server Error\n']);
    expect(server.log.lines.at(-1)).toMatchObject({
      level: 'error',
      fields: { error: 'secret detail' },
    });
  });
});

describe('a rejected membership change', () => {
  const rejectionCases: readonly (readonly [MemberRejection, number, string])[] = [
    [{ kind: 'id-exists' }, 409, 'etcdserver: ID exists'],
    [{ kind: 'peer-url-exists' }, 409, 'etcdserver: peerURL exists'],
    [{ kind: 'not-found' }, 404, 'No such member: ab'],
    [{ kind: 'removed' }, 500, 'Member permanently removed: ab'],
    [{ kind: 'unsafe', reason: 'two are down' }, 500, 'two are down'],
    [{ kind: 'failed', failure: 'E_RAFT_NO_LEADER' }, 500, 'etcdserver: no leader'],
  ];

  it.each(rejectionCases)(
    'maps %j to status %d and message %j',
    async (rejection, status, message) => {
      const requestedIds: string[] = [];
      await using server = await serveBackend({
        updateMember: (id) => {
          requestedIds.push(id);
          return Promise.resolve({ ok: false, refusal: rejection });
        },
      });

      const response = await sendRawRequest(server.url, {
        method: 'PUT',
        path: '/v2/members/AB',
        headers: { 'Content-Type': 'application/json' },
        body: '{"peerURLs":["http://127.0.0.1:1"]}',
      });

      expect([response.status, response.body]).toEqual([status, JSON.stringify({ message })]);
      expect(requestedIds).toEqual(['ab']);
    },
  );

  it('returns 410 when deleting a member that was already removed', async () => {
    await using server = await serveBackend({});

    const response = await sendRawRequest(server.url, {
      method: 'DELETE',
      path: '/v2/members/00ab',
    });

    expect([response.status, response.body]).toEqual([
      410,
      '{"message":"Member permanently removed: ab"}',
    ]);
  });
});

describe('a member without a leader', () => {
  it('reports the missing leader on its status endpoints, but still serves reads', async () => {
    await using server = await serveBackend({});

    const responses = await Promise.all(
      ['/v2/members/leader', '/v2/stats/leader', '/health', '/version', '/v2/keys'].map((path) =>
        get(server.url, path),
      ),
    );

    expect(responses.map(({ status, body }) => [status, body])).toEqual([
      [503, '{"message":"During election"}'],
      [403, '{"message":"not current leader"}'],
      [503, '{"health":"false"}\n'],
      [200, '{"etcdserver":"2.3.8","etcdcluster":"not_decided"}'],
      [200, '{"action":"get","node":{"dir":true}}\n'],
    ]);
  });

  it('reports itself unhealthy even if the read barrier never completes', async () => {
    await using server = await serveBackend({ readBarrier: () => new Promise(() => undefined) });

    const response = await get(server.url, '/health');

    expect(response.status).toBe(503);
  });

  it('reports its stats with an empty leader, and omits zero rates', async () => {
    await using server = await serveBackend({});

    const response = await get(server.url, '/v2/stats/self');

    expect(response.body).toBe(
      '{"name":"n","id":"a1","state":"StateFollower","startTime":"1970-01-01T00:00:00Z",' +
        '"leaderInfo":{"leader":"","uptime":"0s","startTime":"0001-01-01T00:00:00Z"},' +
        '"recvAppendRequestCnt":0,"sendAppendRequestCnt":0,"sendPkgRate":1.5}',
    );
  });
});
