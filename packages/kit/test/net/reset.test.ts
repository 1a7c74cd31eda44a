// Tests `resetConnection` on real TCP connections.
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { resetConnection } from '../../src/net/reset.js';

async function connectPair(): Promise<readonly [Socket, Socket]> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  onTestFinished(() => void server.close());
  return [client, (accepted[0] as Socket).resume()];
}

it('makes the peer see ECONNRESET', async () => {
  const [client, peer] = await connectPair();

  resetConnection(client);

  expect(await once(peer, 'error')).toMatchObject([{ code: 'ECONNRESET' }]);
});

it('closes a connection whose shutdown is already in progress', async () => {
  const [client] = await connectPair();

  client.end();
  process.nextTick(() => resetConnection(client));

  expect(await once(client, 'close')).toEqual([false]);
});
