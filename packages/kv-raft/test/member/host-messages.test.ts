// The questions of members to each other beside Raft, and how they answer.
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { encodeRequest } from '../../src/disk/request-codec.js';
import type { MemberRefusal, ProposalOutcome } from '../../src/member/backend.js';
import { ForwardedRequests } from '../../src/member/forwarded-requests.js';
import type { ChangeRequest } from '../../src/member/member-changes.js';
import { Proposals } from '../../src/member/proposals.js';
import type { HostMessage } from '../../src/peer/transport.js';
import { set, turns } from '../support/test-cluster.js';

const limits = { timeoutMs: 7_000, resendMs: 2_000, pendingBytesMax: 1e9 };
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
  readonly proposals = new Proposals({ session: 5, clock: new ManualClock(), limits });
  connected = true;
  serves = true;
  accepts = (_data: Uint8Array): boolean => true;
  refuse: (refusal: MemberRefusal) => void = () => undefined;
  readonly forwarded = new ForwardedRequests({
    transport: {
      connected: () => this.connected,
      sendHost: (_to, message) => this.sent.push(message),
    },
    proposals: this.proposals,
    proposer: {
      take: (from, commands) => this.lines.push(`${commands.length} commands of ${from}`),
      refused: (ids, reason) => this.lines.push(`refused ${ids.join()}: ${reason}`),
    },
    leaderReads: {
      askedBy: (from, round) => this.lines.push(`${from} asks ${round}`),
      confirmed: (round, index) => this.lines.push(`${round} at ${index}`),
    },
    changes: {
      take: (request, answer) => {
        this.lines.push(JSON.stringify(request));
        this.refuse = answer;
      },
      refused: (id, refusal) => this.lines.push(`no change ${id}: ${refusal.kind}`),
    },
    gate: { serves: () => this.serves, refusalOf: (id) => `${id} is old` },
    accepts: (data) => this.accepts(data),
    schedule: () => this.lines.push('turn'),
  });

  told(message: HostMessage): string[] {
    this.forwarded.onHostMessage('b2', message);
    return this.lines.splice(0);
  }
}

describe('a message of another member', () => {
  it.each<readonly [HostMessage, string]>([
    [{ kind: 'propose', commands: [bytes(1), bytes(2)] }, '2 commands of b2'],
    [{ kind: 'proposalRefused', requestIds: [3, 4], reason: 'why' }, 'refused 3,4: why'],
    [{ kind: 'readIndex', round: 7 }, 'b2 asks 7'],
    [{ kind: 'readIndexAnswer', round: 7, index: 9 }, '7 at 9'],
    [
      { kind: 'proposeChange', requestId: 3, change: bytes({ ...change, more: 1 }) },
      JSON.stringify(change),
    ],
    [
      { kind: 'changeAnswer', requestId: 3, error: { code: 'x', message: '{"kind":"not-found"}' } },
      'no change 3: not-found',
    ],
  ])('is passed on, and a turn follows: %o', (message, line) => {
    expect(new Setup().told(message)).toEqual([line, 'turn']);
  });

  it('that tells of no error refuses no change', () => {
    expect(new Setup().told({ kind: 'changeAnswer', requestId: 3, error: undefined })).toEqual([
      'turn',
    ]);
  });

  it('that is a change of members is answered when the change is refused', () => {
    const setup = new Setup();
    setup.told({ kind: 'proposeChange', requestId: 3, change: bytes(change) });
    setup.refuse({ kind: 'id-exists' });

    const error = { code: 'id-exists', message: '{"kind":"id-exists"}' };
    expect(setup.sent).toEqual([{ kind: 'changeAnswer', requestId: 3, error }]);
  });

  it('with a command that not every member can apply is an error, and nothing of it is taken', () => {
    const setup = new Setup();
    setup.accepts = ({ length }) => length === 1;

    expect(() => setup.told({ kind: 'propose', commands: [bytes(1), bytes(22)] })).toThrow(
      'not a command',
    );
    expect(setup.lines).toEqual([]);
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
  ])('that is no change of members is an error: %o', (value) => {
    const setup = new Setup();
    const message = { kind: 'proposeChange', requestId: 3, change: bytes(value) } as const;

    expect(() => setup.told(message)).toThrow('not a change of membership');
    expect(setup.lines).toEqual([]);
  });
});

describe('what clients of a follower ask for', () => {
  const sizes = ({ sent }: Setup): number[] =>
    sent.map((message) => (message.kind === 'propose' ? message.commands.length : 0));

  it('waits here until the leader is connected', () => {
    const setup = new Setup();
    void setup.proposals.add(set('k'));
    setup.connected = false;
    setup.forwarded.sendProposals('b2');
    const wasSent = setup.forwarded.sendChange('b2', change);
    const before = [...setup.sent];
    setup.connected = true;
    setup.forwarded.sendProposals('b2');
    setup.forwarded.sendProposals('b2');

    expect([wasSent, before, sizes(setup)]).toEqual([false, [], [1]]);
    expect(setup.forwarded.sendChange('b2', change)).toBe(true);
    expect(setup.sent[1]).toEqual({ kind: 'proposeChange', requestId: 3, change: bytes(change) });
  });

  it('goes in frames of a mebibyte, and a larger command in one of its own', () => {
    const setup = new Setup();
    const head = encodeRequest({ session: 5, sequence: 1, low: 1 }, set('k', '')).length;
    const half = 'x'.repeat(2 ** 19 - head);
    for (const value of [half + half + half, half, half, half, `${half}x`, '']) {
      void setup.proposals.add(set('k', value));
    }

    setup.forwarded.sendProposals('b2');

    expect(sizes(setup)).toEqual([1, 2, 1, 2]);
  });

  it('is refused if it is of the v3 API, which the leader does not know; the rest goes', async () => {
    const setup = new Setup();
    setup.serves = false;
    const outcomes: ProposalOutcome[] = [];
    const v3 = { kind: 'v3', type: 1, bytes: new Uint8Array(1) } as const;
    void setup.proposals.add(v3).then((outcome) => outcomes.push(outcome));
    void setup.proposals.add(set('k'));

    setup.forwarded.sendProposals('b2');
    await turns(1);

    expect(outcomes).toEqual([{ ok: false, failure: 'E_V3_MEMBERS', message: 'b2 is old' }]);
    expect(sizes(setup)).toEqual([1]);
    setup.serves = true;
    void setup.proposals.add(v3);
    setup.forwarded.sendProposals('b2');
    expect(sizes(setup)).toEqual([1, 1]);
  });
});
