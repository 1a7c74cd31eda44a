// Tests of forwarding: what the member receives, what the client gets back, and what happens when
// either fails midway.
import type { ServerResponse } from 'node:http';
import { connect } from 'node:net';
import { ManualClock, connectionRefusedUrl } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { RawClient } from './support/raw-client.js';
import {
  sendRequest,
  readAll,
  startMember,
  startNamedMember,
  openRequest,
  startProxyFor,
  startRawMember,
  waitUntil,
} from './support/fixture.js';

describe('forwarding a request', () => {
  it('passes the request to the member unchanged, except for hop-by-hop headers', async () => {
    const upstream = await startMember((response) => response.end('ok'));
    const { url } = await startProxyFor([upstream.url]);

    await sendRequest(url, '/v2/keys/a%2Fb?wait=maybe&%zz', {
      method: 'PUT',
      headers: {
        Host: 'etcd.test:4001',
        Authorization: 'Basic abc',
        Connection: 'x-private, close',
        'X-Private': 'for the proxy',
        'Proxy-Authorization': 'secret',
        TE: 'trailers',
        Trailer: 'X-T',
        'X-Forwarded-For': '10.0.0.1',
        'Content-Type': 'application/x-www-form-urlencoded',
      },
      body: 'value=1',
    });

    const [recorded] = upstream.requests;
    expect(recorded).toMatchObject({ method: 'PUT', url: '/v2/keys/a%2Fb?wait=maybe&%zz' });
    expect(recorded?.body.toString()).toBe('value=1');
    expect(recorded?.headers).toEqual({
      host: 'etcd.test:4001',
      authorization: 'Basic abc',
      'x-forwarded-for': '10.0.0.1, 127.0.0.1',
      'content-type': 'application/x-www-form-urlencoded',
      'content-length': '7',
      connection: 'keep-alive',
      via: expect.stringMatching(/^1\.1 corral-proxy-[0-9a-f]{16}$/) as string,
    });
  });

  it('forwards an 11 MiB body, with a Content-Length or chunked', async () => {
    const upstream = await startMember((response, { body }) => response.end(String(body.length)));
    const { url } = await startProxyFor([upstream.url]);
    const body = Buffer.alloc(11 * 1024 * 1024, 'x');

    const withLength = await sendRequest(url, '/v2/keys/a', { method: 'PUT', body });
    const chunked = await sendRequest(url, '/v2/keys/a', {
      method: 'POST',
      headers: { 'Transfer-Encoding': 'chunked', Expect: '100-continue' },
      body,
    });

    expect([withLength.text, chunked.text]).toEqual([String(body.length), String(body.length)]);
  });

  it('rejects a body over 11 MiB without contacting the member', async () => {
    const upstream = await startNamedMember('a');
    const { url } = await startProxyFor([upstream.url]);

    const result = await sendRequest(url, '/v2/keys/a', {
      method: 'PUT',
      body: Buffer.alloc(11 * 1024 * 1024 + 1),
    });

    expect([result.status, upstream.requests.length]).toEqual([413, 0]);
  });

  it('does not forward a request whose client disconnects during the body', async () => {
    const upstream = await startNamedMember('a');
    const { url } = await startProxyFor([upstream.url]);
    const { port } = new URL(url);
    const socket = connect({ host: '127.0.0.1', port: Number(port) });
    socket.write('PUT /v2/keys/a HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\nvalue=');

    await waitUntil(() => socket.bytesWritten > 50);
    socket.destroy();
    await sendRequest(url, '/version');

    expect(upstream.requests.map((recorded) => recorded.method)).toEqual(['GET']);
  });

  it('rejects a request that has looped back to the same proxy', async () => {
    const viaHeaders: string[] = [];
    const loopingMember = await startMember((response, { headers }) => {
      viaHeaders.push(headers.via ?? '');
      void sendRequest(url, '/v2/keys/a', { headers: { Via: headers.via ?? '' } }).then(
        (result) => {
          response.writeHead(result.status).end(result.text);
        },
      );
    });
    const { url } = await startProxyFor([loopingMember.url]);

    const result = await sendRequest(url, '/v2/keys/a');

    expect([result.status, viaHeaders.length]).toEqual([502, 1]);
    expect(result.text).toContain('forwarding loop');
  });
});

describe('HTTP/1.0 without Host', () => {
  it.each([
    ['GET /health', 'one two'],
    ['GET /v2/keys/a', 'one two'],
    ['OPTIONS /', 'one two'],
    ['HEAD /health', ''],
  ])('forwards %s, and ends the response by closing the connection', async (line, expectedBody) => {
    const upstream = await startMember((response) => {
      response.write('one ');
      response.end('two');
    });
    const { url } = await startProxyFor([upstream.url]);
    const client = new RawClient(url);

    client.socket.write(`${line} HTTP/1.0\r\n\r\n`);
    await waitUntil(() => client.isClosed);

    const [head, body] = client.text.split('\r\n\r\n');
    expect(head).toMatch(/^HTTP\/1\.1 200 /);
    expect(head).not.toMatch(/transfer-encoding/i);
    expect(body).toBe(expectedBody);
    expect(upstream.requests[0]?.headers.host).toBe(new URL(upstream.url).host);
  });
});

describe('forwarding a response', () => {
  it('returns the status, repeated headers and body, without hop-by-hop headers', async () => {
    const upstream = await startMember((response) => {
      response.writeHead(
        412,
        [
          ['X-Etcd-Index', '7'],
          ['X-Twice', 'a'],
          ['X-Twice', 'b'],
          ['X-Hop', 'private'],
          ['Connection', 'X-Hop'],
          ['Content-Type', 'application/json'],
        ].flat(),
      );
      response.end('{"errorCode":105}\n');
    });
    const { url } = await startProxyFor([upstream.url]);

    const result = await sendRequest(url, '/v2/keys/a', { method: 'PUT', body: 'value=1' });

    expect([result.status, result.text]).toEqual([412, '{"errorCode":105}\n']);
    const rawHeaderText = result.rawHeaders.join('|');
    expect(rawHeaderText).toContain('X-Twice|a|X-Twice|b');
    expect(rawHeaderText).toContain('X-Etcd-Index|7');
    expect(rawHeaderText).not.toContain('X-Hop');
  });

  it('passes on a 503 from the member without retrying', async () => {
    const upstream = await startMember((response) =>
      response.writeHead(503).end('{"message":"x"}'),
    );
    const { url } = await startProxyFor([upstream.url, upstream.url]);

    const result = await sendRequest(url, '/health');

    expect([result.status, result.text, upstream.requests.length]).toEqual([
      503,
      '{"message":"x"}',
      1,
    ]);
  });

  it('streams the headers of a watch immediately, then each event as it arrives', async () => {
    let send: (text: string) => void = () => undefined;
    const upstream = await startMember((response) => {
      response.writeHead(200, { 'X-Etcd-Index': '7' });
      response.flushHeaders();
      send = (text) => void response.write(text);
    });
    const { url } = await startProxyFor([upstream.url]);

    const { response, disconnect } = await openRequest(url, '/v2/keys/a?wait=true&stream=true');
    const received: string[] = [];
    response.on('data', (chunk: Buffer) => received.push(chunk.toString()));
    for (const event of ['one', 'two']) {
      const count = received.length;
      send(event);
      await waitUntil(() => received.length > count);
    }
    disconnect();

    expect([response.headers['x-etcd-index'], received]).toEqual(['7', ['one', 'two']]);
  });

  it('forwards an empty watch response, which a member sends when it shuts down', async () => {
    const upstream = await startMember((response) => {
      response.writeHead(200, { 'X-Etcd-Index': '7' });
      response.flushHeaders();
      response.end();
    });
    const { url } = await startProxyFor([upstream.url]);

    const result = await sendRequest(url, '/v2/keys/a?wait=true');

    expect([result.status, result.text]).toEqual([200, '']);
  });

  it('aborts the response when the member aborts it', async () => {
    const upstream = await startMember((response) => {
      response.writeHead(200, { 'Content-Length': '100' });
      response.write('half');
      setImmediate(() => response.socket?.destroy());
    });
    const { url } = await startProxyFor([upstream.url]);

    const { response } = await openRequest(url, '/v2/keys/a');

    await expect(readAll(response)).rejects.toThrow('aborted');
  });

  it('delivers a response larger than all buffers to a slow reader', async () => {
    const big = Buffer.alloc(8 * 1024 * 1024, 'y');
    const upstream = await startMember((response) => response.end(big));
    const { url } = await startProxyFor([upstream.url]);

    const { response } = await openRequest(url, '/v2/keys/a');
    let bytes = 0;
    for await (const chunk of response) {
      bytes += (chunk as Buffer).length;
      await new Promise((resolve) => setImmediate(resolve));
    }

    expect(bytes).toBe(big.length);
  });

  it('returns 502 for an invalid status code, and keeps running', async () => {
    const upstream = await startRawMember((socket) => {
      socket.once('data', () => socket.end('HTTP/1.1 099 Odd\r\nContent-Length: 0\r\n\r\n'));
    });
    const { url } = await startProxyFor([upstream.url]);

    const invalid = await sendRequest(url, '/v2/keys/a');
    const local = await sendRequest(url, '/v2/config/local/proxy');

    expect([invalid.status, local.status]).toEqual([502, 200]);
  });

  it('returns 502 when the member switches protocols', async () => {
    const upstream = await startRawMember((socket) => {
      socket.once('data', () => {
        socket.write(
          'HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n',
        );
      });
    });
    const { url } = await startProxyFor([upstream.url]);

    expect((await sendRequest(url, '/v2/keys/a')).status).toBe(502);
  });
});

describe('write failover', () => {
  it('tries the next member when a dial fails', async () => {
    const healthy = await startNamedMember('good');
    const { url } = await startProxyFor([
      await connectionRefusedUrl(),
      await connectionRefusedUrl(),
      healthy.url,
    ]);

    const bodies = [];
    for (let i = 0; i < 3; i += 1) {
      bodies.push((await sendRequest(url, '/v2/keys/a', { method: 'PUT', body: 'value=1' })).text);
    }

    expect(bodies).toEqual(['good', 'good', 'good']);
  });

  it.each(['PUT', 'POST', 'DELETE'])(
    'never retries a %s that a member may have received',
    async (method) => {
      const startDroppingMember = async (): ReturnType<typeof startMember> =>
        startMember((response) => response.socket?.destroy());
      const members = [
        await startDroppingMember(),
        await startDroppingMember(),
        await startDroppingMember(),
      ];
      const { url } = await startProxyFor(members.map((fake) => fake.url));

      const result = await sendRequest(url, '/v2/keys/a?prevIndex=7', { method });

      expect(result.status).toBe(502);
      expect(JSON.parse(result.text)).toEqual({
        message:
          'proxy: unable to get response from 1 endpoint(s): the outcome of this write is ' +
          'unknown, so it was not retried',
      });
      expect(members.map((fake) => fake.requests.length).sort()).toEqual([0, 0, 1]);
    },
  );

  it('does not retry a write when the member closes a reused connection', async () => {
    let calls = 0;
    const upstream = await startMember((response) => {
      calls += 1;
      if (calls === 2) response.socket?.destroy();
      else response.end('ok');
    });
    const { url } = await startProxyFor([upstream.url]);
    await sendRequest(url, '/v2/keys/a', { method: 'PUT', body: 'value=1' });

    const result = await sendRequest(url, '/v2/keys/a', { method: 'PUT', body: 'value=2' });

    expect([result.status, calls]).toEqual([502, 2]);
  });
});

describe('read failover', () => {
  it.each([
    ['GET', '/a'],
    ['POST', '/v3/kv/range'],
  ])('retries %s %s on the next member when a connection is reset', async (method, path) => {
    const failing = await startMember((response) => response.socket?.resetAndDestroy());
    const healthy = await startNamedMember('good');
    const { url } = await startProxyFor([
      failing.url,
      failing.url.replace('127.0.0.1', 'localhost'),
      healthy.url,
    ]);

    const bodies = [];
    for (let i = 0; i < 3; i += 1) bodies.push((await sendRequest(url, path, { method })).text);

    expect(bodies).toEqual(['good', 'good', 'good']);
  });

  it('retries a read on a new connection when the member closes a reused one', async () => {
    let calls = 0;
    const upstream = await startMember((response) => {
      calls += 1;
      if (calls === 2) response.socket?.destroy();
      else response.end('ok');
    });
    const { url, proxy } = await startProxyFor([upstream.url]);
    await sendRequest(url, '/a');

    const result = await sendRequest(url, '/a');

    expect([result.text, proxy.endpoints()]).toEqual(['ok', [upstream.url]]);
  });

  it('returns 502 with the number of members tried when all of them fail', async () => {
    const { url } = await startProxyFor([
      await connectionRefusedUrl(),
      await connectionRefusedUrl(),
    ]);

    const result = await sendRequest(url, '/a');

    expect([result.status, result.headers['content-type'], result.text]).toEqual([
      502,
      'application/json',
      '{"message":"proxy: unable to get response from 2 endpoint(s)"}',
    ]);
    expect((await sendRequest(url, '/a')).text).toBe(
      '{"message":"proxy: zero endpoints currently available"}',
    );
  });
});

describe('member connections', () => {
  it('reuses one connection for consecutive requests', async () => {
    const upstream = await startNamedMember('a');
    const { url } = await startProxyFor([upstream.url]);

    for (let i = 0; i < 5; i += 1) await sendRequest(url, '/a');

    expect(upstream.acceptedCount()).toBe(1);
  });

  it.each(['before', 'after'])(
    'closes the member connection if the client disconnects %s the response headers',
    async (when) => {
      const upstream = await startMember((response) => {
        if (when === 'after') response.flushHeaders();
      });
      const { url, proxy } = await startProxyFor([upstream.url]);
      const { port } = new URL(url);
      const socket = connect({ host: '127.0.0.1', port: Number(port) });
      let received = '';
      socket.on('data', (chunk: Buffer) => (received += chunk.toString()));
      socket.write('GET /v2/keys/a?wait=true HTTP/1.1\r\nHost: x\r\n\r\n');
      await waitUntil(
        () => upstream.requests.length === 1 && (when === 'before' || received !== ''),
      );

      socket.destroy();
      await waitUntil(() => upstream.sockets.size === 0);

      expect(proxy.endpoints()).toEqual([upstream.url]);
    },
  );
});

it.each([
  ['GET /a HTTP/1.1', undefined],
  ['PUT /a HTTP/1.1\r\nContent-Length: 0', '0'],
])('forwards %j with the Content-Length %s', async (head, length) => {
  const member = await startNamedMember('served');
  const client = new RawClient((await startProxyFor([member.url])).url);

  client.socket.write(`${head}\r\nHost: x\r\n\r\n`);
  await client.readUntil('served');

  expect(member.requests[0]?.headers['content-length']).toBe(length);
});

it('does not forward a write whose client has left while it waited for a probe', async () => {
  const clock = new ManualClock();
  const member = await startRawMember((socket) => socket.end('HTTP/1.0 200 OK\r\n\r\n'), {
    respondToProbe: () => undefined,
  });
  const { url } = await startProxyFor([member.url], { clock });
  const client = new RawClient(url);
  client.send('PUT');
  client.socket.end();
  await waitUntil(() => client.isClosed);

  await clock.advance(1_000);
  await sendRequest(url, '/a');

  expect(member.acceptedCount()).toBe(1);
});

it.each(['GET', 'PUT'])(
  'sends a %s only once to a member that closes a new connection, and counts the drop',
  async (method) => {
    const member = await startRawMember((socket) => socket.destroy());
    const { url } = await startProxyFor([member.url]);

    await sendRequest(url, '/a', { method });

    expect(member.acceptedCount()).toBe(1);
    expect((await sendRequest(url, '/metrics')).text).toContain('"failed_getting_response"} 1\n');
  },
);

describe('a slow member', () => {
  /** Sends a request at 100 ms, and returns the member's unfinished response. */
  async function startExchange(path: string, method = 'GET') {
    const clock = new ManualClock();
    const responses: ServerResponse[] = [];
    const member = await startMember((response) => responses.push(response));
    const { url, proxy } = await startProxyFor([member.url], { clock });
    await clock.advance(100);
    const client = new RawClient(url);
    client.send(method, path);
    await waitUntil(() => responses.length === 1);
    return { url, proxy, clock, client, response: responses[0]! };
  }

  it.each([
    ['HEAD', '/v2/keys/a'],
    ['GET', '/v2/keys/a?wait=false'],
    ['GET', '/v2/keys/a&wait=true'],
  ])('has 5 s to respond to %s %s', async (method, path) => {
    const { clock, client, proxy } = await startExchange(path, method);

    await clock.advance(4_999);
    expect(proxy.endpoints()).toHaveLength(1);
    await clock.advance(1);

    expect(await client.readUntil('\r\n')).toContain(' 502 ');
  });

  it('may take any time for the body, and only the time to the headers is measured', async () => {
    const { url, clock, client, response } = await startExchange('/v2/keys/a');
    await clock.advance(250);
    response.write('first');
    await client.readUntil('first');

    await clock.advance(10_000);
    response.end('last');

    await client.readUntil('last');
    expect((await sendRequest(url, '/metrics')).text).toContain('seconds_sum{method="GET"} 0.25\n');
  });

  it('delays the shutdown by 2 s while it is sending a body', async () => {
    const { proxy, clock, client, response } = await startExchange('/v2/keys/a');
    response.write('first');
    await client.readUntil('first');

    const closed = proxy.close();
    await clock.advance(1_990);
    response.write('second');
    await client.readUntil('second');
    await clock.advance(10);

    await closed;
    await waitUntil(() => client.isClosed && clock.pendingTimers === 0);
  });

  it('does not delay the shutdown with a watch', async () => {
    const { proxy, client, response } = await startExchange('/v2/keys/a?wait=true');
    response.flushHeaders();
    await client.readUntil('\r\n\r\n');

    await proxy.close();

    await waitUntil(() => client.isClosed);
  });
});

it.each([
  ['incomplete', 10, 1],
  ['too large', 11 * 2 ** 20 + 1, 11 * 2 ** 20 + 1],
])('selects no member for a request whose body is %s', async (_label, declaredBytes, sentBytes) => {
  const { url } = await startProxyFor([]);
  const client = new RawClient(url);

  client.socket.write(`PUT /a HTTP/1.1\r\nHost: x\r\nContent-Length: ${declaredBytes}\r\n\r\n`);
  client.socket.end(Buffer.alloc(sentBytes));
  await waitUntil(() => client.isClosed);

  expect((await sendRequest(url, '/metrics')).text).not.toContain('zero_endpoints');
});
