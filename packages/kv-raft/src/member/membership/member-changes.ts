// Handles membership changes from request to response. Any member accepts a request if it is
// connected to a quorum of the resulting cluster. The leader validates and proposes one change at a
// time. The member that accepted the request responds once it has applied the change.
//
// A new member is added in two steps. It is first only announced (listed, but without a vote), and
// becomes a voter once it connects. So a member that never starts, for example because of a
// mistyped address, cannot block the cluster.
import type { Clock, Logger } from '@corral/kit';
import type { MembershipChange, NodeId, RaftNode } from '@corral/raft';
import { formatLevel } from '../../disk/format-level.js';
import type { Member, MemberOutcome, MemberRejection, RequestFailure } from '../common/backend.js';
import {
  validateChange,
  checkLearnerReady,
  checkConnectedQuorum,
  checkStartedQuorum,
} from './change-rules.js';
import type { ChangeKind, LogProgress, RequestedChange } from './change-rules.js';
import { decodeChangeContext, encodeChangeContext } from '../state/members.js';
import type { Members } from '../state/members.js';
import type { MemberMetrics } from '../common/member-metrics.js';
import type { FeatureGate } from './feature-gate.js';

/** A change as it is sent to the leader. */
export type ChangeRequest = RequestedChange & {
  readonly session: number;
  readonly sequence: number;
};

type PendingChange = {
  readonly request: ChangeRequest;
  readonly startedAt: number;
  readonly resolve: (outcome: MemberOutcome) => void;
  sent: boolean;
  /** Whether the change was sent before, to a leader that may have appended it. */
  resent: boolean;
  /** The leader's rejection, held back until this member has applied the change that caused it. */
  deferredRejection: MemberRejection | undefined;
};

/** A change that waits on the leader until the Raft core can accept it. */
type QueuedChange = {
  readonly request: ChangeRequest;
  readonly reject: (rejection: MemberRejection) => void;
};

type MemberChangesOptions = {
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
  /** Defaults to etcd's limit. */
  readonly learnersMax: number | undefined;
  /** Knows whether all members support learners. */
  readonly gate: Pick<FeatureGate, 'checkClusterSupport' | 'supports' | 'formatRejection'>;
  readonly allocateSequence: () => number;
  readonly schedule: () => void;
  /** Returns false if the leader is not reachable. */
  readonly sendToLeader: (leader: NodeId, request: ChangeRequest) => boolean;
  readonly connected: (id: NodeId) => boolean;
  /** How long a peer has been connected, or undefined if it is not. See `ConnectionUptime`. */
  readonly uptimeMs: (id: NodeId) => number | undefined;
};

const queuedChangesMax = 64;

/**
 * Maps each requested change to the kind of Raft entry that it proposes. Adding a voter starts with
 * `update`, which only announces the member. Promoting a learner is an `add`.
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
  readonly #pending = new Map<number, PendingChange>();
  #queued: QueuedChange[] = [];
  /** The learner whose promotion this member has proposed as leader. */
  #promotingId: NodeId | undefined;

  constructor(options: MemberChangesOptions) {
    this.#options = options;
  }

  /** Submits a change for a local client. The promise never rejects. */
  submit(change: RequestedChange): Promise<MemberOutcome> {
    const { members, session, allocateSequence, clock, schedule } = this.#options;
    const sequence = allocateSequence();
    const request: ChangeRequest = { ...change, session, sequence };
    // A removed ID can never be used again, so reject it locally. The leader does all other checks
    // against the member list, because the local list may be outdated.
    if (members.removed.has(change.id)) {
      return Promise.resolve({ ok: false, refusal: { kind: 'removed' } });
    }
    const rejection = this.#checkHealth(change);
    if (rejection !== undefined) return Promise.resolve({ ok: false, refusal: rejection });
    return new Promise((resolve) => {
      const pending = { request, startedAt: clock.now(), resolve, sent: false, resent: false };
      this.#pending.set(sequence, { ...pending, deferredRejection: undefined });
      schedule();
    });
  }

  /** Queues a change for this member to propose as leader. */
  enqueue(request: ChangeRequest, reject: (rejection: MemberRejection) => void): void {
    if (this.#queued.length >= queuedChangesMax) {
      reject({ kind: 'failed', failure: 'E_RAFT_TOO_MANY_REQUESTS' });
      return;
    }
    if (this.#queued.some((queued) => sameRequest(queued.request, request))) return;
    this.#queued.push({ request, reject });
    this.#options.schedule();
  }

  /**
   * Sends pending changes to the leader, and proposes the queued ones. Called once per iteration of
   * the host loop.
   */
  flush(): void {
    const { core, gate, sendToLeader } = this.#options;
    const { leader } = core;
    for (const pending of this.#pending.values()) {
      if (pending.sent || leader === undefined) continue;
      const { sequence } = pending.request;
      const reject = (rejection: MemberRejection): void => this.onRejected(sequence, rejection);
      if (core.role === 'leader') {
        pending.sent = true;
        this.enqueue(pending.request, reject);
      } else if (isLearnerChange(pending.request) && !gate.supports(leader, formatLevel.learners)) {
        // Reject the change here, because a leader that is too old to support learners would close the
        // connection.
        reject(unsupportedRejection(gate.formatRejection(leader, formatLevel.learners)));
      } else {
        pending.sent = sendToLeader(leader, pending.request);
      }
    }
    if (core.role === 'leader') {
      this.#proposeQueued();
      this.#addConnectedVoters();
    } else {
      this.#queued = [];
    }
  }

  /** Marks all pending changes to be sent again, because the leader changed or became unreachable. */
  resend(): void {
    for (const pending of this.#pending.values()) {
      pending.resent ||= pending.sent;
      pending.sent = false;
    }
    this.#queued = [];
  }

  /** Handles the leader's rejection of a local client's change. */
  onRejected(sequence: number, rejection: MemberRejection): void {
    const pending = this.#pending.get(sequence);
    if (pending === undefined) return;
    if (this.#shouldDeferRejection(pending, rejection)) {
      pending.deferredRejection = rejection;
      return;
    }
    this.#pending.delete(sequence);
    pending.resolve({ ok: false, refusal: rejection });
  }

  onApplied(change: MembershipChange): void {
    if (change.kind === 'add' && change.node === this.#promotingId) {
      this.#promotingId = undefined;
      this.#options.metrics?.promotions.add();
    }
    // The next queued change can now be validated against the new member list.
    if (this.#queued.length > 0) this.#options.schedule();
    const { session, sequence } = decodeChangeContext(change.context);
    const pending = session === this.#options.session ? this.#pending.get(sequence) : undefined;
    if (pending !== undefined) {
      this.#pending.delete(sequence);
      pending.resolve({ ok: true, member: this.#resultingMember(pending.request) });
    }
    this.#retryDeferredRejections();
  }

  /** Called when a snapshot from the leader has replaced log entries, which may include membership changes. */
  onRestored(): void {
    this.#retryDeferredRejections();
  }

  expire(): void {
    const { clock, timeoutMs } = this.#options;
    for (const [sequence, { startedAt, deferredRejection: rejection }] of this.#pending) {
      if (clock.now() - startedAt < timeoutMs) continue;
      this.#fail(sequence, rejection ?? { kind: 'failed', failure: 'E_RAFT_TIMEOUT' });
    }
  }

  failAll(failure: RequestFailure): void {
    for (const sequence of [...this.#pending.keys()]) {
      this.#fail(sequence, { kind: 'failed', failure });
    }
  }

  #fail(sequence: number, rejection: MemberRejection): void {
    const pending = this.#pending.get(sequence);
    this.#pending.delete(sequence);
    pending?.resolve({ ok: false, refusal: rejection });
  }

  /** Delivers the rejections that were waiting for this member to catch up with the leader. */
  #retryDeferredRejections(): void {
    for (const [sequence, { deferredRejection: rejection }] of this.#pending) {
      if (rejection !== undefined) this.onRejected(sequence, rejection);
    }
  }

  /**
   * Whether to hold back a rejection, because this member has not yet applied the change that
   * caused it. There are two reasons to wait:
   * - A client that is told that a member was removed must not find it in the member list
   *   afterward.
   * - The unapplied change may be an earlier copy of this request, in which case the request
   *   succeeded.
   */
  #shouldDeferRejection({ request, resent }: PendingChange, rejection: MemberRejection): boolean {
    const { members } = this.#options;
    const { kind } = rejection;
    const member = members.get(request.id);
    if (kind === 'removed') return !members.removed.has(request.id);
    if (kind === 'learner' && rejection.problem === 'votes-already')
      return member?.isLearner === true;
    const exists = kind === 'id-exists' || kind === 'peer-url-exists';
    const isAddition = request.kind === 'add' || request.kind === 'addLearner';
    return isAddition && resent && exists && member === undefined;
  }

  #proposeQueued(): void {
    const { core, logger } = this.#options;
    const waiting: QueuedChange[] = [];
    for (const queued of this.#queued) {
      const { request } = queued;
      const rejection = this.#validate(request);
      if (rejection !== undefined) {
        queued.reject(rejection);
        continue;
      }
      const { session, sequence, peerUrls } = request;
      const context = encodeChangeContext({ peerUrls, session, sequence });
      const kind = entryKinds[request.kind];
      const proposed = core.proposeMembership({ kind, node: request.id, context });
      if (proposed.ok) {
        if (request.kind === 'promote') this.#promotingId = request.id;
        logger.info('proposed membership change', { change: request.kind, member: request.id });
      } else if (proposed.reason === 'last-voter') {
        const reason = 'the last member that has started cannot be removed';
        queued.reject({ kind: 'unsafe', reason });
      } else {
        waiting.push(queued);
      }
    }
    this.#queued = waiting;
  }

  #validate(request: ChangeRequest): MemberRejection | undefined {
    const { core, gate, members, strict, learnersMax } = this.#options;
    const unsupportedReason =
      request.kind === 'addLearner' ? gate.checkClusterSupport(formatLevel.learners) : undefined;
    return (
      validateChange(request, members, learnersMax) ??
      (unsupportedReason === undefined ? undefined : unsupportedRejection(unsupportedReason)) ??
      checkLearnerReady(request, members, core) ??
      (strict ? checkStartedQuorum(request, members) : undefined)
    );
  }

  /**
   * Rejects a change if too few members are connected to this one. As in etcd, "not enough started
   * members" is reported in preference to "unhealthy cluster".
   */
  #checkHealth(change: RequestedChange): MemberRejection | undefined {
    const { self, uptimeMs, members, strict } = this.#options;
    const rejection = strict ? checkConnectedQuorum(change, members, self, uptimeMs) : undefined;
    return rejection && (checkStartedQuorum(change, members) ?? rejection);
  }

  /** Makes newly added members voters once they have connected, one at a time. */
  #addConnectedVoters(): void {
    const { core, members, connected, logger } = this.#options;
    for (const { id: node, peerUrls } of members.list()) {
      if (core.voters.has(node) || core.learners.has(node) || !connected(node)) continue;
      const context = encodeChangeContext({ peerUrls, session: 0, sequence: 0 });
      const { ok } = core.proposeMembership({ kind: 'add', node, context });
      if (ok)
        logger.info('a new member is connected and now counts toward the quorum', { member: node });
    }
  }

  #resultingMember(request: ChangeRequest): Member {
    const { id, peerUrls } = request;
    return this.#options.members.get(id) ?? { id, name: '', peerUrls, clientUrls: [] };
  }
}

function isLearnerChange({ kind }: ChangeRequest): boolean {
  return kind === 'addLearner' || kind === 'promote';
}

function unsupportedRejection(message: string): MemberRejection {
  return { kind: 'failed', failure: 'E_V3_MEMBERS', message };
}

function sameRequest(a: ChangeRequest, b: ChangeRequest): boolean {
  return a.session === b.session && a.sequence === b.sequence;
}
