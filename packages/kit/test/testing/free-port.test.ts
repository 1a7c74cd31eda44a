// Tests of the helpers that find unused ports.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { reservePortBlock } from '../../src/net/port-block.js';
import {
  freePort,
  freePorts,
  uniqueProcessNumber,
  connectionRefusedUrl,
} from '../../src/testing/free-port.js';

it('returns a URL that refuses connections', async () => {
  const { hostname, port } = new URL(await connectionRefusedUrl());

  const socket = connect({ host: hostname, port: Number(port) });

  await expect(once(socket, 'connect')).rejects.toMatchObject({ code: 'ECONNREFUSED' });
});

it('returns a port that a server can listen on', async () => {
  const port = await freePort();
  const server = createServer();
  onTestFinished(() => void server.close());

  server.listen({ host: '127.0.0.1', port });
  await once(server, 'listening');

  expect(server.address()).toMatchObject({ address: '127.0.0.1', port });
});

it('returns distinct ports when several are requested', async () => {
  const ports = await freePorts(20);

  expect(new Set(ports).size).toBe(20);
  expect(Math.min(...ports)).toBeGreaterThan(0);
});

it('keeps the unique process number reserved, so that no other process can claim it', async () => {
  const number = await uniqueProcessNumber();

  const next = (await reservePortBlock(10_000, number)) / 100 - 100;

  expect(number).toBeGreaterThanOrEqual(0);
  expect(next).not.toBe(number);
});
