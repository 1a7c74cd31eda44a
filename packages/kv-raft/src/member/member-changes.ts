// Membership changes from request to answer. Any member takes the request, if it is connected to a
// majority that the change leaves; the leader decides whether the change is safe now, one change at a
// time; the asker answers its client when the change is applied here. A new member is announced first,
// and counts for a majority from when it is connected: one that never comes, for a mistyped address,
// stops nobody.
import type { Clock, Logger } from '@corral/kit';
import type { MembershipChange, NodeId, RaftNode } from '@corral/raft';
import { entryLevel } from '../disk/entry-level.js';
import type { Member, MemberOutcome, MemberRefusal, RequestFailure } from './backend.js';
import { whyNot, whyNotReady, whyUnhealthy, whyUnsafe } from './change-rules.js';
import type { ChangeKind, LogProgress, WantedChange } from './change-rules.js';
import { decodeChangeContext, encodeChangeContext } from './members.js';
import type { Members } from './members.js';
import type { MemberMetrics } from './member-metrics.js';
import type { FeatureGate } from './feature-gate.js';

/** A change as it travels to the leader. */
export type ChangeRequest = WantedChange & {
  readonly session: number;
  readonly sequence: number;
};

type Asked = {
  readonly request: ChangeRequest;
  readonly startedAt: number;
  readonly resolve: (outcome: MemberOutcome) => void;
  sent: boolean;
  /** A copy of it went to an earlier leader, and may have been appended there. */
  resent: boolean;
  /** What the leader said of a change that this member has yet to apply. */
  refusal: MemberRefusal | undefined;
};

/** A change that the leader holds until the core can take it. */
type Held = { readonly request: ChangeRequest; readonly answer: (refusal: MemberRefusal) => void };

export type MemberChangesOptions = {
  readonly self: NodeId;
  readonly core: Pick<RaftNode, 'role' | 'leader' | 'voters' | 'learners' | 'proposeMembership'> &
    LogProgress;
  readonly members: Members;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics?: Pick<MemberMetrics, 'promotions'> | undefined;
  readonly session: number;
  readonly timeoutMs: number;
  readonly strict: boolean;
  /** At a time; default etcd's. */
  readonly learnersMax: number | undefined;
  /** Knows whether all members understand that there is a learner. */
  readonly gate: Pick<FeatureGate, 'whyNot' | 'serves' | 'refusalOf'>;
  readonly takeSequence: () => number;
  readonly schedule: () => void;
  /** Hands a change to another member that leads; false when it is not reachable. */
  readonly sendToLeader: (leader: NodeId, request: ChangeRequest) => boolean;
  readonly connected: (id: NodeId) => boolean;
  /** For how long a member has been connected, in etcd's eyes. */
  readonly heldMs: (id: NodeId) => number | undefined;
};

const heldMax = 64;

/** The entry by which a change begins: a new voter is announced first, and a learner votes by being added. */
const entryKinds: Readonly<Record<ChangeKind, MembershipChange['kind']>> = {
  add: 'update',
  addLearner: 'addLearner',
  promote: 'add',
  remove: 'remove',
  update: 'update',
};

export class MemberChanges {
  readonly #options: MemberChangesOptions;
  readonly #asked = new Map<number, Asked>();
  #held: Held[] = [];
  /** The learner that this member, as the leader, is letting vote. */
  #promoted: NodeId | undefined;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
  }

  /** Asks for a change on behalf of a client of this member; never rejects. */
  ask(change: WantedChange): Promise<MemberOutcome> {
    const { members, session, takeSequence, clock, schedule } = this.#options;
    const sequence = takeSequence();
    const request: ChangeRequest = { ...change, session, sequence };
    // A removal is final, so this member may say so. All else is the leader's to judge: this member
    // may be behind, and know a change of a moment ago not yet.
    if (members.removed.has(change.id)) {
      return Promise.resolve({ ok: false, refusal: { kind: 'removed' } });
    }
    const refusal = this.#whyUnhealthy(change);
    if (refusal !== undefined) return Promise.resolve({ ok: false, refusal });
    return new Promise((resolve) => {
      const asked = { request, startedAt: clock.now(), resolve, sent: false, resent: false };
      this.#asked.set(sequence, { ...asked, refusal: undefined });
      schedule();
    });
  }

  /** The leader takes a change from another member's client. */
  take(request: ChangeRequest, answer: (refusal: MemberRefusal) => void): void {
    if (this.#held.length >= heldMax) {
      answer({ kind: 'failed', failure: 'E_RAFT_TOO_MANY_REQUESTS' });
      return;
    }
    if (this.#held.some((held) => sameRequest(held.request, request))) return;
    this.#held.push({ request, answer });
    this.#options.schedule();
  }

  /** Sends what was asked for, and proposes what is held; called once a turn. */
  flush(): void {
    const { core, gate, sendToLeader } = this.#options;
    const { leader } = core;
    for (const asked of this.#asked.values()) {
      if (asked.sent || leader === undefined) continue;
      const { sequence } = asked.request;
      const refuse = (refusal: MemberRefusal): void => this.refused(sequence, refusal);
      if (core.role === 'leader') {
        asked.sent = true;
        this.take(asked.request, refuse);
      } else if (isOfLearners(asked.request) && !gate.serves(leader, entryLevel.learners)) {
        // It would end the connection for a request that it does not know.
        refuse(tooEarly(gate.refusalOf(leader, entryLevel.learners)));
      } else {
        asked.sent = sendToLeader(leader, asked.request);
      }
    }
    if (core.role === 'leader') {
      this.#proposeHeld();
      this.#countNewcomers();
    } else {
      this.#held = [];
    }
  }

  /** Another leader appeared: what was asked for goes to it. */
  resend(): void {
    for (const asked of this.#asked.values()) {
      asked.resent ||= asked.sent;
      asked.sent = false;
    }
    this.#held = [];
  }

  /** The leader refused a change of this member's client. */
  refused(sequence: number, refusal: MemberRefusal): void {
    const asked = this.#asked.get(sequence);
    if (asked === undefined) return;
    if (this.#isBehind(asked, refusal)) {
      asked.refusal = refusal;
      return;
    }
    this.#asked.delete(sequence);
    asked.resolve({ ok: false, refusal });
  }

  /** A change took effect on this member. */
  applied(change: MembershipChange): void {
    if (change.kind === 'add' && change.node === this.#promoted) {
      this.#promoted = undefined;
      this.#options.metrics?.promotions.add();
    }
    // What waits behind it can be judged now.
    if (this.#held.length > 0) this.#options.schedule();
    const { session, sequence } = decodeChangeContext(change.context);
    const asked = session === this.#options.session ? this.#asked.get(sequence) : undefined;
    if (asked !== undefined) {
      this.#asked.delete(sequence);
      asked.resolve({ ok: true, member: this.#memberAfter(asked.request) });
    }
    this.#refuseAgain();
  }

  /** A leader's snapshot took the place of entries, changes among them. */
  restored(): void {
    this.#refuseAgain();
  }

  expire(): void {
    const { clock, timeoutMs } = this.#options;
    for (const [sequence, { startedAt, refusal }] of this.#asked) {
      if (clock.now() - startedAt < timeoutMs) continue;
      this.#end(sequence, refusal ?? { kind: 'failed', failure: 'E_RAFT_TIMEOUT' });
    }
  }

  failAll(failure: RequestFailure): void {
    for (const sequence of [...this.#asked.keys()]) {
      this.#end(sequence, { kind: 'failed', failure });
    }
  }

  #end(sequence: number, refusal: MemberRefusal): void {
    const asked = this.#asked.get(sequence);
    this.#asked.delete(sequence);
    asked?.resolve({ ok: false, refusal });
  }

  /** Refusals that waited for this member to get as far as the leader. */
  #refuseAgain(): void {
    for (const [sequence, { refusal }] of this.#asked) {
      if (refusal !== undefined) this.refused(sequence, refusal);
    }
  }

  /**
   * The leader refuses because of a change that this member has not applied. It waits: its client
   * must not find here what it was told is gone, and that change may be an earlier copy of its own,
   * which then succeeded.
   */
  #isBehind({ request, resent }: Asked, refusal: MemberRefusal): boolean {
    const { members } = this.#options;
    const { kind } = refusal;
    const known = members.get(request.id);
    if (kind === 'removed') return !members.removed.has(request.id);
    if (kind === 'learner' && refusal.problem === 'votes-already') return known?.isLearner === true;
    const exists = kind === 'id-exists' || kind === 'peer-url-exists';
    const adds = request.kind === 'add' || request.kind === 'addLearner';
    return adds && resent && exists && known === undefined;
  }

  #proposeHeld(): void {
    const { core, logger } = this.#options;
    const waiting: Held[] = [];
    for (const held of this.#held) {
      const { request } = held;
      const refusal = this.#judge(request);
      if (refusal !== undefined) {
        held.answer(refusal);
        continue;
      }
      const { session, sequence, peerUrls } = request;
      const context = encodeChangeContext({ peerUrls, session, sequence });
      const kind = entryKinds[request.kind];
      const proposed = core.proposeMembership({ kind, node: request.id, context });
      if (proposed.ok) {
        if (request.kind === 'promote') this.#promoted = request.id;
        logger.info('proposed membership change', { change: request.kind, member: request.id });
      } else if (proposed.reason === 'last-voter') {
        const reason = 'the last member that has started cannot be removed';
        held.answer({ kind: 'unsafe', reason });
      } else {
        waiting.push(held);
      }
    }
    this.#held = waiting;
  }

  #judge(request: ChangeRequest): MemberRefusal | undefined {
    const { core, gate, members, strict, learnersMax } = this.#options;
    const early = request.kind === 'addLearner' ? gate.whyNot(entryLevel.learners) : undefined;
    return (
      whyNot(request, members, learnersMax) ??
      (early === undefined ? undefined : tooEarly(early)) ??
      whyNotReady(request, members, core) ??
      (strict ? whyUnsafe(request, members) : undefined)
    );
  }

  /** As etcd has it, each member goes by its own connections, and by the members that have started first. */
  #whyUnhealthy(change: WantedChange): MemberRefusal | undefined {
    const { self, heldMs, members, strict } = this.#options;
    const refusal = strict ? whyUnhealthy(change, members, self, heldMs) : undefined;
    return refusal && (whyUnsafe(change, members) ?? refusal);
  }

  /** Members that were announced and are here now become voters, one at a time. */
  #countNewcomers(): void {
    const { core, members, connected, logger } = this.#options;
    for (const { id: node, peerUrls } of members.list()) {
      if (core.voters.has(node) || core.learners.has(node) || !connected(node)) continue;
      const context = encodeChangeContext({ peerUrls, session: 0, sequence: 0 });
      const { ok } = core.proposeMembership({ kind: 'add', node, context });
      if (ok)
        logger.info('a new member is connected and now counts toward the quorum', { member: node });
    }
  }

  #memberAfter(request: ChangeRequest): Member {
    const { id, peerUrls } = request;
    return this.#options.members.get(id) ?? { id, name: '', peerUrls, clientUrls: [] };
  }
}

function isOfLearners({ kind }: ChangeRequest): boolean {
  return kind === 'addLearner' || kind === 'promote';
}

function tooEarly(message: string): MemberRefusal {
  return { kind: 'failed', failure: 'E_V3_MEMBERS', message };
}

function sameRequest(a: ChangeRequest, b: ChangeRequest): boolean {
  return a.session === b.session && a.sequence === b.sequence;
}
