// Tests the handling of connections from the parent process, and the idle report.
import { EventEmitter } from 'node:events';
import { createServer } from 'node:http';
import { Duplex } from 'node:stream';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { serveParentConnections } from '../../src/server/parent-connections.js';

class FakeParent extends EventEmitter<{ message: [unknown, unknown] }> {
  readonly sentMessages: unknown[] = [];

  send(message: unknown): void {
    this.sentMessages.push(message);
  }
}

const createIdleSocket = () =>
  new Duplex({ read: () => undefined, write: (_chunk, _encoding, done) => done() });

it('reports the total connection count to the parent process after each idle minute', async () => {
  const parent = new FakeParent();
  const clock = new ManualClock();
  serveParentConnections(createServer(), parent, { clock, idleMs: 60_000 });

  await clock.advance(59_000);
  const socket = createIdleSocket();
  parent.emit('message', 'connection', socket);
  await clock.advance(600_000);
  expect(parent.sentMessages).toEqual([]);

  socket.destroy();
  await clock.advance(59_000);
  // A connection that was closed in transit arrives without a handle.
  parent.emit('message', 'connection', undefined);
  await clock.advance(59_000);
  expect(parent.sentMessages).toEqual([]);

  await clock.advance(1_000);
  expect(parent.sentMessages).toEqual([{ idleAfter: 2 }]);

  await clock.advance(60_000);
  expect(parent.sentMessages).toEqual([{ idleAfter: 2 }, { idleAfter: 2 }]);
});
