// Tests what a bootstrapping etcd sees when the backing store fails.
import type { RequestListener } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { freePort, ManualClock } from '@corral/kit/testing';
import { ask, fakeStore, open, register, service, until } from './support/world.js';
import type { FakeStore } from './support/world.js';

const token = 'a'.repeat(32);

/**
 * Starts a fake store that answers the service's startup check immediately, and passes other
 * requests to `handle`.
 */
const storeThat = (handle: RequestListener): Promise<FakeStore> =>
  fakeStore((request, response) => {
    if (request.url === '/v2/keys') response.end('{}');
    else handle(request, response);
  });

it('that is down gives 503 in JSON, so that an etcd tries again', async () => {
  const { url } = await service({ etcd: `http://127.0.0.1:${await freePort()}` });
  const answers = [
    await ask(url, `/${token}`),
    await ask(url, `/${token}?wait=true`),
    await register(url, token, 'a1', 'n1=http://h:1'),
    await ask(url, `/${token}`, { headers: { Accept: 'text/html' } }),
  ];

  for (const answer of answers) {
    expect(answer.status).toBe(503);
    expect(JSON.parse(answer.body)).toHaveProperty('message');
  }
  expect((await ask(url, '/new')).body).toBe('Unable to generate token\n');
  expect((await ask(url, '/health')).status).toBe(503);
});

it('has the named tokens before anybody can ask for them', async () => {
  const port = await freePort();
  const asked: string[] = [];
  const store = await fakeStore((_request, response) => {
    void ask(`http://127.0.0.1:${port}`, '/health').then(
      ({ status }) => asked.push(`answered ${status}`),
      () => asked.push('nobody listens'),
    );
    void until(() => asked.length > 0).then(() => response.writeHead(500).end());
  });

  const starting = service({
    etcd: store.url,
    listen: { host: '127.0.0.1', port },
    tokens: [{ name: 'mine', size: 3 }],
  });

  await expect(starting).rejects.toMatchObject({ code: 'E_DISCOVERY_STORE' });
  expect(asked).toEqual(['nobody listens']);
});

it('that is slow to say what it is keeps nobody from asking the service', async () => {
  const port = await freePort();
  const asked: string[] = [];
  const store = await fakeStore((_request, response) => {
    void ask(`http://127.0.0.1:${port}`, '/metrics')
      .then(
        ({ status }) => asked.push(`answered ${status}`),
        () => asked.push('nobody listens'),
      )
      .then(() => response.end('{}'));
  });

  await service({ etcd: store.url, listen: { host: '127.0.0.1', port } });

  expect(asked).toEqual(['answered 200']);
});

it('that hangs is left before an etcd gives up (5 s)', async () => {
  const late = new AbortController();
  const store = await storeThat(() => late.abort());
  const { url } = await service({ etcd: store.url });
  const limit = vi.spyOn(AbortSignal, 'timeout').mockReturnValue(late.signal);
  onTestFinished(() => limit.mockRestore());

  const answer = await ask(url, `/${token}/_config/size`);

  expect(answer.status).toBe(503);
  expect(limit).toHaveBeenCalledOnce();
  expect(limit.mock.calls[0]?.[0]).toBeLessThan(5_000);
  await until(() => store.sockets.size === 0);
});

it('that breaks off an answer breaks it off for the client', async () => {
  const store = await fakeStore((_request, response) => {
    response.writeHead(200, { 'Content-Length': '100' });
    response.write('{');
    setImmediate(() => response.socket?.destroy());
  });
  const { url } = await service({ etcd: store.url });

  await expect(ask(url, `/${token}`)).rejects.toThrow('aborted');
});

it.each(['before', 'after'])(
  'is not kept waiting by a client that leaves %s the head',
  async (when) => {
    let isAsked = false;
    const store = await storeThat((_request, response) => {
      isAsked = true;
      if (when === 'after') response.flushHeaders();
    });
    const { url } = await service({ etcd: store.url });
    const controller = new AbortController();
    const waiting = fetch(`${url}/${token}?wait=true`, { signal: controller.signal });
    await until(() => isAsked);
    if (when === 'after') await waiting;

    controller.abort();

    if (when === 'before') await expect(waiting).rejects.toThrow();
    await until(() => store.sockets.size === 0);
  },
);

it('a wait without an event ends after five minutes with an empty body: the etcd asks anew', async () => {
  const clock = new ManualClock();
  const store = await storeThat((_request, response) => response.flushHeaders());
  const { url } = await service({ etcd: store.url, clock });
  const response = await open(url, `/${token}?wait=true`);

  await clock.advance(300_000);

  expect([response.statusCode, await text(response)]).toEqual([200, '']);
});

it.each([
  ['at its start', []],
  ['when a token is to be issued', [{ name: 'mine', size: 3 }]],
])(
  'that is an etcd without its v2 API ends the service %s, with that reason',
  async (_when, tokens) => {
    const store = await fakeStore(({ url }, response) => {
      if (url === '/version') response.end('{"etcdserver":"3.4.23"}');
      else response.writeHead(404).end('404 page not found\n');
    });

    await expect(service({ etcd: store.url, tokens })).rejects.toMatchObject({
      code: 'E_DISCOVERY_STORE',
      message:
        `cannot save tokens in the store at ${store.url}: etcd 3.4.23 does not serve the v2 ` +
        'API; start it with --enable-v2',
    });
  },
);

it('the service does not begin where another listens', async () => {
  const other = await service();
  const { port } = new URL(other.url);

  const second = service({ listen: { host: '127.0.0.1', port: Number(port) } });

  await expect(second).rejects.toMatchObject({ code: 'E_DISCOVERY_LISTEN' });
});
