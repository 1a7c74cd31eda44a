// Tests one member's role in membership changes: forwarding them to the leader, proposing them as
// leader, and responding to clients.
import { ManualClock, RecordingLog } from '@corral/kit/testing';
import type { MembershipChange, AcceptedProposal, Rejection, Role } from '@corral/raft';
import { describe, expect, it } from 'vitest';
import { formatLevel } from '../../../src/disk/format-level.js';
import { encodeRequest } from '../../../src/disk/request-codec.js';
import { Applier } from '../../../src/member/state/applier.js';
import type { MemberOutcome, MemberRejection } from '../../../src/member/common/backend.js';
import type { ChangeKind } from '../../../src/member/membership/change-rules.js';
import { MemberChanges } from '../../../src/member/membership/member-changes.js';
import type { ChangeRequest } from '../../../src/member/membership/member-changes.js';
import { encodeChangeContext, publishCommand } from '../../../src/member/state/members.js';
import { noopListener } from '../../support/applier-helpers.js';
import { runEventLoop } from '../../support/test-cluster.js';

const url = (id: string): string => `http://${id}:2380`;
const idExists: MemberRejection = { kind: 'id-exists' };
const timedOut: MemberRejection = { kind: 'failed', failure: 'E_RAFT_TIMEOUT' };

/** Runs `MemberChanges` for member a1, in a cluster with b2 and optionally the learner l3. All have started. */
class Fixture {
  readonly clock = new ManualClock();
  readonly log = new RecordingLog();
  readonly sent: string[] = [];
  readonly proposed: MembershipChange[] = [];
  readonly connected = new Set<string>();
  readonly uptimesMs: Record<string, number> = {};
  scheduleCalls = 0;
  /** The learner's match index. The leader's log has ten entries. */
  match = 10;
  reachable = true;
  leaderSupportsLearners = true;
  gateRejection: string | undefined;
  readonly applier = new Applier({
    ...noopListener,
    onMembership: (change) => this.changes.onApplied(change),
  });
  readonly core = {
    role: 'leader' as Role,
    leader: 'a1' as string | undefined,
    voters: new Set(['a1', 'b2']),
    learners: new Set<string>(),
    rejectReason: undefined as Rejection['reason'] | undefined,
    status: () => ({
      lastIndex: 10,
      progress: new Map([
        [
          'l3',
          { match: this.match, next: 11, state: 'replicate', inflight: 0, recentlyActive: true },
        ],
      ] as const),
    }),
    proposeMembership: (change: MembershipChange): AcceptedProposal | Rejection => {
      const { rejectReason: reason } = this.core;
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
        checkClusterSupport: (level) =>
          level === formatLevel.learners ? this.gateRejection : undefined,
        supports: (_id, level) => level !== formatLevel.learners || this.leaderSupportsLearners,
        formatRejection: (id, level) => `${id} is below ${level}`,
      },
      allocateSequence: () => (this.#sequence += 1),
      schedule: () => (this.scheduleCalls += 1),
      sendToLeader: (leader, { kind, id }) => {
        this.sent.push(`${leader}: ${kind} ${id}`);
        return this.reachable;
      },
      connected: (id) => this.connected.has(id),
      uptimeMs: (id) => this.uptimesMs[id],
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
  submit(kind: ChangeKind, id: string, peerUrls = [url(id)]): MemberOutcome[] {
    const outcomes: MemberOutcome[] = [];
    void this.changes.submit({ kind, id, peerUrls }).then((outcome) => outcomes.push(outcome));
    return outcomes;
  }

  apply(kind: MembershipChange['kind'], node: string, sequence = 0): void {
    const context = encodeChangeContext({ peerUrls: [url(node)], session: 5, sequence });
    this.#apply({ kind, node, context });
  }

  /** Flushes, applies the proposed changes, and returns them as text. */
  async flushAndApply(): Promise<string[]> {
    this.changes.flush();
    const changes = this.proposed.splice(0);
    for (const change of changes) this.#apply(change);
    await runEventLoop(1);
    return changes.map(({ kind, node }) => `${kind} ${node}`);
  }

  #apply(change: MembershipChange): void {
    const index = this.applier.appliedIndex + 1;
    this.applier.apply({ index, term: 1, kind: 'membership', data: new Uint8Array(0), change });
  }

  #join(kind: 'add' | 'addLearner', id: string): void {
    this.apply(kind, id);
    const capabilities = { level: 3, version: '3.6.0' };
    const command = publishCommand({ id, name: `name-${id}`, clientUrls: [], capabilities });
    const index = this.applier.appliedIndex + 1;
    const data = encodeRequest({ session: 1, sequence: index, low: 1 }, command);
    this.applier.apply({ index, term: 1, kind: 'command', data, change: undefined });
  }
}

const rejectedOutcomes = (rejection: MemberRejection): MemberOutcome[] => [
  { ok: false, refusal: rejection },
];
const addRequest = (sequence: number, id = 'd4'): ChangeRequest => ({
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
  ] as const)(
    'turns the request "%s %s" into the log entry "%s"',
    async (kind, id, entry, member) => {
      const fixture = new Fixture({ learner: kind === 'promote' });
      const outcomes = fixture.submit(kind, id, ['http://new']);
      const scheduleCalls = fixture.scheduleCalls;
      fixture.changes.flush();

      expect(await fixture.flushAndApply()).toEqual([entry]);
      expect(scheduleCalls).toBe(1);
      expect(outcomes).toMatchObject([{ ok: true, member: { id, ...member } }]);
      const isLearner = kind === 'addLearner' ? true : undefined;
      expect(outcomes[0]?.ok === true && outcomes[0].member.isLearner).toBe(isLearner);
    },
  );

  it('queues changes until the core accepts them, and ignores duplicates', async () => {
    const fixture = new Fixture();
    const rejections: MemberRejection[] = [];
    const reject = (rejection: MemberRejection): void => void rejections.push(rejection);
    fixture.core.rejectReason = 'change-pending';
    fixture.changes.enqueue(addRequest(1), reject);
    fixture.changes.enqueue(addRequest(1), reject);
    fixture.changes.enqueue(addRequest(2, 'e5'), reject);
    fixture.changes.enqueue({ ...addRequest(1, 'f6'), session: 10 }, reject);
    const whilePending = await fixture.flushAndApply();
    fixture.core.rejectReason = undefined;

    expect(whilePending).toEqual([]);
    expect(await fixture.flushAndApply()).toEqual(['update d4', 'update e5', 'update f6']);
    expect(await fixture.flushAndApply()).toEqual([]);
    expect(rejections).toEqual([]);
  });

  it('rejects further changes once 64 are queued', () => {
    const fixture = new Fixture();
    const rejections: MemberRejection[] = [];
    for (let i = 1; i <= 65; i += 1)
      fixture.changes.enqueue(addRequest(i), (rejection) => rejections.push(rejection));
    const before = fixture.scheduleCalls;
    fixture.apply('add', 'd4');

    expect(rejections).toEqual([{ kind: 'failed', failure: 'E_RAFT_TOO_MANY_REQUESTS' }]);
    expect([before, fixture.scheduleCalls]).toEqual([64, 65]);
  });

  it.each(['flush', 'resend'] as const)(
    'drops its queued changes when %s() is called after losing leadership',
    async (method) => {
      const fixture = new Fixture();
      fixture.core.rejectReason = 'change-pending';
      fixture.changes.enqueue(addRequest(1), () => undefined);
      await fixture.flushAndApply();
      fixture.core.rejectReason = undefined;
      if (method === 'flush') fixture.follow('b2');
      fixture.changes[method]();
      fixture.core.role = 'leader';

      expect(await fixture.flushAndApply()).toEqual([]);
    },
  );

  it('rejects a duplicate ID, an unsupported learner and the removal of the last voter', async () => {
    const fixture = new Fixture();
    const duplicate = fixture.submit('add', 'b2');
    fixture.gateRejection = 'not yet';
    const unsupported = fixture.submit('addLearner', 'd4');
    await fixture.flushAndApply();
    fixture.core.rejectReason = 'last-voter';
    const lastVoterRemoval = fixture.submit('remove', 'b2');
    await fixture.flushAndApply();

    expect(duplicate).toEqual(rejectedOutcomes(idExists));
    const message = 'not yet';
    expect(unsupported).toEqual(
      rejectedOutcomes({ kind: 'failed', failure: 'E_V3_MEMBERS', message }),
    );
    const reason = 'the last member that has started cannot be removed';
    expect(lastVoterRemoval).toEqual(rejectedOutcomes({ kind: 'unsafe', reason }));
  });

  it.each([1, 2])(
    'accepts a second learner only if learnersMax (%i) allows it',
    async (learnersMax) => {
      const fixture = new Fixture({ learner: true, learnersMax });
      fixture.submit('addLearner', 'd4');

      expect(await fixture.flushAndApply()).toEqual(learnersMax === 1 ? [] : ['addLearner d4']);
    },
  );

  it('makes a newly added member a voter once it connects', async () => {
    const fixture = new Fixture({ learner: true });
    fixture.connected.add('b2').add('l3');
    fixture.apply('update', 'd4');
    const before = await fixture.flushAndApply();
    fixture.connected.add('d4');
    fixture.core.rejectReason = 'change-pending';
    before.push(...(await fixture.flushAndApply()));
    before.push(...fixture.log.lines.map(({ message }) => message));
    fixture.core.rejectReason = undefined;
    const after = await fixture.flushAndApply();
    fixture.core.voters.add('d4');

    expect([before, after, await fixture.flushAndApply()]).toEqual([[], ['add d4'], []]);
    expect(fixture.log.lines.map(({ message }) => message)).toEqual([
      'a new member is connected and now counts toward the quorum',
    ]);
  });

  it.each([true, false])(
    'checks for enough started members only in strict mode (strict: %s)',
    async (strict) => {
      const fixture = new Fixture({ strict });
      fixture.apply('add', 'c3');
      const rejections: string[] = [];
      fixture.changes.enqueue(addRequest(1), ({ kind }) => rejections.push(kind));

      expect(await fixture.flushAndApply()).toEqual(strict ? [] : ['update d4']);
      expect(rejections).toEqual(strict ? ['unsafe'] : []);
    },
  );

  it('does not promote a lagging learner', async () => {
    const fixture = new Fixture({ learner: true });
    fixture.match = 8;
    const outcomes = fixture.submit('promote', 'l3');

    expect(await fixture.flushAndApply()).toEqual([]);
    expect(outcomes).toEqual(rejectedOutcomes({ kind: 'learner', problem: 'not-ready' }));
  });
});

describe('MemberChanges on a follower', () => {
  it('retries sending a change until the leader is reachable, then only on resend()', async () => {
    const fixture = new Fixture();
    fixture.follow(undefined);
    fixture.submit('add', 'd4');
    await fixture.flushAndApply();
    fixture.follow('b2');
    fixture.reachable = false;
    await fixture.flushAndApply();
    fixture.reachable = true;
    await fixture.flushAndApply();
    await fixture.flushAndApply();
    const firstSends = fixture.sent.splice(0);
    fixture.changes.resend();
    await fixture.flushAndApply();

    expect(firstSends).toEqual(['b2: add d4', 'b2: add d4']);
    expect(fixture.sent).toEqual(['b2: add d4']);
  });

  it('rejects learner changes if the leader does not support them', async () => {
    const fixture = new Fixture({ learner: true });
    fixture.follow('b2');
    fixture.leaderSupportsLearners = false;
    const outcomes = [fixture.submit('addLearner', 'd4'), fixture.submit('promote', 'l3')];
    fixture.submit('add', 'd4');
    await fixture.flushAndApply();

    const unsupported = {
      kind: 'failed',
      failure: 'E_V3_MEMBERS',
      message: 'b2 is below 3',
    } as const;
    expect(outcomes).toEqual([rejectedOutcomes(unsupported), rejectedOutcomes(unsupported)]);
    expect(fixture.sent).toEqual(['b2: add d4']);
  });

  it('does not resend changes that have finished', async () => {
    const fixture = new Fixture();
    fixture.follow('b2');
    for (const id of ['d4', 'e5', 'f6', 'g7']) fixture.submit('add', id);
    await fixture.flushAndApply();
    fixture.apply('update', 'd4', 1);
    fixture.changes.onRejected(3, idExists);
    fixture.changes.onRejected(99, idExists);
    fixture.sent.length = 0;
    fixture.changes.resend();
    await fixture.flushAndApply();

    expect(fixture.sent).toEqual(['b2: add e5', 'b2: add g7']);
  });

  it('rejects a change to a removed member without asking the leader', async () => {
    const fixture = new Fixture();
    fixture.apply('remove', 'b2');
    const outcomes = fixture.submit('update', 'b2');
    await runEventLoop(1);

    expect(outcomes).toEqual(rejectedOutcomes({ kind: 'removed' }));
    expect(fixture.scheduleCalls).toBe(0);
  });

  it('rejects a change in strict mode if too few members are connected or started', async () => {
    const fixture = new Fixture({ strict: true });
    const whileDisconnected = fixture.submit('add', 'd4');
    fixture.apply('add', 'c3');
    const afterUnstartedMember = fixture.submit('add', 'd4');
    await runEventLoop(1);

    expect(whileDisconnected).toMatchObject([{ ok: false, refusal: { kind: 'unhealthy' } }]);
    expect(afterUnstartedMember).toMatchObject([{ ok: false, refusal: { kind: 'unsafe' } }]);
    Object.assign(fixture.uptimesMs, { b2: 9_000, c3: 9_000 });
    fixture.submit('add', 'd4');
    expect(
      fixture.scheduleCalls,
      'forwarded, because the leader may know that c3 has started',
    ).toBe(1);
  });
});

describe("the leader's rejection of a membership change", () => {
  async function submitAndReject(
    [kind, id]: readonly [ChangeKind, string],
    rejection: MemberRejection,
    isResent = false,
  ) {
    const fixture = new Fixture({ learner: true });
    fixture.follow('b2');
    const outcomes = fixture.submit(kind, id);
    await fixture.flushAndApply();
    if (isResent) fixture.changes.resend();
    await fixture.flushAndApply();
    fixture.changes.onRejected(1, rejection);
    await runEventLoop(1);
    return { fixture, outcomes, immediateOutcomes: [...outcomes] };
  }

  it.each<readonly [ChangeKind, string, MemberRejection, boolean]>([
    ['add', 'd4', { kind: 'unsafe', reason: 'x' }, true],
    ['add', 'd4', idExists, false],
    ['add', 'b2', idExists, true],
    ['update', 'd4', { kind: 'peer-url-exists' }, true],
    ['promote', 'b2', { kind: 'learner', problem: 'votes-already' }, false],
    ['promote', 'l3', { kind: 'learner', problem: 'not-ready' }, false],
  ])(
    'reaches the client immediately for "%s %s": %o (resent: %s)',
    async (kind, id, rejection, isResent) => {
      const { outcomes } = await submitAndReject([kind, id], rejection, isResent);

      expect(outcomes).toEqual(rejectedOutcomes(rejection));
    },
  );

  it.each<readonly [ChangeKind, string, MemberRejection, MembershipChange['kind']]>([
    ['update', 'b2', { kind: 'removed' }, 'remove'],
    ['promote', 'l3', { kind: 'learner', problem: 'votes-already' }, 'add'],
    ['add', 'd4', idExists, 'update'],
    ['addLearner', 'd4', { kind: 'peer-url-exists' }, 'addLearner'],
  ])(
    'for "%s %s" (%o) waits until the conflicting change is applied locally',
    async (kind, id, rejection, changeKind) => {
      const { fixture, outcomes, immediateOutcomes } = await submitAndReject(
        [kind, id],
        rejection,
        true,
      );
      fixture.apply('update', 'a1');
      await runEventLoop(1);
      immediateOutcomes.push(...outcomes);
      fixture.apply(changeKind, id);
      await runEventLoop(1);

      expect(immediateOutcomes).toEqual([]);
      expect(outcomes).toEqual(rejectedOutcomes(rejection));
    },
  );

  it('reaches the client once a snapshot with the conflicting change is restored', async () => {
    const { fixture, outcomes } = await submitAndReject(['update', 'b2'], { kind: 'removed' });
    const { members } = fixture.applier;
    members.applyChange({
      kind: 'remove',
      node: 'b2',
      context: encodeChangeContext({ peerUrls: [], session: 0, sequence: 0 }),
    });
    fixture.changes.onRestored();
    await runEventLoop(1);

    expect(outcomes).toEqual(rejectedOutcomes({ kind: 'removed' }));
  });

  it('is ignored if the change was resent and the first attempt succeeded', async () => {
    const { fixture, outcomes } = await submitAndReject(['add', 'd4'], idExists, true);
    fixture.apply('update', 'd4', 1);
    await runEventLoop(1);

    expect(outcomes).toMatchObject([{ ok: true, member: { id: 'd4' } }]);
  });

  it('reaches the client on timeout if the conflicting change is never applied', async () => {
    const { fixture, outcomes } = await submitAndReject(['update', 'b2'], { kind: 'removed' });
    await fixture.clock.advance(7_000);
    fixture.changes.expire();
    await runEventLoop(1);

    expect(outcomes).toEqual(rejectedOutcomes({ kind: 'removed' }));
  });
});

describe('a pending change', () => {
  it('times out exactly at its deadline', async () => {
    const fixture = new Fixture();
    fixture.follow('b2');
    await fixture.clock.advance(1_000);
    const outcomes = fixture.submit('add', 'd4');
    await fixture.clock.advance(6_999);
    fixture.changes.expire();
    await runEventLoop(1);
    const beforeTimeout = [...outcomes];
    await fixture.clock.advance(1);
    fixture.changes.expire();
    await fixture.flushAndApply();

    expect(beforeTimeout).toEqual([]);
    expect(outcomes).toEqual(rejectedOutcomes(timedOut));
    expect(fixture.sent, 'the change is no longer sent').toEqual([]);
  });

  it('fails when the member stops', async () => {
    const fixture = new Fixture();
    const outcomes = [fixture.submit('add', 'd4'), fixture.submit('remove', 'b2')];
    fixture.changes.failAll('E_RAFT_STOPPED');
    await runEventLoop(1);

    const stopped = rejectedOutcomes({ kind: 'failed', failure: 'E_RAFT_STOPPED' });
    expect(outcomes).toEqual([stopped, stopped]);
  });

  it('is not completed by a change from another session with the same sequence number', async () => {
    const fixture = new Fixture();
    fixture.follow('b2');
    const outcomes = fixture.submit('add', 'd4');
    const context = encodeChangeContext({ peerUrls: [url('e5')], session: 4, sequence: 1 });
    fixture.changes.onApplied({ kind: 'update', node: 'e5', context });
    await runEventLoop(1);

    expect(outcomes).toEqual([]);
  });
});
