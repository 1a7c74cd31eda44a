import { EventEmitter } from 'node:events';
import { systemClock } from '@corral/kit';
import { expect, it } from 'vitest';
import { MemberUrlRewriter } from '../../src/etcd/calls/member-url-rewriter.js';
import { Http1Relay } from '../../src/etcd/connections/http1-relay.js';
import type { ProxiedConnection } from '../../src/etcd/connections/proxied-connection.js';
import { EtcdRun } from '../../src/etcd/injection/etcd-run.js';
import { StoreAdmin } from '../../src/etcd/injection/store-admin.js';

it('forwards WebSocket bytes unchanged after the 101 response, including those in the same chunk', () => {
  const [client, member] = [new EventEmitter(), new EventEmitter()];
  const received = new Map([
    [client, ''],
    [member, ''],
  ]);
  const send = (target: EventEmitter, bytes: Uint8Array): void => {
    received.set(target, `${received.get(target)}${Buffer.from(bytes).toString('latin1')}`);
  };
  const connection = {
    client,
    member,
    send,
    destroy: () => undefined,
  } as unknown as ProxiedConnection;
  const run = new EtcdRun(
    systemClock,
    new StoreAdmin(
      () => [],
      () => Promise.resolve(),
    ),
    {},
  );
  new Http1Relay(connection, run, new MemberUrlRewriter([], []));
  const upgradeRequest = 'GET /v3/watch HTTP/1.1\r\nUpgrade: websocket\r\n\r\n';
  const upgradeResponse = 'HTTP/1.1 101 Switching Protocols\r\n\r\n\x81\x02{}';

  client.emit('data', Buffer.from(upgradeRequest, 'latin1'));
  expect(run.unrecordedStream).toBeUndefined();
  member.emit('data', Buffer.from(upgradeResponse, 'latin1'));
  client.emit('data', Buffer.from('\x81\x80mask', 'latin1'));
  member.emit('data', Buffer.from('\x88\x00', 'latin1'));

  expect(received.get(member)).toBe(`${upgradeRequest}\x81\x80mask`);
  expect(received.get(client)).toBe(`${upgradeResponse}\x88\x00`);
  expect(run.unrecordedStream).toBe('a client used a WebSocket, whose messages are not recorded');
});
