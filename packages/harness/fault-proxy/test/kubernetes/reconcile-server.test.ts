// Tests the protocol between the proxy and the Go code that wraps direct calls of `Reconcile`.
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { systemClock } from '@corral/kit';
import { expect, it, onTestFinished } from 'vitest';
import { ReconcileServer } from '../../src/kubernetes/connections/reconcile-server.js';

it.each([
  ['foreground', ['start foreground', 'requeue', 'before return', 'end']],
  ['background', ['start background', 'requeue', 'end']],
])('serves a %s call', async (kind, expected) => {
  const events: string[] = [];
  const server = new ReconcileServer({
    clock: systemClock,
    startCall(callKind) {
      events.push(`start ${callKind}`);
      return {
        finishAttempt(outcome) {
          events.push(outcome);
          return { wasFaulted: false, retryAfterMs: undefined };
        },
        [Symbol.dispose]: () => void events.push('end'),
      };
    },
    beforeReturn: () => Promise.resolve(events.push('before return')),
  });
  onTestFinished(() => server.close());
  const [host = '', port] = (await server.listen()).split(':');
  const socket = connect({ host, port: Number(port) });

  socket.write(`${kind}\nrequeue\n`);

  expect(await text(socket)).toBe('call false\nreturn false\n');
  expect(events).toEqual(expected);
});
