// Validation of membership changes. The member that receives a request checks it against its own
// connections. The leader then checks it against the applied membership and the learner's progress.
// The rules and messages follow etcd 3.6 (server.go, cluster.go).
import type { NodeId, Status } from '@corral/raft';
import type { LearnerProblem, Member, MemberRejection } from '../common/backend.js';
import type { Members } from '../state/members.js';

export const changeKinds = ['add', 'addLearner', 'promote', 'remove', 'update'] as const;
export type ChangeKind = (typeof changeKinds)[number];

export type RequestedChange = {
  readonly kind: ChangeKind;
  readonly id: NodeId;
  readonly peerUrls: readonly string[];
};

export type MembersView = Pick<Members, 'get' | 'list' | 'removed'>;

/** Provides the last log index and each peer's replication progress. */
export type LogProgress = { status(): Pick<Status, 'progress' | 'lastIndex'> };

const etcdDefaultLearnersMax = 1;
/** The fraction of the leader's log that a learner must have before it can be promoted. */
const learnerReadyRatio = 0.9;
/** How long a member must be connected to count as healthy (`HealthInterval` in etcd 3.6). */
const healthIntervalMs = 5_000;

export function validateChange(
  { id, kind, peerUrls }: RequestedChange,
  members: MembersView,
  learnersMax = etcdDefaultLearnersMax,
): MemberRejection | undefined {
  if (members.removed.has(id)) return { kind: 'removed' };
  const existing = members.get(id);
  const isAddition = kind === 'add' || kind === 'addLearner';
  if (isAddition && existing !== undefined) return { kind: 'id-exists' };
  if (!isAddition && existing === undefined) return { kind: 'not-found' };
  if (kind === 'remove') return undefined;
  if (kind === 'promote')
    return existing?.isLearner === true ? undefined : learnerRejection('votes-already');
  const allMembers = members.list();
  const isUrlTaken = allMembers.some(
    (member) => member.id !== id && member.peerUrls.some((url) => peerUrls.includes(url)),
  );
  if (isUrlTaken) return { kind: 'peer-url-exists' };
  const exceedsLearnerLimit =
    kind === 'addLearner' && allMembers.filter(isLearner).length >= learnersMax;
  return exceedsLearnerLimit ? learnerRejection('too-many') : undefined;
}

/** Rejects the promotion of a learner that has not started or not caught up. */
export function checkLearnerReady(
  { id, kind }: RequestedChange,
  members: MembersView,
  core: LogProgress,
): MemberRejection | undefined {
  if (kind !== 'promote') return undefined;
  const { progress, lastIndex } = core.status();
  const match = progress.get(id)?.match ?? 0;
  const isReady = members.get(id)?.name !== '' && match >= lastIndex * learnerReadyRatio;
  return isReady ? undefined : learnerRejection('not-ready');
}

/**
 * The first part of etcd's --strict-reconfig-check: after the change, the members that have started
 * must form a quorum.
 */
export function checkStartedQuorum(
  { id, kind }: RequestedChange,
  members: MembersView,
): MemberRejection | undefined {
  const voters = members.list().filter((member) => !isLearner(member));
  const started = voters.filter((member) => member.name !== '');
  if (kind === 'add') {
    const quorum = Math.floor((voters.length + 1) / 2) + 1;
    if (started.length === 1 && voters.length === 1) return undefined;
    if (started.length >= quorum) return undefined;
    return unsafeRejection(`${started.length} started, ${quorum} needed after the addition`);
  }
  if (kind === 'promote') {
    // Count the learner as started, because it has passed `checkLearnerReady`.
    const quorum = Math.floor((voters.length + 1) / 2) + 1;
    if (started.length + 1 >= quorum) return undefined;
    return unsafeRejection(`${started.length + 1} started, ${quorum} needed after the promotion`);
  }
  if (kind === 'remove' && voters.some((member) => member.id === id)) {
    const quorum = Math.floor((voters.length - 1) / 2) + 1;
    const remaining = started.filter((member) => member.id !== id).length;
    if (remaining >= quorum) return undefined;
    return unsafeRejection(`${remaining} would be left, ${quorum} needed`);
  }
  return undefined;
}

/**
 * The second part of etcd's --strict-reconfig-check: the members connected to `self` must still
 * form a quorum. `uptimeMs` returns how long a peer has been connected, or undefined if it is
 * disconnected.
 */
export function checkConnectedQuorum(
  { id, kind }: RequestedChange,
  members: MembersView,
  self: NodeId,
  uptimeMs: (id: NodeId) => number | undefined,
): MemberRejection | undefined {
  const voters = members.list().filter((member) => !isLearner(member));
  const isHealthy = (memberId: NodeId): boolean =>
    memberId === self || (uptimeMs(memberId) ?? 0) > healthIntervalMs;
  const healthyCount = voters.filter((member) => isHealthy(member.id)).length;
  if (kind === 'add' || kind === 'addLearner') {
    // A learner is checked like a voter, since it is meant to become one. A single-member cluster
    // may always add a second member.
    const quorum = Math.floor((voters.length + 1) / 2) + 1;
    if (voters.length === 1 || healthyCount >= quorum) return undefined;
    return unhealthyRejection(
      `members connected for five seconds: ${healthyCount}, needed to add a member: ${quorum}`,
    );
  }
  if (kind !== 'remove' || members.get(id)?.isLearner === true) return undefined;
  // Removing a disconnected member is safe, because the current quorum does not depend on it.
  if (id !== self && uptimeMs(id) === undefined) return undefined;
  const quorum = Math.floor((voters.length - 1) / 2) + 1;
  if (healthyCount - 1 >= quorum) return undefined;
  return unhealthyRejection(
    `members connected for five seconds after the removal: ${healthyCount - 1}, needed: ${quorum}`,
  );
}

function isLearner(member: Member): boolean {
  return member.isLearner === true;
}

function learnerRejection(problem: LearnerProblem): MemberRejection {
  return { kind: 'learner', problem };
}

function unhealthyRejection(detail: string): MemberRejection {
  return { kind: 'unhealthy', reason: `unhealthy cluster: ${detail}` };
}

function unsafeRejection(detail: string): MemberRejection {
  const reason = `re-configuration failed due to not enough started members: ${detail}`;
  return { kind: 'unsafe', reason };
}
