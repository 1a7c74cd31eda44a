// Handles membership changes from request to response. Any member accepts a request if it is
// connected to a quorum of the resulting cluster. The leader decides whether the change is safe,
// one change at a time. The requesting member responds to its client once it has applied the
// change.
// A new member is only announced at first, and counts toward quorum once it connects. So a member
// that never starts, for example because of a mistyped address, cannot block the cluster.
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

/** A change as it is sent to the leader. */
export type ChangeRequest = WantedChange & {
  readonly session: number;
  readonly sequence: number;
};

type Asked = {
  readonly request: ChangeRequest;
  readonly startedAt: number;
  readonly resolve: (outcome: MemberOutcome) => void;
  sent: boolean;
  /** Whether a copy was sent to an earlier leader, which may have appended it. */
  resent: boolean;
  /** The leader's rejection, held back until this member has applied the change that caused it. */
  refusal: MemberRefusal | undefined;
};

/** A change that the leader queues until the core can accept it. */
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
  /** The maximum number of learners. Defaults to etcd's limit. */
  readonly learnersMax: number | undefined;
  /** Knows whether all members support learners. */
  readonly gate: Pick<FeatureGate, 'whyNot' | 'serves' | 'refusalOf'>;
  readonly takeSequence: () => number;
  readonly schedule: () => void;
  /** Forwards a change to the leader. Returns false if the leader is not reachable. */
  readonly sendToLeader: (leader: NodeId, request: ChangeRequest) => boolean;
  readonly connected: (id: NodeId) => boolean;
  /** How long a peer has been connected, as etcd would see it. */
  readonly heldMs: (id: NodeId) => number | undefined;
};

const heldMax = 64;

/**
 * The kind of log entry that starts each change. A new voter is first announced with `update`, and
 * a learner is promoted with `add`.
 */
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
  /** The learner whose promotion this member has proposed as leader. */
  #promoted: NodeId | undefined;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
  }

  /** Submits a change for a local client. The promise never rejects. */
  ask(change: WantedChange): Promise<MemberOutcome> {
    const { members, session, takeSequence, clock, schedule } = this.#options;
    const sequence = takeSequence();
    const request: ChangeRequest = { ...change, session, sequence };
    // Removal is permanent, so it can be checked locally. The leader validates the rest, because
    // this member may not have applied a recent change yet.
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

  /** Queues a change for this member to propose as leader. */
  take(request: ChangeRequest, answer: (refusal: MemberRefusal) => void): void {
    if (this.#held.length >= heldMax) {
      answer({ kind: 'failed', failure: 'E_RAFT_TOO_MANY_REQUESTS' });
      return;
    }
    if (this.#held.some((held) => sameRequest(held.request, request))) return;
    this.#held.push({ request, answer });
    this.#options.schedule();
  }

  /**
   * Sends pending changes to the leader, and proposes the queued ones. Called once per iteration of
   * the host loop.
   */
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
        // An older leader would close the connection on a request that it does not support.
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

  /** Marks all pending changes to be sent again, after the leader changed. */
  resend(): void {
    for (const asked of this.#asked.values()) {
      asked.resent ||= asked.sent;
      asked.sent = false;
    }
    this.#held = [];
  }

  /** Handles the leader's rejection of a local client's change. */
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

  /** Called when this member has applied a change. */
  applied(change: MembershipChange): void {
    if (change.kind === 'add' && change.node === this.#promoted) {
      this.#promoted = undefined;
      this.#options.metrics?.promotions.add();
    }
    // The changes queued after this one can be validated now.
    if (this.#held.length > 0) this.#options.schedule();
    const { session, sequence } = decodeChangeContext(change.context);
    const asked = session === this.#options.session ? this.#asked.get(sequence) : undefined;
    if (asked !== undefined) {
      this.#asked.delete(sequence);
      asked.resolve({ ok: true, member: this.#memberAfter(asked.request) });
    }
    this.#refuseAgain();
  }

  /** Called when a snapshot from the leader has replaced log entries, which may include membership changes. */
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

  /** Delivers the rejections that were waiting for this member to catch up with the leader. */
  #refuseAgain(): void {
    for (const [sequence, { refusal }] of this.#asked) {
      if (refusal !== undefined) this.refused(sequence, refusal);
    }
  }

  /**
   * Whether the rejection is caused by a change that this member has not applied yet. Such a
   * rejection must wait, for two reasons. The client must not find a member here after being told
   * that it is gone. And that change may be an earlier copy of this request, which has then
   * succeeded.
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

  /**
   * As in etcd, each member checks its own connections, and "not enough started members" takes
   * precedence over "unhealthy cluster".
   */
  #whyUnhealthy(change: WantedChange): MemberRefusal | undefined {
    const { self, heldMs, members, strict } = this.#options;
    const refusal = strict ? whyUnhealthy(change, members, self, heldMs) : undefined;
    return refusal && (whyUnsafe(change, members) ?? refusal);
  }

  /** Turns announced members into voters once they are connected, one at a time. */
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
