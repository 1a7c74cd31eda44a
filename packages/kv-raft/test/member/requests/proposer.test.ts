// Tests how commands get into the log: which member appends them, how they are batched, and who is
// told about a rejection.
import { ManualClock } from '@corral/kit/testing';
import type { AcceptedProposal, Rejection, Role } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { encodeRequest, readRequestId } from '../../../src/disk/request-codec.js';
import { pendingBytesMax } from '../../../src/member/common/limits.js';
import { Proposals } from '../../../src/member/requests/proposals.js';
import type { ProposalOutcome } from '../../../src/member/common/backend.js';
import { Proposer } from '../../../src/member/requests/proposer.js';
import type { HostMessage } from '../../../src/peer/transport.js';
import { setCommand, runEventLoop } from '../../support/test-cluster.js';

const limits = { timeoutMs: 7_000, resendMs: 2_000, pendingBytesMax: 1e9 };
const v3Rejection = 'the v3 API begins when all members serve it; not yet: c3';
const v3Request = { kind: 'v3', type: 1, bytes: new Uint8Array(1) } as const;

const command = (sequence: number, value = 'x'): Buffer =>
  encodeRequest({ session: 9, sequence, low: 1 }, setCommand('k', value));

function formatMessage(to: string, message: HostMessage): string {
  if (message.kind === 'propose') return `${message.commands.length} to ${to}`;
  if (message.kind === 'handOn') return `${message.commands.length} relayed to ${to}`;
  if (message.kind !== 'proposalRefused') return message.kind;
  return `${to}: rejected ${message.requestIds.join()}, ${message.reason}`;
}

class Fixture {
  readonly lines: string[] = [];
  readonly proposals = new Proposals({ session: 5, clock: new ManualClock(), limits });
  isSaving = false;
  shouldRetry = true;
  isConnected = true;
  leaderSupportsV3 = true;
  accepts = (_data: Uint8Array): boolean => true;
  gateRejection: string | undefined;
  readonly core = {
    role: 'leader' as Role,
    leader: 'me' as string | undefined,
    commit: 0,
    lastIndex: 0,
    rejectReason: undefined as Rejection['reason'] | undefined,
    leaving: '',
    isLeaving: (id: string) => id === this.core.leaving,
    propose: (data: Uint8Array, requester = 'self'): AcceptedProposal | Rejection => {
      const { rejectReason: reason } = this.core;
      if (reason !== undefined) return { ok: false, reason, leader: undefined };
      this.lines.push(`${readRequestId(data).sequence} from ${requester}`);
      return { ok: true, index: (this.core.lastIndex += 1), term: 1 };
    },
  };
  readonly proposer: Proposer;

  constructor({ relaysProposals = false } = {}) {
    this.proposer = new Proposer({
      core: this.core,
      proposals: this.proposals,
      gate: {
        checkClusterSupport: () => this.gateRejection,
        supports: () => this.leaderSupportsV3,
        formatRejection: (id) => `${id} is old`,
      },
      transport: {
        connected: () => this.isConnected,
        sendHost: (to, message) => this.lines.push(formatMessage(to, message)),
      },
      relaysProposals,
      accepts: (data) => this.accepts(data),
      isSaving: () => this.isSaving,
      retryProposal: (sequence, isLocal) => {
        this.lines.push(`${sequence} rejected ${isLocal ? 'locally' : 'remotely'}`);
        return this.shouldRetry;
      },
    });
  }

  submit(request: Parameters<Proposals['add']>[0] = setCommand('k')): ProposalOutcome[] {
    const outcomes: ProposalOutcome[] = [];
    void this.proposals.add(request).then((outcome) => outcomes.push(outcome));
    return outcomes;
  }

  flush(mayBatch?: boolean): string[] {
    this.proposer.flush(mayBatch);
    return this.lines.splice(0);
  }
}

describe('Proposer', () => {
  it("rejects a peer's commands immediately if there is no leader and relaying is off", () => {
    const fixture = new Fixture();
    Object.assign(fixture.core, {
      role: 'follower',
      leader: undefined,
      rejectReason: 'not-leader',
    });
    fixture.proposer.receive('b2', [command(7)]);

    expect(fixture.flush()).toEqual(['b2: rejected 7, not-leader']);
  });

  it('appends the commands from peers first, then the local ones', () => {
    const fixture = new Fixture();
    fixture.proposer.receive('b2', [command(7), command(8)]);
    fixture.submit();

    expect(fixture.flush()).toEqual(['7 from b2', '8 from b2', '1 from self']);
    expect(fixture.flush()).toEqual([]);
  });

  it('forwards local commands once a leader is known', () => {
    const fixture = new Fixture();
    Object.assign(fixture.core, { role: 'follower', leader: undefined });
    const idle = fixture.flush();
    fixture.submit();
    const withoutLeader = fixture.flush();
    fixture.core.leader = 'b2';

    expect([idle, withoutLeader, fixture.flush()]).toEqual([[], [], ['1 to b2']]);
    expect(fixture.flush()).toEqual([]);
  });

  it("throws and queues nothing if one of a peer's commands is invalid", () => {
    const fixture = new Fixture();
    fixture.accepts = (data) => readRequestId(data).sequence === 7;

    expect(() => fixture.proposer.receive('b2', [command(7), command(8)])).toThrow('not a command');
    expect(fixture.flush()).toEqual([]);
  });
});

describe('forwarding from a follower', () => {
  function createFollower(): Fixture {
    const fixture = new Fixture();
    Object.assign(fixture.core, { role: 'follower', leader: 'b2' });
    return fixture;
  }

  it('waits until the leader is connected', () => {
    const fixture = createFollower();
    fixture.submit();
    fixture.isConnected = false;
    const before = fixture.flush();
    fixture.isConnected = true;

    expect([before, fixture.flush()]).toEqual([[], ['1 to b2']]);
  });

  it('splits commands into frames of 1 MiB, and sends a larger command alone', () => {
    const fixture = createFollower();
    const halfFrame = 'x'.repeat(2 ** 19 - command(1, '').length);
    for (const value of [
      halfFrame + halfFrame + halfFrame,
      halfFrame,
      halfFrame,
      halfFrame,
      `${halfFrame}x`,
      '',
    ]) {
      fixture.submit(setCommand('k', value));
    }

    expect(fixture.flush()).toEqual(['1 to b2', '2 to b2', '1 to b2', '2 to b2']);
  });

  it('rejects v3 commands if the leader lacks v3 support, and forwards the others', async () => {
    const fixture = createFollower();
    fixture.leaderSupportsV3 = false;
    const outcomes = fixture.submit(v3Request);
    const v3Only = fixture.flush();
    const second = fixture.submit(v3Request);
    fixture.submit();
    const withV2Request = fixture.flush();
    fixture.leaderSupportsV3 = true;
    fixture.submit(v3Request);
    await runEventLoop(1);

    expect(outcomes).toEqual([{ ok: false, failure: 'E_V3_MEMBERS', message: 'b2 is old' }]);
    expect(second).toEqual(outcomes);
    expect([v3Only, withV2Request, fixture.flush()]).toEqual([[], ['1 to b2'], ['1 to b2']]);
  });
});

describe('batching while the leader saves an uncommitted entry', () => {
  function createSavingLeader(): Fixture {
    const fixture = new Fixture();
    fixture.submit();
    fixture.flush();
    fixture.isSaving = true;
    fixture.proposer.receive('b2', [command(7)]);
    return fixture;
  }

  it.each<readonly [string, (fixture: Fixture) => void]>([
    ['the save completes', (fixture) => (fixture.isSaving = false)],
    ['the entry is committed', (fixture) => (fixture.core.commit = 1)],
    [
      'the batch reaches 1 MiB',
      ({ proposer }) => proposer.receive('b2', [Buffer.alloc(2 ** 20 - command(7).length)]),
    ],
    ['the member steps down', ({ core }) => (core.role = 'follower')],
  ])('holds commands until %s', (_label, change) => {
    const fixture = createSavingLeader();
    const whileBatching = fixture.flush();
    change(fixture);

    expect(whileBatching).toEqual([]);
    expect(fixture.flush()[0]).toBe('7 from b2');
  });

  it('resets the size of the batch after a flush', () => {
    const fixture = createSavingLeader();
    const almostFull = Buffer.alloc(2 ** 20 - 1 - command(7).length);
    fixture.proposer.receive('b2', [almostFull]);
    const whileBatching = fixture.flush();
    const forced = fixture.flush(false);
    fixture.proposer.receive('b2', [almostFull]);

    expect([whileBatching, forced.length, fixture.flush()]).toEqual([[], 2, []]);
  });
});

describe('a follower that relays commands (etcd mode)', () => {
  function createFollower(leader?: string): Fixture {
    const fixture = new Fixture({ relaysProposals: true });
    Object.assign(fixture.core, { role: 'follower', leader });
    return fixture;
  }

  it('holds commands until there is a leader, and then relays them', () => {
    const fixture = createFollower();
    fixture.proposer.receive('b2', [command(7), command(8)]);
    const withoutLeader = fixture.flush();
    fixture.core.leader = 'c3';

    expect([withoutLeader, fixture.flush(), fixture.flush()]).toEqual([
      [],
      ['2 relayed to c3'],
      [],
    ]);
  });

  it('appends held commands if the member becomes leader', () => {
    const fixture = createFollower();
    fixture.proposer.receive('b2', [command(7)]);
    fixture.flush();
    Object.assign(fixture.core, { role: 'leader', leader: 'me' });

    expect(fixture.flush()).toEqual(['7 from b2']);
  });

  it('waits for the next tick if the leader is the peer that sent the commands', () => {
    const fixture = createFollower('b2');
    fixture.proposer.receive('b2', [command(7)]);
    const beforeTick = fixture.flush();
    fixture.proposer.resume();

    expect([beforeTick, fixture.flush()]).toEqual([[], ['1 relayed to b2']]);
  });

  it('drops commands while the queue exceeds pendingBytesMax', () => {
    const fixture = createFollower();
    const [maxSized, oneByte] = [Buffer.alloc(pendingBytesMax), Buffer.alloc(1)];
    for (const commands of [[maxSized], [oneByte, oneByte], [oneByte]])
      fixture.proposer.receive('b2', commands);
    fixture.core.leader = 'c3';

    expect(fixture.flush()).toEqual(['1 relayed to c3', '2 relayed to c3']);
    fixture.proposer.receive('b2', [oneByte]);
    expect(fixture.flush()).toEqual(['1 relayed to c3']);
  });
});

describe('a rejected command', () => {
  it('is not reported to a peer that only relayed it', () => {
    const fixture = new Fixture();
    fixture.core.rejectReason = 'too-much-uncommitted';
    fixture.proposer.receive('b2', [command(7)], true);

    expect(fixture.flush()).toEqual([]);
  });

  it('is reported to the sending peer by a follower with relaying off', () => {
    const fixture = new Fixture();
    Object.assign(fixture.core, { role: 'follower', leader: 'b2', rejectReason: 'not-leader' });
    fixture.proposer.receive('b2', [command(7)]);

    expect(fixture.flush()).toEqual(['b2: rejected 7, not-leader']);
  });

  it('is reported to the sending peer in one message per reason', () => {
    const fixture = new Fixture();
    fixture.gateRejection = v3Rejection;
    const v3Command = encodeRequest({ session: 9, sequence: 8, low: 1 }, v3Request);
    fixture.core.rejectReason = 'too-much-uncommitted';
    fixture.proposer.receive('b2', [command(7), v3Command, command(9)]);

    expect(fixture.flush()).toEqual([
      'b2: rejected 7,9, too-much-uncommitted',
      `b2: rejected 8, ${v3Rejection}`,
    ]);
  });

  it('is reported as not-a-voter if its sender is being removed', () => {
    const fixture = new Fixture();
    fixture.core.leaving = 'b2';
    fixture.proposer.receive('b2', [command(7)]);
    fixture.proposer.receive('c3', [command(7)]);

    expect(fixture.flush()).toEqual(['b2: rejected 7, not-a-voter', '7 from c3']);
  });

  it.each<readonly [string, string, string | undefined]>([
    ['too much is uncommitted', 'E_RAFT_TOO_MANY_REQUESTS', undefined],
    ['a member does not support it', 'E_V3_MEMBERS', v3Rejection],
  ])("fails the client's request if %s", async (label, failure, message) => {
    const fixture = new Fixture();
    if (message === undefined) fixture.core.rejectReason = 'too-much-uncommitted';
    else fixture.gateRejection = message;
    const outcomes = fixture.submit(v3Request);
    fixture.flush();
    await runEventLoop(1);

    expect(outcomes, label).toMatchObject([{ ok: false, failure, message }]);
  });

  it.each([true, false])(
    'pauses new proposals until the next tick only if it will be retried (%s)',
    (shouldRetry) => {
      const fixture = new Fixture();
      fixture.shouldRetry = shouldRetry;
      fixture.core.rejectReason = 'not-leader';
      fixture.submit();
      const rejected = fixture.flush();
      fixture.core.rejectReason = undefined;
      fixture.submit();
      const next = fixture.flush();
      fixture.proposer.resume();

      expect(rejected).toEqual(['1 rejected locally']);
      expect([next, fixture.flush()]).toEqual(
        shouldRetry ? [[], ['2 from self']] : [['2 from self'], []],
      );
    },
  );

  it('is passed to retryProposal with isLocal=false if another member rejected it', () => {
    const { proposer, lines } = new Fixture();
    proposer.onRejected([3, 4], 'not-leader');

    expect(lines).toEqual(['3 rejected remotely', '4 rejected remotely']);
  });
});
