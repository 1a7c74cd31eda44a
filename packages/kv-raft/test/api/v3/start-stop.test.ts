// Tests peers that connect during startup, and clients that stay connected during shutdown.
import { once } from 'node:events';
import { connect } from 'node:net';
import type { Socket } from 'node:net';
import { freePorts } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { readResponse, openRawRequest } from '../../support/api/exchange.js';
import { singleMemberArgs, startFromArgs, temporaryDirectory } from '../../support/member.js';
import { CallFailure, V3Client } from '../../support/api/v3-client.js';

it('stops cleanly even if peers connected while it was starting', async () => {
  await using directory = await temporaryDirectory();
  const [port = 0] = await freePorts(1);
  const listenArgs = ['--listen-peer-urls', `http://127.0.0.1:${port}`, '--enable-v3'];
  const args = [...singleMemberArgs(directory.path), ...listenArgs];
  const sockets: Socket[] = [];
  let isStarted = false;
  const dial = (): void => {
    if (isStarted) return;
    const socket = connect(port, '127.0.0.1', () => setImmediate(dial));
    socket.on('error', () => setImmediate(dial));
    sockets.push(socket);
  };
  dial();

  const member = await startFromArgs(args);
  isStarted = true;
  await member.stop({ graceMs: 0 });

  expect(sockets.length).toBeGreaterThan(1);
  for (const socket of sockets) socket.destroy();
});

it('fails keep-alive streams on shutdown instead of waiting for them', async () => {
  await using directory = await temporaryDirectory();
  const args = [...singleMemberArgs(directory.path), '--enable-v3', '--failover=quick'];
  const member = await startFromArgs(args);
  using client = new V3Client(member.clientUrls[0]!);
  const stream = client.open('leaseKeepAlive');
  stream.send({ id: 5n });
  await stream.next();

  const [outcome] = await Promise.allSettled([stream.next(), member.stop({ graceMs: 60_000 })]);

  const reason = new CallFailure(14, 'etcdserver: server stopped');
  expect(outcome).toEqual({ status: 'rejected', reason });
});

it('stops promptly even if clients keep reconnecting', async () => {
  await using directory = await temporaryDirectory();
  const args = [...singleMemberArgs(directory.path), '--enable-v3', '--failover=quick'];
  const member = await startFromArgs(args);
  const [url = ''] = member.clientUrls;
  let isStopped = false;
  const watchRepeatedly = async (): Promise<void> => {
    while (!isStopped) {
      using client = new V3Client(url);
      const watch = client.open('watch');
      watch.send({ createRequest: { key: 'a' } });
      await watch.next().catch(() => undefined);
      await watch.next().catch(() => undefined);
    }
  };
  const clients = Array.from({ length: 20 }, watchRepeatedly);
  using first = new V3Client(url);
  await first.call('range', { key: 'a' });

  // The grace period is so long that the test times out if the member waits for it.
  await member.stop({ graceMs: 600_000 });
  isStopped = true;

  await Promise.all(clients);
});

it('drops open streams without a gRPC status when it stops with --failover=etcd', async () => {
  await using directory = await temporaryDirectory();
  const args = [...singleMemberArgs(directory.path), '--enable-v3', '--failover=etcd'];
  const member = await startFromArgs(args);
  const [url = ''] = member.clientUrls;
  using client = new V3Client(url);
  const renewals = client.open('leaseKeepAlive');
  const watch = client.open('watch');
  renewals.send({ id: 5n });
  watch.send({ createRequest: { key: 'a' } });
  const body = '{"create_request":{"key":"YQ=="}}';
  const jsonWatch = await openRawRequest(url, { method: 'POST', path: '/v3/watch', body });
  await Promise.all([renewals.next(), watch.next(), once(jsonWatch, 'data')]);

  const outcomes = Promise.allSettled([renewals.next(), watch.next(), readResponse(jsonWatch)]);
  await member.stop({ graceMs: 20 });

  // The gRPC streams end with neither a message nor a status.
  const silentEnd = { status: 'fulfilled', value: undefined };
  const connectionReset = {
    status: 'rejected',
    reason: expect.objectContaining({ code: 'ECONNRESET' }) as unknown,
  };
  expect(await outcomes).toEqual([silentEnd, silentEnd, connectionReset]);
});

it('rejects JSON calls during shutdown with a retryable 503 error', async () => {
  await using directory = await temporaryDirectory();
  const args = [...singleMemberArgs(directory.path), '--enable-v3', '--failover=quick'];
  const member = await startFromArgs(args);
  const put = { method: 'POST', body: '{"key":"YQ==","value":"MQ=="}' };

  const stopPromise = member.stop({ graceMs: 5_000 });
  const response = await fetch(`${member.clientUrls[0]!}/v3/kv/put`, put);
  const body: unknown = await response.json();
  await stopPromise;

  expect(response.status).toBe(503);
  expect(body).toMatchObject({
    code: 14,
    message: 'etcdserver: not capable: this member is shutting down',
  });
});
