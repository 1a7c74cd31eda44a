// Tests endpoint selection, and whether a failed write is classified as rejected, never sent, or of
// unknown outcome.
import { systemClock } from '@corral/kit';
import { connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { ClientError, EtcdApiError, isEtcdError } from '../src/errors.js';
import { EtcdClient } from '../src/etcd-client.js';
import { createClient } from './support/clients.js';
import { fakeMember, fakeTcp, sendJson, setResponse } from './support/fakes.js';
import type { FakeMember } from './support/fakes.js';

const healthyMember = (): Promise<FakeMember> =>
  fakeMember((response) => sendJson(response, 200, setResponse));

const captureError = (promise: Promise<unknown>): Promise<unknown> =>
  promise.then(
    () => 'no failure',
    (error: unknown) => error,
  );

const apiError = (errorCode: number, cause: string): Readonly<Record<string, unknown>> => ({
  errorCode,
  message: 'x',
  cause,
  index: 9,
});

type Behavior = Parameters<typeof fakeMember>[0];

const respondNoLeader: Behavior = (response) =>
  sendJson(response, 500, apiError(300, 'etcdserver: no leader'));

const truncateResponse: Behavior = (response) => {
  response.writeHead(200, { 'Content-Length': 100 });
  response.write('{"action":');
  setImmediate(() => response.socket?.destroy());
};

describe('writes', () => {
  it('fail over to the next endpoint when a connection is refused', async () => {
    const member = await healthyMember();
    const etcd = createClient([await connectionRefusedUrl(), member.url]);

    const { endpoint } = await etcd.keys.set('/a', '1');

    expect(endpoint).toBe(member.url);
    expect(member.requests).toEqual([{ method: 'PUT', path: '/v2/keys/a', body: 'value=1' }]);
  });

  it.each([
    ['a member without a leader', 500, apiError(300, 'etcdserver: no leader')],
    ['a member that is shutting down', 503, apiError(300, 'etcdserver: server stopped')],
    ['a proxy without members', 503, { message: 'proxy: zero endpoints currently available' }],
    ["etcd 3's proxy", 503, { message: 'httpproxy: zero endpoints currently available' }],
  ])(
    'fail over when %s reports that it did not accept the request',
    async (_label, status, body) => {
      const rejecting = await fakeMember((response) => sendJson(response, status, body));
      const member = await healthyMember();
      const etcd = createClient([rejecting.url, member.url]);

      const { endpoint } = await etcd.keys.set('/a', '1');

      expect(endpoint).toBe(member.url);
      expect([rejecting.requests.length, member.requests.length]).toEqual([1, 1]);
    },
  );

  it.each<[string, Behavior]>([
    ['a connection reset', (response) => response.socket?.resetAndDestroy()],
    ['a closed connection', (response) => response.socket?.destroy()],
    ['a truncated response', truncateResponse],
    ['a response with incomplete JSON', (response) => response.end('{"action":"set","no')],
    ['a 502 from an intermediary', (response) => response.writeHead(502).end('<html>Bad Gateway')],
    [
      'a bare 503, which a gateway sends when its upstream connection breaks',
      (response) => response.writeHead(503).end('upstream reset'),
    ],
    [
      'a timeout error from the member',
      (response) => sendJson(response, 500, apiError(300, 'etcdserver: request timed out')),
    ],
    ['a missing response', () => undefined],
  ])('have an unknown outcome and are not retried after %s', async (_label, behavior) => {
    const broken = await fakeMember(behavior);
    const other = await healthyMember();
    const etcd = createClient([broken.url, other.url], { timeoutMs: 1_500 });

    const failure = await captureError(etcd.keys.set('/a', '1'));

    expect(failure).toBeInstanceOf(ClientError);
    expect(failure).toMatchObject({ code: 'E_UNKNOWN_OUTCOME' });
    expect([broken.requests.length, other.requests.length]).toEqual([1, 0]);
  });

  it('are not resent when the member closes a pooled connection', async () => {
    let calls = 0;
    const member = await fakeMember((response) => {
      calls += 1;
      if (calls === 1) sendJson(response, 200, setResponse);
      else response.socket?.destroy();
    });
    const etcd = createClient([member.url]);
    await etcd.keys.set('/a', '1');

    const failure = await captureError(etcd.keys.set('/a', '2'));

    expect(failure).toMatchObject({ code: 'E_UNKNOWN_OUTCOME' });
    expect(member.requests.map((request) => request.body)).toEqual(['value=1', 'value=2']);
  });

  it('report a rejection by the store as an API error, without failing over', async () => {
    const member = await fakeMember((response) =>
      sendJson(response, 412, apiError(101, '[1 != 2]')),
    );
    const other = await healthyMember();
    const etcd = createClient([member.url, other.url]);

    const failure = await captureError(etcd.keys.set('/a', '1', { prevValue: '2' }));

    expect(failure).toBeInstanceOf(EtcdApiError);
    expect(failure).toMatchObject({
      code: 'E_ETCD_API',
      errorCode: 101,
      what: '[1 != 2]',
      index: 9,
      status: 412,
      message: '101: x ([1 != 2])',
    });
    expect([isEtcdError(failure, 101), isEtcdError(failure, 100)]).toEqual([true, false]);
    expect([other.requests.length, etcd.endpoints[0]]).toEqual([0, member.url]);
  });

  it('are retried until an election ends and a member accepts them', async () => {
    let calls = 0;
    const member = await fakeMember((response, request) => {
      calls += 1;
      if (calls < 3) respondNoLeader(response, request);
      else sendJson(response, 200, setResponse);
    });
    const etcd = createClient([await connectionRefusedUrl(), member.url]);

    const { node } = await etcd.keys.set('/a', '1');

    expect([node.value, calls]).toEqual(['1', 3]);
  });

  it('are not retried if the retry could not finish before the timeout', async () => {
    // A member without a leader waits a while for one before it rejects the write.
    const member = await fakeMember((response, request) => {
      systemClock.setTimer(500, () => respondNoLeader(response, request));
    });
    const etcd = createClient([member.url], { timeoutMs: 800 });

    const failure = await captureError(etcd.keys.set('/a', '1'));

    expect(failure).toMatchObject({ code: 'E_NO_ENDPOINT' });
    expect(String(failure)).toContain('etcdserver: no leader');
    expect(member.requests).toHaveLength(1);
  });

  it("fail with every endpoint's error if none accepts them before the timeout", async () => {
    const first = await connectionRefusedUrl();
    const second = await fakeMember(respondNoLeader);
    const etcd = createClient([first, second.url], { timeoutMs: 300 });

    const failure = await captureError(etcd.keys.set('/a', '1'));

    expect(failure).toMatchObject({ code: 'E_NO_ENDPOINT' });
    expect(String(failure)).toContain(`${first} (connect ECONNREFUSED`);
    expect(String(failure)).toContain(`${second.url} (500: `);
    expect(String(failure).split(first)).toHaveLength(2);
    expect(second.requests.length).toBeGreaterThan(1);
  });

  it("reject with the signal's reason on abort, without trying another endpoint", async () => {
    const controller = new AbortController();
    const reason = new Error('the user left');
    const hanging = await fakeMember(() => controller.abort(reason));
    const other = await healthyMember();
    const etcd = createClient([hanging.url, other.url]);

    const failure = await captureError(etcd.keys.set('/a', '1', { signal: controller.signal }));

    expect(failure).toBe(reason);
    expect([etcd.endpoints[0], other.requests.length]).toEqual([hanging.url, 0]);
  });
});

describe('reads', () => {
  it.each<[string, Behavior]>([
    ['a connection reset', (response) => response.socket?.resetAndDestroy()],
    ['a truncated response', truncateResponse],
    ['a server error', (response) => response.writeHead(502).end('Bad Gateway')],
    ['a timeout', () => undefined],
  ])('fail over to the next endpoint after %s', async (_label, behavior) => {
    const broken = await fakeMember(behavior);
    const member = await healthyMember();
    const etcd = createClient([broken.url, member.url], { timeoutMs: 3_000 });

    const { endpoint, node } = await etcd.keys.get('/a');

    expect([endpoint, node.value]).toEqual([member.url, '1']);
    expect(broken.requests).toHaveLength(1);
  });

  it('retry a slow endpoint with more time once the others prove unreachable', async () => {
    const slow = await fakeMember((response) => {
      systemClock.setTimer(1_000, () => sendJson(response, 200, setResponse));
    });
    const deadUrls = await Promise.all(Array.from({ length: 8 }, () => connectionRefusedUrl()));
    const etcd = createClient([slow.url, ...deadUrls], { timeoutMs: 6_000 });

    const { node } = await etcd.keys.get('/a', { quorum: true });

    expect([node.value, slow.requests.length]).toEqual(['1', 2]);
  });

  it('try each endpoint only once with rounds: 1', async () => {
    const member = await fakeMember((response) => response.writeHead(502).end('Bad Gateway'));
    const etcd = createClient([member.url, await connectionRefusedUrl()], { rounds: 1 });

    await captureError(etcd.keys.get('/a'));

    expect(member.requests).toHaveLength(1);
  });

  it('report the last server error when no endpoint succeeds', async () => {
    const member = await fakeMember(respondNoLeader);
    const etcd = createClient([await connectionRefusedUrl(), member.url], { timeoutMs: 300 });

    const failure = await captureError(etcd.keys.get('/a', { quorum: true }));

    expect(failure).toMatchObject({ code: 'E_ETCD_API', errorCode: 300 });
  });

  it('are retried on a new connection when the only endpoint closed the pooled one', async () => {
    let calls = 0;
    const member = await fakeMember((response) => {
      calls += 1;
      if (calls === 2) response.socket?.destroy();
      else sendJson(response, 200, setResponse);
    });
    const etcd = createClient([member.url]);
    await etcd.keys.get('/a');

    const { node } = await etcd.keys.get('/a');

    expect([node.value, member.connections(), calls]).toEqual(['1', 2, 3]);
  });

  it('fail with E_BAD_ANSWER when the response is not from etcd', async () => {
    const member = await fakeMember((response) => response.end('<html>hello'));
    const etcd = createClient([member.url]);

    const failure = await captureError(etcd.keys.get('/a'));

    expect(failure).toMatchObject({ code: 'E_BAD_ANSWER' });
    expect(String(failure)).toContain('<html>hello');
  });
});

describe('endpoint selection', () => {
  it('prefers the endpoint that responded last over one that timed out', async () => {
    const frozen = await fakeTcp(() => undefined);
    const member = await healthyMember();
    const etcd = createClient([frozen.url, member.url], { timeoutMs: 2_000 });
    await etcd.keys.get('/a');

    const { endpoint } = await etcd.keys.get('/a');

    expect(etcd.endpoints).toEqual([member.url, frozen.url]);
    expect(endpoint).toBe(member.url);
  });

  it.each(['ftp://127.0.0.1:1', 'no url', 'http://127.0.0.1:99999'])(
    'fails with a reason for the invalid URL %j',
    async (url) => {
      const etcd = createClient([url]);

      const failure = await captureError(etcd.keys.set('/a', '1'));

      expect(failure).toMatchObject({ code: 'E_NO_ENDPOINT' });
      expect(String(failure)).toContain(`cannot send a request to ${url}`);
    },
  );

  it('reports that no endpoint was given', async () => {
    const failure = await captureError(createClient([]).keys.get('/a'));

    expect(String(failure)).toContain('none given');
  });

  it("switches to the members' advertised URLs on sync, if there are any", async () => {
    let urls: string[] = [];
    const member = await fakeMember((response) =>
      sendJson(response, 200, {
        members: [{ id: 'a', name: 'n1', peerURLs: [], clientURLs: urls }],
      }),
    );
    const etcd = createClient([member.url]);

    await etcd.sync();
    const before = [...etcd.endpoints];
    urls = ['http://127.0.0.1:4/', member.url];
    await etcd.sync();

    expect(before).toEqual([member.url]);
    expect(etcd.endpoints).toEqual([member.url, 'http://127.0.0.1:4']);
  });

  it('connects through the dial map, but keeps the original Host header', async () => {
    const member = await fakeMember((response) => {
      sendJson(response, 200, { ...setResponse, node: { key: response.req.headers.host } });
    });
    const { port } = new URL(member.url);
    const etcd = createClient([`http://127.7.0.9:${port}`], {
      dialMap: (host) => (host === '127.7.0.9' ? '127.0.0.1' : '127.0.0.99'),
    });

    const { node } = await etcd.keys.get('/a');

    expect(node.key).toBe(`127.7.0.9:${port}`);
  });
});

it('does not retry a read after the client has been closed', async () => {
  const [first, second] = [await fakeMember(() => client.close()), await healthyMember()];
  const client: EtcdClient = new EtcdClient({ endpoints: [first.url, second.url] });

  await expect(client.keys.get('/a')).rejects.toMatchObject({ code: 'E_NO_ENDPOINT' });
});
