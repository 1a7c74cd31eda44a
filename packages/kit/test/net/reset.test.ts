// Tests `resetConnection` on real TCP connections.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { resetConnection } from '../../src/net/reset.js';

async function connection(): Promise<readonly [Socket, Socket]> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const near = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [taken] = await Promise.all([once(server, 'connection'), once(near, 'connect')]);
  onTestFinished(() => void server.close());
  return [near, (taken[0] as Socket).resume()];
}

it('makes the peer see ECONNRESET', async () => {
  const [near, far] = await connection();

  resetConnection(near);

  expect(await once(far, 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
});

it('closes a connection whose shutdown is already in progress', async () => {
  const [near] = await connection();

  near.end();
  process.nextTick(() => resetConnection(near));

  expect(await once(near, 'close')).toEqual([false]);
});
