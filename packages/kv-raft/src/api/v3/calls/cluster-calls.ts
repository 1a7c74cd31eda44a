// The Cluster service. It manages the same members as the v2 API, where IDs are hex strings.
import type { FailureName, Member as V3MemberEntry } from '@corral/v3-protocol';
import type { GrpcError } from '@corral/grpc';
import type {
  LearnerProblem,
  Member,
  MemberOutcome,
  MemberRejection,
} from '../../../member/common/backend.js';
import type { Caller } from './callers.js';
import type { UnaryCalls } from './calls.js';
import { raftError, etcdError } from './errors.js';
import { parseHexId } from './v3-member.js';
import type { V3Member } from './v3-member.js';

export function clusterCalls(member: V3Member) {
  const { backend, authenticator } = member;
  const listResponse = () => ({
    header: member.header(0),
    members: backend.members().map(toMemberEntry),
  });
  const toChangeResponse = (outcome: MemberOutcome) => {
    if (!outcome.ok) throw toGrpcError(outcome.refusal);
    return { ...listResponse(), member: toMemberEntry(outcome.member) };
  };
  /**
   * Throws unless the caller is root. A read barrier comes first, because a lagging member may not
   * know that a permission was revoked.
   */
  const requireRoot = async (caller: Caller): Promise<void> => {
    await member.readBarrier();
    authenticator.requireRoot(caller);
  };
  return {
    memberList({ linearizable }, _bytes, caller) {
      const list = () => {
        authenticator.requireUser(caller);
        return listResponse();
      };
      return linearizable ? member.readBarrier().then(list) : list();
    },
    async memberAdd({ peerUrls, isLearner }, _bytes, caller) {
      checkUrls(peerUrls);
      await requireRoot(caller);
      return toChangeResponse(
        await (isLearner ? backend.addLearner(peerUrls) : backend.addMember(peerUrls)),
      );
    },
    async memberRemove({ id }, _bytes, caller) {
      await requireRoot(caller);
      return toChangeResponse(await backend.removeMember(id.toString(16)));
    },
    async memberUpdate({ id, peerUrls }, _bytes, caller) {
      await requireRoot(caller);
      if (!backend.members().some((candidate) => parseHexId(candidate.id) === id))
        throw etcdError('memberNotFound');
      checkUrls(peerUrls);
      return toChangeResponse(await backend.updateMember(id.toString(16), peerUrls));
    },
    async memberPromote({ id }, _bytes, caller) {
      await requireRoot(caller);
      return toChangeResponse(await backend.promoteMember(id.toString(16)));
    },
  } satisfies UnaryCalls;
}

function toMemberEntry({
  id,
  name,
  peerUrls,
  clientUrls,
  isLearner = false,
}: Member): V3MemberEntry {
  return { id: parseHexId(id), name, peerUrls, clientUrls, isLearner };
}

/** Throws if a peer URL is invalid. In a real etcd, an unparsable URL would crash every member. */
function checkUrls(urls: readonly string[]): void {
  const isValid = (url: string): boolean =>
    /^https?:\/\/[^/?#]+:\d+$/.test(url) && URL.canParse(url);
  if (urls.length === 0 || !urls.every(isValid)) throw etcdError('invalidMemberUrls');
}

function toGrpcError(rejection: MemberRejection): GrpcError {
  switch (rejection.kind) {
    case 'id-exists':
      return etcdError('memberExists');
    case 'peer-url-exists':
      return etcdError('peerUrlExists');
    case 'not-found':
    case 'removed':
      return etcdError('memberNotFound');
    case 'unsafe':
      return etcdError('notEnoughStartedMembers');
    case 'unhealthy':
      return etcdError('unhealthyCluster');
    case 'learner':
      return etcdError(learnerFailures[rejection.problem]);
    case 'failed':
      return raftError(rejection.failure, rejection.message);
  }
}

const learnerFailures: Readonly<Record<LearnerProblem, FailureName>> = {
  'too-many': 'tooManyLearners',
  'votes-already': 'memberNotLearner',
  'not-ready': 'learnerNotReady',
};
