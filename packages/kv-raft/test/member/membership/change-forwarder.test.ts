// Tests forwarding a membership change to the leader, and the leader's response.
import { describe, expect, it } from 'vitest';
import type { MemberRejection } from '../../../src/member/common/backend.js';
import { ChangeForwarder } from '../../../src/member/membership/change-forwarder.js';
import type { ChangeRequest } from '../../../src/member/membership/member-changes.js';
import type { HostMessage } from '../../../src/peer/transport.js';

const change: ChangeRequest = {
  kind: 'add',
  id: 'd4',
  peerUrls: ['http://d4:2380'],
  session: 9,
  sequence: 3,
};
const encodeJson = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

class Fixture {
  readonly lines: string[] = [];
  readonly sent: HostMessage[] = [];
  connected = true;
  reject: (rejection: MemberRejection) => void = () => undefined;
  readonly forwarded = new ChangeForwarder({
    transport: {
      connected: () => this.connected,
      sendHost: (_to, message) => this.sent.push(message),
    },
    changes: {
      enqueue: (request, reject) => {
        this.lines.push(JSON.stringify(request));
        this.reject = reject;
      },
      onRejected: (id, rejection) => this.lines.push(`rejected ${id}: ${rejection.kind}`),
    },
  });

  receive(value: unknown): void {
    this.forwarded.onRequest('b2', {
      kind: 'proposeChange',
      requestId: 3,
      change: encodeJson(value),
    });
  }
}

describe('ChangeForwarder on a follower', () => {
  it('sends a change only while the leader is connected', () => {
    const fixture = new Fixture();
    fixture.connected = false;
    const whileDisconnected = fixture.forwarded.send('b2', change);
    fixture.connected = true;

    expect([whileDisconnected, fixture.forwarded.send('b2', change)]).toEqual([false, true]);
    expect(fixture.sent).toEqual([
      { kind: 'proposeChange', requestId: 3, change: encodeJson(change) },
    ]);
  });

  it('reports a rejection only for a response with an error', () => {
    const { forwarded, lines } = new Fixture();
    const error = { code: 'x', message: '{"kind":"not-found"}' };
    forwarded.onResponse({ kind: 'changeAnswer', requestId: 2, error: undefined });
    forwarded.onResponse({ kind: 'changeAnswer', requestId: 3, error });

    expect(lines).toEqual(['rejected 3: not-found']);
  });
});

describe('ChangeForwarder on the leader', () => {
  it('drops unknown fields from a change', () => {
    const fixture = new Fixture();
    fixture.receive({ ...change, more: 1 });

    expect(fixture.lines).toEqual([JSON.stringify(change)]);
  });

  it('responds when a change is rejected', () => {
    const fixture = new Fixture();
    fixture.receive(change);
    fixture.reject({ kind: 'id-exists' });

    const error = { code: 'id-exists', message: '{"kind":"id-exists"}' };
    expect(fixture.sent).toEqual([{ kind: 'changeAnswer', requestId: 3, error }]);
  });

  it.each([
    null,
    {},
    { ...change, kind: 'burn' },
    { ...change, kind: undefined },
    { ...change, id: 'no id' },
    { ...change, id: 7 },
    { ...change, id: '0123456789abcdef0' },
    { ...change, peerUrls: 'http://d4:2380' },
    { ...change, peerUrls: ['http://d4:2380', 4] },
    { ...change, session: 'x' },
    { ...change, sequence: 0.5 },
  ])('throws on a malformed change: %o', (value) => {
    const fixture = new Fixture();

    expect(() => fixture.receive(value)).toThrow('not a change of membership');
    expect(fixture.lines).toEqual([]);
  });
});
