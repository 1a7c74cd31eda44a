import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { ConnectionScanner } from '../../src/foreign-servers/connection-scanner.js';
import { ForeignServers } from '../../src/foreign-servers/foreign-servers.js';

it("finds the holder of a connection although one read of the table shows only the server's end", async () => {
  const listener = createServer().listen(0, '127.0.0.1');
  await once(listener, 'listening');
  const { port } = listener.address() as AddressInfo;
  const client = connect(port, '127.0.0.1');
  onTestFinished(() => {
    client.destroy();
    listener.close();
  });
  await Promise.all([once(client, 'connect'), once(listener, 'connection')]);
  const server = { host: '127.0.0.1', port, name: 'your cluster', remedies: [] };
  const servers = new ForeignServers([server]);
  // A listener of this process would not count as foreign.
  vi.spyOn(servers, 'list').mockReturnValue([server]);
  const serverEnds = servers.listSockets().filter(({ local }) => local.port === port);
  vi.spyOn(servers, 'listSockets').mockReturnValueOnce(serverEnds);

  expect(new ConnectionScanner(servers).scan(() => [])).toEqual([{ server, pid: process.pid }]);
});
