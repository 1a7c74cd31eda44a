// Tests forwarding a membership change to the leader, and the leader's response.
import { describe, expect, it } from 'vitest';
import type { MemberRefusal } from '../../src/member/backend.js';
import { ForwardedChanges } from '../../src/member/forwarded-changes.js';
import type { ChangeRequest } from '../../src/member/member-changes.js';
import type { HostMessage } from '../../src/peer/transport.js';

const change: ChangeRequest = {
  kind: 'add',
  id: 'd4',
  peerUrls: ['http://d4:2380'],
  session: 9,
  sequence: 3,
};
const bytes = (value: unknown): Buffer => Buffer.from(JSON.stringify(value));

class Setup {
  readonly lines: string[] = [];
  readonly sent: HostMessage[] = [];
  connected = true;
  refuse: (refusal: MemberRefusal) => void = () => undefined;
  readonly forwarded = new ForwardedChanges({
    transport: {
      connected: () => this.connected,
      sendHost: (_to, message) => this.sent.push(message),
    },
    changes: {
      take: (request, answer) => {
        this.lines.push(JSON.stringify(request));
        this.refuse = answer;
      },
      refused: (id, refusal) => this.lines.push(`rejected ${id}: ${refusal.kind}`),
    },
  });

  take(value: unknown): void {
    this.forwarded.take('b2', { kind: 'proposeChange', requestId: 3, change: bytes(value) });
  }
}

describe('ForwardedChanges on a follower', () => {
  it('sends a change only while the leader is connected', () => {
    const setup = new Setup();
    setup.connected = false;
    const early = setup.forwarded.send('b2', change);
    setup.connected = true;

    expect([early, setup.forwarded.send('b2', change)]).toEqual([false, true]);
    expect(setup.sent).toEqual([{ kind: 'proposeChange', requestId: 3, change: bytes(change) }]);
  });

  it('reports a rejection only for a response with an error', () => {
    const { forwarded, lines } = new Setup();
    const error = { code: 'x', message: '{"kind":"not-found"}' };
    forwarded.answered({ kind: 'changeAnswer', requestId: 2, error: undefined });
    forwarded.answered({ kind: 'changeAnswer', requestId: 3, error });

    expect(lines).toEqual(['rejected 3: not-found']);
  });
});

describe('ForwardedChanges on the leader', () => {
  it('drops unknown fields from a change', () => {
    const setup = new Setup();
    setup.take({ ...change, more: 1 });

    expect(setup.lines).toEqual([JSON.stringify(change)]);
  });

  it('responds when a change is rejected', () => {
    const setup = new Setup();
    setup.take(change);
    setup.refuse({ kind: 'id-exists' });

    const error = { code: 'id-exists', message: '{"kind":"id-exists"}' };
    expect(setup.sent).toEqual([{ kind: 'changeAnswer', requestId: 3, error }]);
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
    const setup = new Setup();

    expect(() => setup.take(value)).toThrow('not a change of membership');
    expect(setup.lines).toEqual([]);
  });
});
