// Tests how commands get into the log: which member appends them, how they are batched, and who is
// told about a rejection.
import { ManualClock } from '@corral/kit/testing';
import type { Proposed, Refusal, Role } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { encodeRequest, readRequestId } from '../../src/disk/request-codec.js';
import { pendingBytesMax } from '../../src/member/limits.js';
import { Proposals } from '../../src/member/proposals.js';
import type { ProposalOutcome } from '../../src/member/backend.js';
import { Proposer } from '../../src/member/proposer.js';
import type { HostMessage } from '../../src/peer/transport.js';
import { set, turns } from '../support/test-cluster.js';

const limits = { timeoutMs: 7_000, resendMs: 2_000, pendingBytesMax: 1e9 };
const notYet = 'the v3 API begins when all members serve it; not yet: c3';
const v3 = { kind: 'v3', type: 1, bytes: new Uint8Array(1) } as const;

const command = (sequence: number, value = 'x'): Buffer =>
  encodeRequest({ session: 9, sequence, low: 1 }, set('k', value));

function told(to: string, message: HostMessage): string {
  if (message.kind === 'propose') return `${message.commands.length} to ${to}`;
  if (message.kind === 'handOn') return `${message.commands.length} on to ${to}`;
  if (message.kind !== 'proposalRefused') return message.kind;
  return `${to}: not ${message.requestIds.join()}, ${message.reason}`;
}

class Setup {
  readonly lines: string[] = [];
  readonly proposals = new Proposals({ session: 5, clock: new ManualClock(), limits });
  isSaving = false;
  asksAgain = true;
  isConnected = true;
  servesV3 = true;
  accepts = (_data: Uint8Array): boolean => true;
  closedTo: string | undefined;
  readonly core = {
    role: 'leader' as Role,
    leader: 'me' as string | undefined,
    commit: 0,
    last: 0,
    refuses: undefined as Refusal['reason'] | undefined,
    leaving: '',
    isLeaving: (id: string) => id === this.core.leaving,
    propose: (data: Uint8Array, asker = 'here'): Proposed | Refusal => {
      const { refuses: reason } = this.core;
      if (reason !== undefined) return { ok: false, reason, leader: undefined };
      this.lines.push(`${readRequestId(data).sequence} of ${asker}`);
      return { ok: true, index: (this.core.last += 1), term: 1 };
    },
  };
  readonly proposer: Proposer;

  constructor({ handsOn = false } = {}) {
    this.proposer = new Proposer({
      core: this.core,
      proposals: this.proposals,
      gate: {
        whyNot: () => this.closedTo,
        serves: () => this.servesV3,
        refusalOf: (id) => `${id} is old`,
      },
      transport: {
        connected: () => this.isConnected,
        sendHost: (to, message) => this.lines.push(told(to, message)),
      },
      handsOn,
      accepts: (data) => this.accepts(data),
      isSaving: () => this.isSaving,
      asksAgain: (sequence, wasHere) => {
        this.lines.push(`${sequence} was refused ${wasHere ? 'here' : 'there'}`);
        return this.asksAgain;
      },
    });
  }

  ask(request: Parameters<Proposals['add']>[0] = set('k')): ProposalOutcome[] {
    const outcomes: ProposalOutcome[] = [];
    void this.proposals.add(request).then((outcome) => outcomes.push(outcome));
    return outcomes;
  }

  flush(mayGather?: boolean): string[] {
    this.proposer.flush(mayGather);
    return this.lines.splice(0);
  }
}

describe('Proposer', () => {
  it("rejects a peer's commands immediately without a leader, unless it relays", () => {
    const setup = new Setup();
    Object.assign(setup.core, { role: 'follower', leader: undefined, refuses: 'not-leader' });
    setup.proposer.take('b2', [command(7)]);

    expect(setup.flush()).toEqual(['b2: not 7, not-leader']);
  });

  it('appends each command once, those of peers before local ones', () => {
    const setup = new Setup();
    setup.proposer.take('b2', [command(7), command(8)]);
    setup.ask();

    expect(setup.flush()).toEqual(['7 of b2', '8 of b2', '1 of here']);
    expect(setup.flush()).toEqual([]);
  });

  it('forwards local commands once a leader is known', () => {
    const setup = new Setup();
    Object.assign(setup.core, { role: 'follower', leader: undefined });
    const idle = setup.flush();
    setup.ask();
    const alone = setup.flush();
    setup.core.leader = 'b2';

    expect([idle, alone, setup.flush()]).toEqual([[], [], ['1 to b2']]);
    expect(setup.flush()).toEqual([]);
  });

  it("throws and queues nothing if one of a peer's commands is invalid", () => {
    const setup = new Setup();
    setup.accepts = (data) => readRequestId(data).sequence === 7;

    expect(() => setup.proposer.take('b2', [command(7), command(8)])).toThrow('not a command');
    expect(setup.flush()).toEqual([]);
  });
});

describe('forwarding from a follower', () => {
  function following(): Setup {
    const setup = new Setup();
    Object.assign(setup.core, { role: 'follower', leader: 'b2' });
    return setup;
  }

  it('waits until the leader is connected', () => {
    const setup = following();
    setup.ask();
    setup.isConnected = false;
    const before = setup.flush();
    setup.isConnected = true;

    expect([before, setup.flush()]).toEqual([[], ['1 to b2']]);
  });

  it('splits commands into frames of 1 MiB, and sends a larger command alone', () => {
    const setup = following();
    const half = 'x'.repeat(2 ** 19 - command(1, '').length);
    for (const value of [half + half + half, half, half, half, `${half}x`, '']) {
      setup.ask(set('k', value));
    }

    expect(setup.flush()).toEqual(['1 to b2', '2 to b2', '1 to b2', '2 to b2']);
  });

  it('rejects v3 commands if the leader lacks v3 support, and forwards the others', async () => {
    const setup = following();
    setup.servesV3 = false;
    const outcomes = setup.ask(v3);
    const alone = setup.flush();
    const second = setup.ask(v3);
    setup.ask();
    const withOther = setup.flush();
    setup.servesV3 = true;
    setup.ask(v3);
    await turns(1);

    expect(outcomes).toEqual([{ ok: false, failure: 'E_V3_MEMBERS', message: 'b2 is old' }]);
    expect(second).toEqual(outcomes);
    expect([alone, withOther, setup.flush()]).toEqual([[], ['1 to b2'], ['1 to b2']]);
  });
});

describe('batching while the leader saves an uncommitted entry', () => {
  function writing(): Setup {
    const setup = new Setup();
    setup.ask();
    setup.flush();
    setup.isSaving = true;
    setup.proposer.take('b2', [command(7)]);
    return setup;
  }

  it.each<readonly [string, (setup: Setup) => void]>([
    ['the save completes', (setup) => (setup.isSaving = false)],
    ['the entry is committed', (setup) => (setup.core.commit = 1)],
    [
      'the batch reaches 1 MiB',
      ({ proposer }) => proposer.take('b2', [Buffer.alloc(2 ** 20 - command(7).length)]),
    ],
    ['the member steps down', ({ core }) => (core.role = 'follower')],
  ])('holds commands until %s', (_what, change) => {
    const setup = writing();
    const gathered = setup.flush();
    change(setup);

    expect(gathered).toEqual([]);
    expect(setup.flush()[0]).toBe('7 of b2');
  });

  it('starts a new batch with the full size limit after a flush', () => {
    const setup = writing();
    const almost = Buffer.alloc(2 ** 20 - 1 - command(7).length);
    setup.proposer.take('b2', [almost]);
    const first = setup.flush();
    const all = setup.flush(false);
    setup.proposer.take('b2', [almost]);

    expect([first, all.length, setup.flush()]).toEqual([[], 2, []]);
  });
});

describe('relaying by a non-leader in etcd mode', () => {
  function following(leader?: string): Setup {
    const setup = new Setup({ handsOn: true });
    Object.assign(setup.core, { role: 'follower', leader });
    return setup;
  }

  it('holds commands until there is a leader, and then relays them', () => {
    const setup = following();
    setup.proposer.take('b2', [command(7), command(8)]);
    const alone = setup.flush();
    setup.core.leader = 'c3';

    expect([alone, setup.flush(), setup.flush()]).toEqual([[], ['2 on to c3'], []]);
  });

  it('appends held commands if the member becomes leader', () => {
    const setup = following();
    setup.proposer.take('b2', [command(7)]);
    setup.flush();
    Object.assign(setup.core, { role: 'leader', leader: 'me' });

    expect(setup.flush()).toEqual(['7 of b2']);
  });

  it('waits for the next tick before relaying commands back to their sender', () => {
    const setup = following('b2');
    setup.proposer.take('b2', [command(7)]);
    const atOnce = setup.flush();
    setup.proposer.goOn();

    expect([atOnce, setup.flush()]).toEqual([[], ['1 on to b2']]);
  });

  it('drops commands while the queue exceeds pendingBytesMax', () => {
    const setup = following();
    const [most, one] = [Buffer.alloc(pendingBytesMax), Buffer.alloc(1)];
    for (const commands of [[most], [one, one], [one]]) setup.proposer.take('b2', commands);
    setup.core.leader = 'c3';

    expect(setup.flush()).toEqual(['1 on to c3', '2 on to c3']);
    setup.proposer.take('b2', [one]);
    expect(setup.flush()).toEqual(['1 on to c3']);
  });
});

describe('a rejected command', () => {
  it('is not reported if it was relayed', () => {
    const setup = new Setup();
    setup.core.refuses = 'too-much-uncommitted';
    setup.proposer.take('b2', [command(7)], true);

    expect(setup.flush()).toEqual([]);
  });

  it('is reported to its sender by a non-leader that does not relay', () => {
    const setup = new Setup();
    Object.assign(setup.core, { role: 'follower', leader: 'b2', refuses: 'not-leader' });
    setup.proposer.take('b2', [command(7)]);

    expect(setup.flush()).toEqual(['b2: not 7, not-leader']);
  });

  it('is reported to its sender, grouped by reason', () => {
    const setup = new Setup();
    setup.closedTo = notYet;
    const ofV3 = encodeRequest({ session: 9, sequence: 8, low: 1 }, v3);
    setup.core.refuses = 'too-much-uncommitted';
    setup.proposer.take('b2', [command(7), ofV3, command(9)]);

    expect(setup.flush()).toEqual(['b2: not 7,9, too-much-uncommitted', `b2: not 8, ${notYet}`]);
  });

  it('is reported as not-a-voter if its sender is being removed', () => {
    const setup = new Setup();
    setup.core.leaving = 'b2';
    setup.proposer.take('b2', [command(7)]);
    setup.proposer.take('c3', [command(7)]);

    expect(setup.flush()).toEqual(['b2: not 7, not-a-voter', '7 of c3']);
  });

  it.each<readonly [string, string, string | undefined]>([
    ['too much is uncommitted', 'E_RAFT_TOO_MANY_REQUESTS', undefined],
    ['a member does not support it', 'E_V3_MEMBERS', notYet],
  ])('fails for its client if %s', async (what, failure, message) => {
    const setup = new Setup();
    if (message === undefined) setup.core.refuses = 'too-much-uncommitted';
    else setup.closedTo = message;
    const outcomes = setup.ask(v3);
    setup.flush();
    await turns(1);

    expect(outcomes, what).toMatchObject([{ ok: false, failure, message }]);
  });

  it.each([true, false])(
    'pauses proposing until the next tick only if it is retried (retried: %s)',
    (isHeld) => {
      const setup = new Setup();
      setup.asksAgain = isHeld;
      setup.core.refuses = 'not-leader';
      setup.ask();
      const refused = setup.flush();
      setup.core.refuses = undefined;
      setup.ask();
      const next = setup.flush();
      setup.proposer.goOn();

      expect(refused).toEqual(['1 was refused here']);
      expect([next, setup.flush()]).toEqual(isHeld ? [[], ['2 of here']] : [['2 of here'], []]);
    },
  );

  it('is passed to retryProposal as not local if a remote leader rejected it', () => {
    const { proposer, lines } = new Setup();
    proposer.refused([3, 4], 'not-leader');

    expect(lines).toEqual(['3 was refused there', '4 was refused there']);
  });
});
