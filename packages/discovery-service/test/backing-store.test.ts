// Tests what a bootstrapping etcd sees when the backing store fails.
import type { Socket } from 'node:net';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { freePort, ManualClock, RecordingLog } from '@corral/kit/testing';
import {
  sendRequest,
  startCheckedStore,
  startFakeStore,
  openRequest,
  register,
  startService,
  waitUntil,
} from './support/fixture.js';

const token = 'a'.repeat(32);

it('returns 503 with JSON while the store is down, so that etcd retries', async () => {
  const { url } = await startService({ etcd: `http://127.0.0.1:${await freePort()}` });
  const responses = [
    await sendRequest(url, `/${token}`),
    await sendRequest(url, `/${token}?wait=true`),
    await register(url, token, 'a1', 'n1=http://h:1'),
    await sendRequest(url, `/${token}`, { headers: { Accept: 'text/html' } }),
  ];

  for (const response of responses) {
    expect(response.status).toBe(503);
    expect(JSON.parse(response.body)).toHaveProperty('message');
  }
  expect((await sendRequest(url, '/new')).body).toBe('Unable to generate token\n');
  expect((await sendRequest(url, '/health')).status).toBe(503);
});

it.each(['/_config/size', token])(
  'returns 503 instead of a status page if the store fails to read %s',
  async (suffix) => {
    const store = await startCheckedStore(({ url = '' }, response) => {
      if (url.endsWith(suffix)) response.writeHead(500).end('no leader\n');
      else response.end('{"node":{"value":"3"}}');
    });
    const { url } = await startService({ etcd: store.url });

    const { status, body } = await sendRequest(url, `/${token}`, {
      headers: { Accept: 'text/html' },
    });

    expect([status, body]).toEqual([503, expect.stringContaining('500 no leader')]);
  },
);

it('creates the named tokens before it starts listening', async () => {
  const port = await freePort();
  const outcomes: string[] = [];
  const store = await startFakeStore((_request, response) => {
    void sendRequest(`http://127.0.0.1:${port}`, '/health').then(
      ({ status }) => outcomes.push(`status ${status}`),
      () => outcomes.push('not listening'),
    );
    void waitUntil(() => outcomes.length > 0).then(() => response.writeHead(500).end());
  });

  const starting = startService({
    etcd: store.url,
    listen: { host: '127.0.0.1', port },
    tokens: [{ name: 'mine', size: 3 }],
  });

  await expect(starting).rejects.toMatchObject({ code: 'E_DISCOVERY_STORE' });
  expect(outcomes).toEqual(['not listening']);
});

it('accepts requests while its startup check of the store is pending', async () => {
  const port = await freePort();
  const outcomes: string[] = [];
  const store = await startFakeStore((_request, response) => {
    void sendRequest(`http://127.0.0.1:${port}`, '/metrics')
      .then(
        ({ status }) => outcomes.push(`status ${status}`),
        () => outcomes.push('not listening'),
      )
      .then(() => response.end('{}'));
  });

  await startService({ etcd: store.url, listen: { host: '127.0.0.1', port } });

  expect(outcomes).toEqual(['status 200']);
});

it('aborts the response when the store aborts it', async () => {
  const store = await startFakeStore((_request, response) => {
    response.writeHead(200, { 'Content-Length': '100' });
    response.write('{');
    setImmediate(() => response.socket?.destroy());
  });
  const { url } = await startService({ etcd: store.url });

  await expect(sendRequest(url, `/${token}`)).rejects.toThrow('aborted');
});

it.each(['before', 'after'])(
  'closes the store connection when the client disconnects %s the response headers',
  async (when) => {
    let hasRequest = false;
    const store = await startCheckedStore((_request, response) => {
      hasRequest = true;
      if (when === 'after') response.flushHeaders();
    });
    const { url } = await startService({ etcd: store.url });
    const controller = new AbortController();
    const longPoll = fetch(`${url}/${token}?wait=true`, { signal: controller.signal });
    await waitUntil(() => hasRequest);
    if (when === 'after') await longPoll;

    controller.abort();

    if (when === 'before') await expect(longPoll).rejects.toThrow();
    await waitUntil(() => store.sockets.size === 0);
  },
);

it('ends an idle long poll with an empty body after five minutes', async () => {
  const clock = new ManualClock();
  const store = await startCheckedStore((_request, response) => response.flushHeaders());
  const { url } = await startService({ etcd: store.url, clock });
  const response = await openRequest(url, `/${token}?wait=true`);

  await clock.advance(300_000);

  expect([response.statusCode, await text(response)]).toEqual([200, '']);
});

it.each([
  ['during its startup check', []],
  ['while creating a named token', [{ name: 'mine', size: 3 }]],
])('fails %s if the store lacks the v2 API, and says why', async (_when, tokens) => {
  const store = await startFakeStore(({ url }, response) => {
    if (url === '/version') response.end('{"etcdserver":"3.4.23"}');
    else response.writeHead(404).end('404 page not found\n');
  });

  await expect(startService({ etcd: store.url, tokens })).rejects.toMatchObject({
    code: 'E_DISCOVERY_STORE',
    message:
      `cannot save tokens in the store at ${store.url}: etcd 3.4.23 does not serve the v2 ` +
      'API; start it with --enable-v2',
  });
});

it('fails to start if its port is in use', async () => {
  const firstService = await startService();
  const { port } = new URL(firstService.url);

  const secondService = startService({ listen: { host: '127.0.0.1', port: Number(port) } });

  await expect(secondService).rejects.toMatchObject({ code: 'E_DISCOVERY_LISTEN' });
});

it.each([
  ['PUT', '/new', false, 503],
  ['PUT', '/new', true, 400],
  ['PUT', '/health', true, 400],
  ['DELETE', '/health', false, 503],
  ['GET', `/${token}/a1`, false, 503],
])(
  'if the store fails a %s, responds to %s (strict: %s) with %i',
  async (failingMethod, path, strict, status) => {
    const store = await startCheckedStore(({ method }, response) => {
      const successStatus = method === 'PUT' ? 201 : 200;
      response.writeHead(method === failingMethod ? 500 : successStatus).end();
    });
    const { url } = await startService({ etcd: store.url, strict });

    const response = await sendRequest(url, path, { method: 'PUT' });

    expect(response.status).toBe(status);
    expect(response.body).not.toBe('OK');
  },
);

it("relays a response that exceeds the write buffer, without the store's connection headers", async () => {
  const body = 'x'.repeat(2 ** 20);
  const store = await startCheckedStore((_request, response) => response.end(body));
  const { url } = await startService({ etcd: store.url });

  const response = await openRequest(url, `/${token}`);

  expect([response.headers.connection, response.headers['keep-alive']]).toEqual([
    'close',
    undefined,
  ]);
  expect(await text(response)).toHaveLength(body.length);
});

it('stops relaying a stream until a congested client has drained', async () => {
  const { promise: connected, resolve: onConnect } = Promise.withResolvers<Socket>();
  const store = await startCheckedStore(({ socket }) => {
    onConnect(socket);
    socket.write('HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n');
  });
  const { handle } = await startService({ etcd: store.url });
  const events: string[] = [];
  const frontend = await startFakeStore((request, response) => {
    const drain = async (): Promise<void> => {
      // Node joins chunks that arrive together, so the second one follows the first write.
      if (events.length === 1) (await connected).write('1\r\nb\r\n');
      // The service reads that chunk in the next iteration of the event loop.
      await nextIteration();
      await nextIteration();
      events.push('drain');
      response.emit('drain');
    };
    response.write = (chunk: Buffer) => {
      events.push(chunk.toString());
      void drain();
      return false;
    };
    handle(request, response);
  });

  await openRequest(frontend.url, `/${token}?wait=true&stream=true`);

  await waitUntil(() => events.length === 4);
  expect(events).toEqual(['a', 'drain', 'b', 'drain']);
});

it('treats /_config/size as the key "size" of the token "_config"', async () => {
  const store = await startCheckedStore(({ url }, response) => response.end(url));
  const { url } = await startService({ etcd: store.url });

  const { body } = await sendRequest(url, '/_config/size');

  expect(body).toBe('/v2/keys/_etcd/registry/_config/size');
});

it('returns and counts a 503 if the store sends an invalid status', async () => {
  const store = await startCheckedStore(({ socket }) => socket.write('HTTP/1.1 099 Odd\r\n\r\n'));
  const { url } = await startService({ etcd: store.url });

  expect((await sendRequest(url, `/${token}`)).status).toBe(503);
  expect((await sendRequest(url, '/metrics')).body).toContain('{code="503",method="get"} 1\n');
});

it('does not send chunks to an HTTP/1.0 client', async () => {
  const store = await startCheckedStore((_request, response) => response.writeHead(200).end('{}'));
  const { url } = await startService({ etcd: store.url });
  const socket = connect(Number(new URL(url).port), '127.0.0.1');

  socket.write(`GET /${token} HTTP/1.0\r\n\r\n`);

  expect(await text(socket)).toMatch(/\r\n\r\n\{\}$/);
});

it('forwards only valid requests, on one connection', async () => {
  const paths: string[] = [];
  const sockets = new Set<unknown>();
  const store = await startCheckedStore(({ url = '', socket }, response) => {
    paths.push(url);
    sockets.add(socket);
    response.end('{}');
  });
  const { url } = await startService({ etcd: store.url });

  await sendRequest(url, '/mine/_config', { method: 'DELETE' });
  for (const path of ['/a.b', '/mine/a%2fb', '/mine', '/mine/a1?quorum=true'])
    await sendRequest(url, path);

  expect(paths).toEqual([
    '/v2/keys/_etcd/registry/mine',
    '/v2/keys/_etcd/registry/mine/a1?quorum=true',
  ]);
  expect(sockets.size).toBe(1);
});

it('fails to start if the store is not an etcd', async () => {
  const store = await startFakeStore((_request, response) =>
    response.writeHead(404).end('404 page not found\n'),
  );

  await expect(startService({ etcd: store.url })).rejects.toThrow('does not serve the etcd v2 API');
});

it('logs only unexpected errors, without the token', async () => {
  const store = await startCheckedStore((_request, response) =>
    response.end('{"node":{"nodes":7}}'),
  );
  const logger = new RecordingLog();
  const { url } = await startService({ etcd: store.url, logger });
  await sendRequest(url, '/new', { method: 'PUT', headers: { 'Content-Length': String(2 ** 21) } });

  const { status } = await sendRequest(url, `/${token}`, { headers: { Accept: 'text/html' } });

  expect(status).toBe(500);
  expect(logger.lines.filter(({ level }) => level === 'error')).toMatchObject([
    { fields: { route: '/:token' } },
  ]);
});

it('orders the status page by creation, whatever the order of the listing', async () => {
  const nodes = [
    { key: '/a1', createdIndex: 9, dir: true },
    { key: '/b2', createdIndex: 8, value: 'x' },
  ];
  const store = await startCheckedStore((_request, response) =>
    response.end(JSON.stringify({ node: { value: '1', nodes } })),
  );
  const { url } = await startService({ etcd: store.url });

  const { body } = await sendRequest(url, `/${token}`, { headers: { Accept: 'text/html' } });

  expect(body).toContain('<td>late</td><td>a1</td><td></td>');
});

it('aborts a long poll when the store resets its connection', async () => {
  const store = await startCheckedStore((_request, response) => response.flushHeaders());
  const { url } = await startService({ etcd: store.url });
  const response = await openRequest(url, `/${token}?wait=true`);

  [...store.sockets].at(-1)?.resetAndDestroy();

  await expect(text(response)).rejects.toThrow('aborted');
});

it.each([
  ['DELETE', '/mine/_config', 0],
  ['GET', '/mine', 2],
  ['GET', '/unknown', 1],
])(
  "stops after responding to a browser's %s %s, which takes %i store request(s)",
  async (method, path, count) => {
    const paths: string[] = [];
    const store = await startCheckedStore(({ url = '' }, response) => {
      if (!url.endsWith('/other')) paths.push(url);
      response.end(url.includes('unknown') ? '{}' : '{"node":{}}');
    });
    const { url } = await startService({ etcd: store.url });
    // Open a connection, on which a stray request would reach the store at once.
    await sendRequest(url, '/other');

    await sendRequest(url, path, { method, headers: { Accept: 'text/html' } });
    await sendRequest(url, '/other');

    expect(paths).toHaveLength(count);
  },
);
