// Tests of the proxy server: local paths, readonly mode, and members that fail and recover.
import { once } from 'node:events';
import { Server, connect } from 'node:net';
import { networkInterfaces } from 'node:os';
import { describe, expect, it, vi } from 'vitest';
import { ManualClock, RecordingLog, connectionRefusedUrl } from '@corral/kit/testing';
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { MemberProber } from '../src/member-prober.js';
import { ProxyError } from '../src/saved-cluster.js';
import {
  sendRequest,
  toMemberInfo,
  startMember,
  startNamedMember,
  openRequest,
  startPeer,
  startProxyFor,
  startTestProxy,
  startRawMember,
  waitUntil,
} from './support/fixture.js';

// Docker's bridges are left out, because they come and go while the tests run.
const localIpv4Addresses = Object.entries(networkInterfaces())
  .map(([name, list]) => (/^(docker|br-)/.test(name) ? [] : list))
  .flatMap((list) => list ?? [])
  .filter(({ family }) => family === 'IPv4')
  .map(({ address }) => address);

describe('client limit', () => {
  it('evicts the oldest idle connections to admit new clients, but not a watch', async () => {
    const upstream = await startMember((response, { url }) => {
      if (url.includes('wait=true')) response.flushHeaders();
      else response.end('a');
    });
    const { url } = await startProxyFor([upstream.url], { clientsMax: 3 });
    const watch = await openRequest(url, '/v2/keys/a?wait=true');
    const idleClients = await Promise.all(
      Array.from({ length: 4 }, async () => {
        const socket = connect(Number(new URL(url).port), '127.0.0.1');
        socket.on('error', () => undefined);
        const closed = once(socket, 'close');
        await once(socket, 'connect');
        return { closed };
      }),
    );

    const result = await sendRequest(url, '/v2/keys/a');

    expect(result.text).toBe('a');
    await Promise.all(idleClients.slice(0, 3).map(({ closed }) => closed));
    expect(watch.response.destroyed).toBe(false);
    watch.disconnect();
  });
});

describe('local paths', () => {
  it('lists the endpoints as plain text with a trailing newline', async () => {
    const upstream = await startNamedMember('a');
    const { url } = await startProxyFor([upstream.url]);

    const result = await sendRequest(url, '/v2/config/local/proxy');

    expect([result.status, result.headers['content-type'], result.text]).toEqual([
      200,
      'text/plain; charset=utf-8',
      `{"endpoints":["${upstream.url}"]}\n`,
    ]);
    expect(upstream.requests).toEqual([]);
  });

  it('rejects a PUT to the endpoint list with 405', async () => {
    const { url } = await startProxyFor([]);

    const result = await sendRequest(url, '/v2/config/local/proxy', { method: 'PUT', body: 'x' });

    expect([result.status, result.headers.allow, result.text]).toEqual([
      405,
      'GET',
      'Method Not Allowed\n',
    ]);
  });

  it.each(['GET', 'PUT'])('does not also forward a %s of the endpoint list', async (method) => {
    const { url } = await startProxyFor([]);

    await sendRequest(url, '/v2/config/local/proxy', { method });

    expect((await sendRequest(url, '/metrics')).text).not.toContain('zero_endpoints');
  });

  it('counts requests by method in /metrics', async () => {
    const upstream = await startNamedMember('a');
    const { url } = await startProxyFor([upstream.url]);
    await sendRequest(url, '/a');
    await sendRequest(url, '/a', { method: 'PUT', body: 'value=1' });

    const { text } = await sendRequest(url, '/metrics');

    expect(text).toContain('etcd_proxy_requests_total{method="PUT"} 1\n');
    expect(text).toContain('etcd_proxy_requests_total{method="GET"} 2\n');
    expect(text).toContain('etcd_proxy_handled_total{method="PUT",code="200"} 1\n');
    expect(text).toContain('etcd_proxy_handling_duration_seconds_count{method="GET"} 1\n');
    expect(text).toContain('# TYPE process_cpu_seconds_total counter\n');
    expect(text).toContain('# TYPE process_resident_memory_bytes gauge\n');
    expect(/^process_open_fds \d+$/m.test(text)).toBe(process.platform === 'linux');
  });

  it('counts dropped requests by reason in /metrics', async () => {
    const { url } = await startProxyFor([await connectionRefusedUrl()]);
    await sendRequest(url, '/a');
    await sendRequest(url, '/a');

    const { text } = await sendRequest(url, '/metrics');

    const dropped = [...text.matchAll(/^etcd_proxy_dropped_total\{(.*)\} (\d+)$/gm)];
    expect(Object.fromEntries(dropped.map(([, labels, count]) => [labels, count]))).toEqual({
      'method="GET",proxying_error="failed_sending_request"': '1',
      'method="GET",proxying_error="failed_getting_response"': '1',
      'method="GET",proxying_error="zero_endpoints"': '1',
    });
  });
});

describe('dial timeout', () => {
  it('does not time out when the timeout is 0', async () => {
    const upstream = await startNamedMember('a');
    const clock: Clock = {
      ...systemClock,
      // Fire zero-delay timers immediately, before any connection can be established.
      setTimer(delayMs, callback, options) {
        if (delayMs > 0) return systemClock.setTimer(delayMs, callback, options);
        queueMicrotask(callback);
        return { cancel: () => undefined };
      },
    };
    const { url } = await startProxyFor([upstream.url], { dialTimeoutMs: 0, clock });

    const result = await sendRequest(url, '/v2/keys/a');

    expect([result.status, result.text]).toEqual([200, 'a']);
  });
});

describe('readonly mode', () => {
  it.each(['PUT', 'POST', 'DELETE', 'PATCH', 'HEAD', 'OPTIONS'])(
    'rejects %s on any path with an empty 501',
    async (method) => {
      const upstream = await startNamedMember('a');
      const { url } = await startProxyFor([upstream.url], { mode: 'readonly' });

      for (const path of ['/v2/keys/a', '/v2/config/local/proxy', '/anything']) {
        const result = await sendRequest(url, path, { method });
        expect([result.status, result.headers['content-length'], result.text]).toEqual([
          501,
          '0',
          '',
        ]);
      }
      expect(upstream.requests).toEqual([]);
    },
  );

  it('forwards reads, quorum reads and watches', async () => {
    const upstream = await startNamedMember('a');
    const { url } = await startProxyFor([upstream.url], { mode: 'readonly' });

    for (const path of ['/v2/keys/a', '/v2/keys/a?quorum=true', '/v2/keys/a?wait=true']) {
      expect((await sendRequest(url, path)).text).toBe('a');
    }
  });
});

describe('member selection', () => {
  it('distributes requests evenly across members', async () => {
    const members = [
      await startNamedMember('a'),
      await startNamedMember('b'),
      await startNamedMember('c'),
    ];
    const { url } = await startProxyFor(members.map((fake) => fake.url));

    for (let i = 0; i < 9; i += 1) await sendRequest(url, '/x');

    expect(members.map((fake) => fake.requests.length)).toEqual([3, 3, 3]);
  });

  it('skips a failed member until failureWaitMs has passed, then uses it again', async () => {
    const clock = new ManualClock();
    const [healthy, failing] = [await startNamedMember('good'), await startNamedMember('bad')];
    const { url, proxy } = await startProxyFor([healthy.url, failing.url], { clock });
    const port = Number(new URL(failing.url).port);
    await failing.stop();

    await sendRequest(url, '/x');
    await sendRequest(url, '/x');
    const endpointsWhileDown = [...proxy.endpoints()];
    const recovered = await startNamedMember('back', port);
    await clock.advance(5_000);
    const bodies = [await sendRequest(url, '/x'), await sendRequest(url, '/x')].map(
      (result) => result.text,
    );

    expect(endpointsWhileDown).toEqual([healthy.url]);
    expect(bodies.sort()).toEqual(['back', 'good']);
    expect(recovered.requests).toHaveLength(1);
  });

  it('retries a read on the next member after 5 s without a response', async () => {
    const clock = new ManualClock();
    const [frozen, healthy] = [await startMember(() => undefined), await startNamedMember('good')];
    const { url, proxy } = await startProxyFor([frozen.url, healthy.url], { clock });
    // Members take turns, so the healthy one gets the first request.
    const pending = [sendRequest(url, '/v2/keys/a')];
    await pending[0];
    pending.push(sendRequest(url, '/v2/keys/a'));
    await waitUntil(() => frozen.requests.length === 1);

    await clock.advance(4_999);
    const endpointsBeforeTimeout = [...proxy.endpoints()];
    await clock.advance(1);
    const results = await Promise.all(pending);

    expect(endpointsBeforeTimeout).toEqual([frozen.url, healthy.url]);
    expect(results.map((result) => result.text)).toEqual(['good', 'good']);
    expect(proxy.endpoints()).toEqual([healthy.url]);
  });

  it.each([
    ['a write', 'PUT', '/v2/keys/a'],
    ['a quorum read', 'GET', '/v2/keys/a?quorum=true&wait=true'],
  ])('returns 502 for %s after 10 s without a response', async (_label, method, path) => {
    const clock = new ManualClock();
    const frozen = await startMember(() => undefined);
    const { url } = await startProxyFor([frozen.url], { clock });
    const pending = sendRequest(url, path, { method });
    await waitUntil(() => frozen.requests.length === 1);

    await clock.advance(9_999);
    await sendRequest(url, '/metrics');
    const openSockets = frozen.sockets.size;
    await clock.advance(1);

    expect([openSockets, (await pending).status]).toEqual([1, 502]);
  });

  it('lets a member hold a watch indefinitely', async () => {
    const clock = new ManualClock();
    let respond = (): void => undefined;
    const holdingMember = await startMember((response) => {
      respond = () => void response.end('event');
    });
    const { url } = await startProxyFor([holdingMember.url], { clock });
    const pending = sendRequest(url, '/v2/keys/a?wait=true&recursive=true');
    await waitUntil(() => holdingMember.requests.length === 1);

    await clock.advance(3_600_000);
    respond();

    expect((await pending).text).toBe('event');
  });

  it('discovers a new member soon after another one fails', async () => {
    const [first, second] = [await startNamedMember('first'), await startNamedMember('second')];
    const list = [first.url];
    const peerServer = await startPeer(() =>
      list.map((clientUrl) => toMemberInfo(clientUrl, peerServer.url)),
    );
    const { url, proxy } = await startTestProxy({ peerUrls: [peerServer.url] });
    list.push(second.url);
    await first.stop();

    await sendRequest(url, '/x');
    await waitUntil(() => proxy.endpoints().includes(second.url));

    expect((await sendRequest(url, '/x')).text).toBe('second');
  });

  it("skips members that advertise the proxy's own address, by IP or as localhost", async () => {
    const unusedUrl = await connectionRefusedUrl();
    const { port } = new URL(unusedUrl);
    const healthy = await startNamedMember('good');
    const selfUrls = [unusedUrl, `http://localhost:${port}`];

    const { proxy } = await startProxyFor([...selfUrls, healthy.url], {
      listenClientUrls: [unusedUrl],
    });

    expect(proxy.endpoints()).toEqual([healthy.url]);
  });

  it.each(['http://:2379', 'http://127.0.0.1:99999'])(
    'skips a member that advertises the invalid URL %s',
    async (invalidUrl) => {
      const healthy = await startNamedMember('good');

      const { proxy } = await startProxyFor([invalidUrl, healthy.url]);

      expect(proxy.endpoints()).toEqual([healthy.url]);
    },
  );

  it.each([
    ['127.0.0.1', ['127.0.0.1'], ['127.9.0.1', 'member.test']],
    ['0.0.0.0', ['0.0.0.0', '[::]', ...localIpv4Addresses], ['member.test']],
  ])(
    "with a second listener on %s, keeps other hosts that use the listener's port",
    async (address, ownHosts, otherHosts) => {
      const { port } = new URL(await connectionRefusedUrl());
      // The probes are dialed to the proxy itself. With https, they fail there at once.
      const toUrl = (host: string): string => `https://${host}:${port}`;

      const { proxy } = await startProxyFor([...ownHosts, ...otherHosts].map(toUrl), {
        listenClientUrls: ['http://127.0.0.1:0', `http://${address}:${port}`],
        dialling: { dialMap: () => '127.0.0.1' },
      });

      expect(proxy.endpoints()).toEqual(otherHosts.map(toUrl));
    },
  );

  it.each([
    ['127.0.0.1', 80, 'http://127.0.0.1:80', 'https://127.0.0.1:443'],
    ['127.0.0.1', 443, 'https://127.0.0.1:443', 'http://127.0.0.1:80'],
    ['::1', 2379, 'http://localhost:2379', 'http://127.0.0.1:2379'],
    ['::', 2379, 'http://127.0.0.1:2379', 'http://member.test:2379'],
    ['::', 2379, 'http://0.0.0.0:2379', 'http://member.test:2379'],
  ])('when bound to %s port %i, skips %s and keeps %s', async (address, port, ownUrl, otherUrl) => {
    const peer = await startPeer(() =>
      [ownUrl, otherUrl].map((url) => toMemberInfo(url, peer.url)),
    );
    // Fake the listener's address, because binding it needs privileges or IPv6. Disable the probes,
    // because other programs may use these ports.
    using getAddress = vi.spyOn(Server.prototype, 'address');
    using probe = vi.spyOn(MemberProber.prototype, 'connect');
    getAddress.mockReturnValue({ address, port, family: '' });
    probe.mockReturnValue();

    const { proxy } = await startTestProxy({ peerUrls: [peer.url], clock: new ManualClock() });

    expect(proxy.endpoints()).toEqual([otherUrl]);
  });

  it("skips all local addresses with the proxy's port when it listens on 0.0.0.0", async () => {
    const { port } = new URL(await connectionRefusedUrl());
    const healthy = await startNamedMember('good');
    const selfUrls = ['127.0.0.1', '127.9.0.1', 'localhost', '0.0.0.0'].map(
      (host) => `http://${host}:${port}`,
    );

    const { proxy } = await startProxyFor([...selfUrls, healthy.url], {
      listenClientUrls: [`http://0.0.0.0:${port}`],
    });

    expect(proxy.endpoints()).toEqual([healthy.url]);
  });
});

describe('read and write timeouts', () => {
  it('aborts a response that stalls for the read timeout', async () => {
    const silent = await startMember((response) => {
      response.writeHead(200, { 'Content-Length': '100' });
      response.write('half');
    });
    const { url } = await startProxyFor([silent.url], { readTimeoutMs: 200 });

    const { response } = await openRequest(url, '/v2/keys/a?wait=true');
    response.resume();

    await expect(new Promise((_resolve, reject) => response.on('error', reject))).rejects.toThrow(
      'aborted',
    );
    await waitUntil(() => silent.sockets.size === 0);
  });

  it('reports an unknown outcome when a member stops reading the body of a write', async () => {
    const stuck = await startRawMember((socket) => void socket.pause());
    const { url } = await startProxyFor([stuck.url], { writeTimeoutMs: 10 });

    const result = await sendRequest(url, '/v2/keys/a', {
      method: 'PUT',
      body: Buffer.alloc(10 * 1024 * 1024),
    });

    expect([result.status, result.text.includes('outcome of this write is unknown')]).toEqual([
      502,
      true,
    ]);
  });

  it('does not time out a stalled response by default', async () => {
    const finishers: (() => void)[] = [];
    const slow = await startMember((response) => {
      response.writeHead(200);
      response.write('a');
      finishers.push(() => void response.end('b'));
    });
    const defaultProxy = await startProxyFor([slow.url], { writeTimeoutMs: 100 });
    const silent = await startMember(() => undefined);
    const timeoutProxy = await startProxyFor([silent.url], {
      readTimeoutMs: 100,
      dialTimeoutMs: 0,
    });
    const pending = sendRequest(defaultProxy.url, '/v2/keys/a?wait=true');
    await waitUntil(() => finishers.length === 1);

    // Use a second proxy with a read timeout to let time pass. Once its later request has timed
    // out, the first request would have too.
    await sendRequest(timeoutProxy.url, '/v2/keys/a?wait=true');
    finishers[0]?.();

    expect(timeoutProxy.log.lines.map(({ message }) => message)).toContain(
      `failed to direct request to ${silent.url}: read timed out`,
    );
    expect((await pending).text).toBe('ab');
  });
});

describe('lifecycle', () => {
  it('starts without members, and returns 503 until it finds one', async () => {
    const { port } = new URL(await connectionRefusedUrl());
    const upstream = await startNamedMember('here');
    const { url, proxy } = await startTestProxy({ peerUrls: [`http://127.0.0.1:${port}`] });

    const beforeDiscovery = await sendRequest(url, '/a');
    await startMember((response) => {
      response.setHeader('X-Etcd-Cluster-Id', 'abc');
      response.end(JSON.stringify([toMemberInfo(upstream.url)]));
    }, Number(port));
    await waitUntil(() => proxy.endpoints().length === 1);

    expect([beforeDiscovery.status, beforeDiscovery.text]).toEqual([
      503,
      '{"message":"proxy: zero endpoints currently available"}',
    ]);
    expect((await sendRequest(url, '/a')).text).toBe('here');
  });

  it('fails to start if a port is in use, and closes its other listeners', async () => {
    const occupant = await startNamedMember('other');
    const unusedUrl = await connectionRefusedUrl();

    const failure = await startTestProxy({ listenClientUrls: [unusedUrl, occupant.url] }).catch(
      (error: unknown) => error,
    );

    expect(failure).toBeInstanceOf(ProxyError);
    expect(failure).toMatchObject({ code: 'E_PROXY_LISTEN' });
    expect(String(failure)).toContain('address already in use');
    await expect(sendRequest(unusedUrl, '/')).rejects.toThrow('ECONNREFUSED');
  });

  it('reports any other reason why it cannot listen', async () => {
    using listen = vi.spyOn(Server.prototype, 'listen');
    listen.mockImplementation(function (this: Server) {
      this.emit('error', Object.assign(new Error('permission denied'), { code: 'EACCES' }));
      return this;
    });

    await expect(startTestProxy({})).rejects.toThrow('listen tcp 127.0.0.1:0: permission denied');
  });

  it('logs an unexpected error, and disconnects the client of that request', async () => {
    const dialling = { dialMap: (host: string) => host };
    const member = await startNamedMember('a');
    const { url, log } = await startProxyFor([member.url], { dialling, clock: new ManualClock() });
    dialling.dialMap = () => {
      throw new Error('unexpected');
    };

    await expect(sendRequest(url, '/a')).rejects.toThrow('socket hang up');
    expect(log.lines.map(({ message }) => message)).toContain('a request failed in the proxy');
  });

  it('fails to start on https without certificates', async () => {
    await expect(startTestProxy({ listenClientUrls: ['https://127.0.0.1:0'] })).rejects.toThrow(
      'needs certificates',
    );
  });

  it('binds port 80 instead of an ephemeral port when the listen URL names it', async () => {
    // Binding may fail because port 80 is privileged or in use. The error then contains the
    // address, so the assertion holds either way.
    const outcome = await startTestProxy({ listenClientUrls: ['http://127.0.0.1:80'] }).then(
      ({ url }) => url,
      String,
    );

    expect(outcome).toMatch(/127\.0\.0\.1:80\b/);
  });

  it('finishes requests in flight on close(), then aborts long polls', async () => {
    let respond = (): void => undefined;
    const upstream = await startMember((response, { url }) => {
      if (url === '/slow') respond = () => void response.end('done');
      else response.flushHeaders();
    });
    const { url, proxy } = await startProxyFor([upstream.url]);
    const slow = sendRequest(url, '/slow');
    const longPoll = await openRequest(url, '/v2/keys/a?wait=true');
    const aborted = new Promise((resolve) => longPoll.response.on('error', resolve));
    longPoll.response.resume();
    await waitUntil(() => upstream.requests.length === 2);

    const closed = proxy.close();
    respond();

    expect((await slow).text).toBe('done');
    await closed;
    await aborted;
    await waitUntil(() => upstream.sockets.size === 0);
    await expect(sendRequest(url, '/')).rejects.toThrow('ECONNREFUSED');
  });
});

describe('members without the v2 API', () => {
  it('logs only one error for a member that lacks the v2 API', async () => {
    const upstream = await startMember((response, { url }) => {
      if (url === '/version') response.end('{"etcdserver":"3.4.23"}');
      else response.writeHead(404, { 'Content-Length': 19 }).end('404 page not found\n');
    });
    const log = new RecordingLog();
    const { url } = await startProxyFor([upstream.url], { logger: log });

    const results = [await sendRequest(url, '/v2/keys/a'), await sendRequest(url, '/v2/keys/a')];

    expect(results.map(({ status }) => status)).toEqual([404, 404]);
    const errorLines = () =>
      log.lines.filter(({ message }) => message.includes('cannot serve clients'));
    await waitUntil(() => errorLines().length > 0);
    const reason = 'etcd 3.4.23 does not serve the v2 API; start it with --enable-v2';
    expect(errorLines().map(({ fields }) => fields)).toEqual([{ url: upstream.url, why: reason }]);
  });
});
