// Peers that connect during startup, and clients that stay connected during shutdown.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { freePorts } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { finish, open } from '../../support/exchange.js';
import { singleMemberWords, start, temporaryDirectory } from '../../support/member.js';
import { CallFailure, V3Client } from '../../support/v3-client.js';

it('can stop after peers connected during its startup', async () => {
  await using directory = await temporaryDirectory();
  const [port = 0] = await freePorts(1);
  const listen = ['--listen-peer-urls', `http://127.0.0.1:${port}`, '--enable-v3'];
  const words = [...singleMemberWords(directory.path), ...listen];
  const sockets: Socket[] = [];
  let isStarted = false;
  const dial = (): void => {
    if (isStarted) return;
    const socket = connect(port, '127.0.0.1', () => setImmediate(dial));
    socket.on('error', () => setImmediate(dial));
    sockets.push(socket);
  };
  dial();

  const started = await start(words);
  isStarted = true;
  await started.stop({ graceMs: 0 });

  expect(sockets.length).toBeGreaterThan(1);
  for (const socket of sockets) socket.destroy();
});

it('fails keep-alive streams on shutdown instead of waiting for them', async () => {
  await using directory = await temporaryDirectory();
  const words = [...singleMemberWords(directory.path), '--enable-v3', '--failover=quick'];
  const started = await start(words);
  using client = new V3Client(started.clientUrls[0]!);
  const stream = client.open('leaseKeepAlive');
  stream.send({ id: 5n });
  await stream.next();

  const [end] = await Promise.allSettled([stream.next(), started.stop({ graceMs: 60_000 })]);

  const reason = new CallFailure(14, 'etcdserver: server stopped');
  expect(end).toEqual({ status: 'rejected', reason });
});

it('stops promptly even if clients keep reconnecting', async () => {
  await using directory = await temporaryDirectory();
  const words = [...singleMemberWords(directory.path), '--enable-v3', '--failover=quick'];
  const started = await start(words);
  const [url = ''] = started.clientUrls;
  let isStopped = false;
  const watchAgain = async (): Promise<void> => {
    while (!isStopped) {
      using client = new V3Client(url);
      const watch = client.open('watch');
      watch.send({ createRequest: { key: 'a' } });
      await watch.next().catch(() => undefined);
      await watch.next().catch(() => undefined);
    }
  };
  const clients = Array.from({ length: 20 }, watchAgain);
  using first = new V3Client(url);
  await first.call('range', { key: 'a' });

  // The test times out if the member waits for this grace period.
  await started.stop({ graceMs: 600_000 });
  isStopped = true;

  await Promise.all(clients);
});

it("drops open calls without an error after the grace period, with etcd's failover", async () => {
  await using directory = await temporaryDirectory();
  const words = [...singleMemberWords(directory.path), '--enable-v3', '--failover=etcd'];
  const started = await start(words);
  const [url = ''] = started.clientUrls;
  using client = new V3Client(url);
  const renewals = client.open('leaseKeepAlive');
  const watch = client.open('watch');
  renewals.send({ id: 5n });
  watch.send({ createRequest: { key: 'a' } });
  const body = '{"create_request":{"key":"YQ=="}}';
  const inJson = await open(url, { method: 'POST', path: '/v3/watch', body });
  await Promise.all([renewals.next(), watch.next(), once(inJson, 'data')]);

  const ends = Promise.allSettled([renewals.next(), watch.next(), finish(inJson)]);
  await started.stop({ graceMs: 20 });

  // The gRPC streams end with neither a message nor a status.
  const nothing = { status: 'fulfilled', value: undefined };
  const cut = {
    status: 'rejected',
    reason: expect.objectContaining({ code: 'ECONNRESET' }) as unknown,
  };
  expect(await ends).toEqual([nothing, nothing, cut]);
});

it('rejects JSON calls during shutdown with an error that shows they were not executed', async () => {
  await using directory = await temporaryDirectory();
  const words = [...singleMemberWords(directory.path), '--enable-v3', '--failover=quick'];
  const started = await start(words);
  const put = { method: 'POST', body: '{"key":"YQ==","value":"MQ=="}' };

  const stopping = started.stop({ graceMs: 5_000 });
  const late = await fetch(`${started.clientUrls[0]!}/v3/kv/put`, put);
  const answer: unknown = await late.json();
  await stopping;

  expect(late.status).toBe(503);
  expect(answer).toMatchObject({
    code: 14,
    message: 'etcdserver: not capable: this member is shutting down',
  });
});
