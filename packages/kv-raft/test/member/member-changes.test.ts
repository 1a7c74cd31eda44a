// Tests one member's role in membership changes: forwarding them to the leader, proposing them as
// leader, and responding to clients.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import type { MembershipChange, Proposed, Refusal, Role } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { entryLevel } from '../../src/disk/entry-level.js';
import { encodeRequest } from '../../src/disk/request-codec.js';
import { Applier } from '../../src/member/applier.js';
import type { MemberOutcome, MemberRefusal } from '../../src/member/backend.js';
import type { ChangeKind } from '../../src/member/change-rules.js';
import { MemberChanges } from '../../src/member/member-changes.js';
import type { ChangeRequest } from '../../src/member/member-changes.js';
import { encodeChangeContext, publishCommand } from '../../src/member/members.js';
import { nobody } from '../support/applying.js';
import { turns } from '../support/test-cluster.js';

const url = (id: string): string => `http://${id}:2380`;
const exists: MemberRefusal = { kind: 'id-exists' };
const timeOut: MemberRefusal = { kind: 'failed', failure: 'E_RAFT_TIMEOUT' };

/** A cluster of a1 (the local member), b2 and optionally the learner l3. All have started. */
class Setup {
  readonly clock = new ManualClock();
  readonly log = new RecordingLog();
  readonly sent: string[] = [];
  readonly proposed: MembershipChange[] = [];
  readonly connected = new Set<string>();
  readonly held: Record<string, number> = {};
  turnsAsked = 0;
  /** The learner's match index. The leader's log has ten entries. */
  match = 10;
  reachable = true;
  leaderKnowsLearners = true;
  tooEarly: string | undefined;
  readonly applier = new Applier({
    ...nobody,
    onMembership: (change) => this.changes.applied(change),
  });
  readonly core = {
    role: 'leader' as Role,
    leader: 'a1' as string | undefined,
    voters: new Set(['a1', 'b2']),
    learners: new Set<string>(),
    refuses: undefined as Refusal['reason'] | undefined,
    status: () => ({
      lastIndex: 10,
      progress: new Map([
        [
          'l3',
          { match: this.match, next: 11, state: 'replicate', inflight: 0, recentlyActive: true },
        ],
      ] as const),
    }),
    proposeMembership: (change: MembershipChange): Proposed | Refusal => {
      const { refuses: reason } = this.core;
      if (reason !== undefined) return { ok: false, reason, leader: undefined };
      this.proposed.push(change);
      return { ok: true, index: 1, term: 1 };
    },
  };
  readonly changes: MemberChanges;
  #sequence = 0;

  constructor({ learner = false, strict = false, learnersMax = 1 } = {}) {
    this.changes = new MemberChanges({
      self: 'a1',
      core: this.core,
      members: this.applier.members,
      clock: this.clock,
      logger: this.log,
      session: 5,
      timeoutMs: 7_000,
      strict,
      learnersMax,
      gate: {
        whyNot: (level) => (level === entryLevel.learners ? this.tooEarly : undefined),
        serves: (_id, level) => level !== entryLevel.learners || this.leaderKnowsLearners,
        refusalOf: (id, level) => `${id} is below ${level}`,
      },
      takeSequence: () => (this.#sequence += 1),
      schedule: () => (this.turnsAsked += 1),
      sendToLeader: (leader, { kind, id }) => {
        this.sent.push(`${leader}: ${kind} ${id}`);
        return this.reachable;
      },
      connected: (id) => this.connected.has(id),
      heldMs: (id) => this.held[id],
    });
    for (const id of ['a1', 'b2']) this.#join('add', id);
    if (!learner) return;
    this.#join('addLearner', 'l3');
    this.core.learners.add('l3');
  }

  follow(leader: string | undefined): void {
    Object.assign(this.core, { role: 'follower', leader });
  }

  /** Submits a change. Its outcome is later pushed to the returned array. */
  ask(kind: ChangeKind, id: string, peerUrls = [url(id)]): MemberOutcome[] {
    const outcomes: MemberOutcome[] = [];
    void this.changes.ask({ kind, id, peerUrls }).then((outcome) => outcomes.push(outcome));
    return outcomes;
  }

  apply(kind: MembershipChange['kind'], node: string, sequence = 0): void {
    const context = encodeChangeContext({ peerUrls: [url(node)], session: 5, sequence });
    this.#apply({ kind, node, context });
  }

  /** Flushes, applies the proposed changes, and returns them as text. */
  async turn(): Promise<string[]> {
    this.changes.flush();
    const now = this.proposed.splice(0);
    for (const change of now) this.#apply(change);
    await turns(1);
    return now.map(({ kind, node }) => `${kind} ${node}`);
  }

  #apply(change: MembershipChange): void {
    const index = this.applier.appliedIndex + 1;
    this.applier.apply({ index, term: 1, kind: 'membership', data: new Uint8Array(0), change });
  }

  #join(kind: 'add' | 'addLearner', id: string): void {
    this.apply(kind, id);
    const understands = { level: 3, version: '3.6.0' };
    const command = publishCommand({ id, name: `name-${id}`, clientUrls: [], understands });
    const index = this.applier.appliedIndex + 1;
    const data = encodeRequest({ session: 1, sequence: index, low: 1 }, command);
    this.applier.apply({ index, term: 1, kind: 'command', data, change: undefined });
  }
}

const refusal = (of: MemberRefusal): MemberOutcome[] => [{ ok: false, refusal: of }];
const request = (sequence: number, id = 'd4'): ChangeRequest => ({
  kind: 'add',
  id,
  peerUrls: [url(id)],
  session: 9,
  sequence,
});

describe('MemberChanges on the leader', () => {
  it.each([
    ['add', 'd4', 'update d4', { name: '' }],
    ['update', 'b2', 'update b2', { name: 'name-b2', peerUrls: ['http://new'] }],
    ['remove', 'b2', 'remove b2', { name: '', clientUrls: [] }],
    ['addLearner', 'd4', 'addLearner d4', { isLearner: true }],
    ['promote', 'l3', 'add l3', { name: 'name-l3' }],
  ] as const)('proposes %s of %s as the entry "%s"', async (kind, id, entry, member) => {
    const setup = new Setup({ learner: kind === 'promote' });
    const outcomes = setup.ask(kind, id, ['http://new']);
    const asked = setup.turnsAsked;
    setup.changes.flush();

    expect(await setup.turn()).toEqual([entry]);
    expect(asked).toBe(1);
    expect(outcomes).toMatchObject([{ ok: true, member: { id, ...member } }]);
    const isLearner = kind === 'addLearner' ? true : undefined;
    expect(outcomes[0]?.ok === true && outcomes[0].member.isLearner).toBe(isLearner);
  });

  it('queues changes until the core accepts them, and ignores duplicates', async () => {
    const setup = new Setup();
    const answers: MemberRefusal[] = [];
    const answer = (of: MemberRefusal): void => void answers.push(of);
    setup.core.refuses = 'change-pending';
    setup.changes.take(request(1), answer);
    setup.changes.take(request(1), answer);
    setup.changes.take(request(2, 'e5'), answer);
    setup.changes.take({ ...request(1, 'f6'), session: 10 }, answer);
    const early = await setup.turn();
    setup.core.refuses = undefined;

    expect(early).toEqual([]);
    expect(await setup.turn()).toEqual(['update d4', 'update e5', 'update f6']);
    expect(await setup.turn()).toEqual([]);
    expect(answers).toEqual([]);
  });

  it('queues at most 64 changes, and schedules an iteration when a change is applied', () => {
    const setup = new Setup();
    const answers: MemberRefusal[] = [];
    for (let i = 1; i <= 65; i += 1) setup.changes.take(request(i), (of) => answers.push(of));
    const before = setup.turnsAsked;
    setup.apply('add', 'd4');

    expect(answers).toEqual([{ kind: 'failed', failure: 'E_RAFT_TOO_MANY_REQUESTS' }]);
    expect([before, setup.turnsAsked]).toEqual([64, 65]);
  });

  it.each(['flush', 'resend'] as const)(
    'drops queued changes on %s after losing leadership',
    async (how) => {
      const setup = new Setup();
      setup.core.refuses = 'change-pending';
      setup.changes.take(request(1), () => undefined);
      await setup.turn();
      setup.core.refuses = undefined;
      if (how === 'flush') setup.follow('b2');
      setup.changes[how]();
      setup.core.role = 'leader';

      expect(await setup.turn()).toEqual([]);
    },
  );

  it('rejects changes that the membership, the feature gate or the core does not allow', async () => {
    const setup = new Setup();
    const known = setup.ask('add', 'b2');
    setup.tooEarly = 'not yet';
    const early = setup.ask('addLearner', 'd4');
    await setup.turn();
    setup.core.refuses = 'last-voter';
    const last = setup.ask('remove', 'b2');
    await setup.turn();

    expect(known).toEqual(refusal(exists));
    const message = 'not yet';
    expect(early).toEqual(refusal({ kind: 'failed', failure: 'E_V3_MEMBERS', message }));
    const reason = 'the last member that has started cannot be removed';
    expect(last).toEqual(refusal({ kind: 'unsafe', reason }));
  });

  it.each([1, 2])('accepts a second learner only within learnersMax=%i', async (learnersMax) => {
    const setup = new Setup({ learner: true, learnersMax });
    setup.ask('addLearner', 'd4');

    expect(await setup.turn()).toEqual(learnersMax === 1 ? [] : ['addLearner d4']);
  });

  it('makes an announced member a voter once it connects', async () => {
    const setup = new Setup({ learner: true });
    setup.connected.add('b2').add('l3');
    setup.apply('update', 'd4');
    const before = await setup.turn();
    setup.connected.add('d4');
    setup.core.refuses = 'change-pending';
    before.push(...(await setup.turn()));
    before.push(...setup.log.lines.map(({ message }) => message));
    setup.core.refuses = undefined;
    const after = await setup.turn();
    setup.core.voters.add('d4');

    expect([before, after, await setup.turn()]).toEqual([[], ['add d4'], []]);
    expect(setup.log.lines.map(({ message }) => message)).toEqual([
      'a new member is connected and now counts toward the quorum',
    ]);
  });

  it.each([true, false])(
    'checks for enough started members only in strict mode (strict: %s)',
    async (strict) => {
      const setup = new Setup({ strict });
      setup.apply('add', 'c3');
      const answers: string[] = [];
      setup.changes.take(request(1), ({ kind }) => answers.push(kind));

      expect(await setup.turn()).toEqual(strict ? [] : ['update d4']);
      expect(answers).toEqual(strict ? ['unsafe'] : []);
    },
  );

  it('does not promote a lagging learner', async () => {
    const setup = new Setup({ learner: true });
    setup.match = 8;
    const outcomes = setup.ask('promote', 'l3');

    expect(await setup.turn()).toEqual([]);
    expect(outcomes).toEqual(refusal({ kind: 'learner', problem: 'not-ready' }));
  });
});

describe('MemberChanges on a follower', () => {
  it('sends a change once the leader is reachable, and again only after resend()', async () => {
    const setup = new Setup();
    setup.follow(undefined);
    setup.ask('add', 'd4');
    await setup.turn();
    setup.follow('b2');
    setup.reachable = false;
    await setup.turn();
    setup.reachable = true;
    await setup.turn();
    await setup.turn();
    const first = setup.sent.splice(0);
    setup.changes.resend();
    await setup.turn();

    expect(first).toEqual(['b2: add d4', 'b2: add d4']);
    expect(setup.sent).toEqual(['b2: add d4']);
  });

  it('rejects learner changes if the leader does not support them', async () => {
    const setup = new Setup({ learner: true });
    setup.follow('b2');
    setup.leaderKnowsLearners = false;
    const outcomes = [setup.ask('addLearner', 'd4'), setup.ask('promote', 'l3')];
    setup.ask('add', 'd4');
    await setup.turn();

    const early = { kind: 'failed', failure: 'E_V3_MEMBERS', message: 'b2 is below 3' } as const;
    expect(outcomes).toEqual([refusal(early), refusal(early)]);
    expect(setup.sent).toEqual(['b2: add d4']);
  });

  it('does not resend changes that have finished', async () => {
    const setup = new Setup();
    setup.follow('b2');
    for (const id of ['d4', 'e5', 'f6', 'g7']) setup.ask('add', id);
    await setup.turn();
    setup.apply('update', 'd4', 1);
    setup.changes.refused(3, exists);
    setup.changes.refused(99, exists);
    setup.sent.length = 0;
    setup.changes.resend();
    await setup.turn();

    expect(setup.sent).toEqual(['b2: add e5', 'b2: add g7']);
  });

  it('rejects a change to a removed member locally', async () => {
    const setup = new Setup();
    setup.apply('remove', 'b2');
    const outcomes = setup.ask('update', 'b2');
    await turns(1);

    expect(outcomes).toEqual(refusal({ kind: 'removed' }));
    expect(setup.turnsAsked).toBe(0);
  });

  it('rejects a change in strict mode if too few members are connected or started', async () => {
    const setup = new Setup({ strict: true });
    const add = setup.ask('add', 'd4');
    setup.apply('add', 'c3');
    const another = setup.ask('add', 'd4');
    await turns(1);

    expect(add).toMatchObject([{ ok: false, refusal: { kind: 'unhealthy' } }]);
    expect(another).toMatchObject([{ ok: false, refusal: { kind: 'unsafe' } }]);
    Object.assign(setup.held, { b2: 9_000, c3: 9_000 });
    setup.ask('add', 'd4');
    expect(setup.turnsAsked, 'the leader may know that they have started').toBe(1);
  });
});

describe('a rejection from the leader', () => {
  async function refused(
    [kind, id]: readonly [ChangeKind, string],
    of: MemberRefusal,
    isResent = false,
  ) {
    const setup = new Setup({ learner: true });
    setup.follow('b2');
    const outcomes = setup.ask(kind, id);
    await setup.turn();
    if (isResent) setup.changes.resend();
    await setup.turn();
    setup.changes.refused(1, of);
    await turns(1);
    return { setup, outcomes, early: [...outcomes] };
  }

  it.each<readonly [ChangeKind, string, MemberRefusal, boolean]>([
    ['add', 'd4', { kind: 'unsafe', reason: 'x' }, true],
    ['add', 'd4', exists, false],
    ['add', 'b2', exists, true],
    ['update', 'd4', { kind: 'peer-url-exists' }, true],
    ['promote', 'b2', { kind: 'learner', problem: 'votes-already' }, false],
    ['promote', 'l3', { kind: 'learner', problem: 'not-ready' }, false],
  ])('is delivered immediately for %s of %s: %o (resent: %s)', async (kind, id, of, isResent) => {
    const { outcomes } = await refused([kind, id], of, isResent);

    expect(outcomes).toEqual(refusal(of));
  });

  it.each<readonly [ChangeKind, string, MemberRefusal, MembershipChange['kind']]>([
    ['update', 'b2', { kind: 'removed' }, 'remove'],
    ['promote', 'l3', { kind: 'learner', problem: 'votes-already' }, 'add'],
    ['add', 'd4', exists, 'update'],
    ['addLearner', 'd4', { kind: 'peer-url-exists' }, 'addLearner'],
  ])(
    'is deferred for %s of %s (%o) until its cause is applied locally',
    async (kind, id, of, why) => {
      const { setup, outcomes, early } = await refused([kind, id], of, true);
      setup.apply('update', 'a1');
      await turns(1);
      early.push(...outcomes);
      setup.apply(why, id);
      await turns(1);

      expect(early).toEqual([]);
      expect(outcomes).toEqual(refusal(of));
    },
  );

  it('is also released by a snapshot that contains its cause', async () => {
    const { setup, outcomes } = await refused(['update', 'b2'], { kind: 'removed' });
    const { members } = setup.applier;
    members.applyChange({
      kind: 'remove',
      node: 'b2',
      context: encodeChangeContext({ peerUrls: [], session: 0, sequence: 0 }),
    });
    setup.changes.restored();
    await turns(1);

    expect(outcomes).toEqual(refusal({ kind: 'removed' }));
  });

  it('is ignored for a resent change whose first copy is applied', async () => {
    const { setup, outcomes } = await refused(['add', 'd4'], exists, true);
    setup.apply('update', 'd4', 1);
    await turns(1);

    expect(outcomes).toMatchObject([{ ok: true, member: { id: 'd4' } }]);
  });

  it('is delivered on timeout if it is still deferred', async () => {
    const { setup, outcomes } = await refused(['update', 'b2'], { kind: 'removed' });
    await setup.clock.advance(7_000);
    setup.changes.expire();
    await turns(1);

    expect(outcomes).toEqual(refusal({ kind: 'removed' }));
  });
});

describe('a pending change', () => {
  it('times out exactly at its deadline', async () => {
    const setup = new Setup();
    setup.follow('b2');
    await setup.clock.advance(1_000);
    const outcomes = setup.ask('add', 'd4');
    await setup.clock.advance(6_999);
    setup.changes.expire();
    await turns(1);
    const early = [...outcomes];
    await setup.clock.advance(1);
    setup.changes.expire();
    await setup.turn();

    expect(early).toEqual([]);
    expect(outcomes).toEqual(refusal(timeOut));
    expect(setup.sent, 'the change is no longer sent').toEqual([]);
  });

  it('fails when the member stops', async () => {
    const setup = new Setup();
    const outcomes = [setup.ask('add', 'd4'), setup.ask('remove', 'b2')];
    setup.changes.failAll('E_RAFT_STOPPED');
    await turns(1);

    const stopped = refusal({ kind: 'failed', failure: 'E_RAFT_STOPPED' });
    expect(outcomes).toEqual([stopped, stopped]);
  });

  it('is not completed by a change from another session with the same sequence number', async () => {
    const setup = new Setup();
    setup.follow('b2');
    const outcomes = setup.ask('add', 'd4');
    const context = encodeChangeContext({ peerUrls: [url('e5')], session: 4, sequence: 1 });
    setup.changes.applied({ kind: 'update', node: 'e5', context });
    await turns(1);

    expect(outcomes).toEqual([]);
  });
});
