// The Cluster service. It manages the same members as the v2 API, where IDs are hex strings.
import type { Member as V3MemberEntry } from '@corral/etcd3';
import type { GrpcError } from '@corral/grpc';
import type {
  LearnerProblem,
  Member,
  MemberOutcome,
  MemberRefusal,
} from '../../../member/backend.js';
import type { Caller } from './callers.js';
import type { UnaryCalls } from './calls.js';
import { raftRefusal, refusal } from './refusals.js';
import type { Cause } from './refusals.js';
import { idOf } from './v3-member.js';
import type { V3Member } from './v3-member.js';

export function clusterCalls(member: V3Member) {
  const { backend, callers } = member;
  const listed = () => ({ header: member.header(0), members: backend.members().map(entryOf) });
  const changed = (outcome: MemberOutcome) => {
    if (!outcome.ok) throw refusalOf(outcome.refusal);
    return { ...listed(), member: entryOf(outcome.member) };
  };
  /** Catch up first, because a lagging member may not know that a permission was revoked. */
  const demandRoot = async (caller: Caller): Promise<void> => {
    await member.catchUp();
    callers.demandRoot(caller);
  };
  return {
    memberList({ linearizable }, _bytes, caller) {
      const list = () => {
        callers.demandUser(caller);
        return listed();
      };
      return linearizable ? member.catchUp().then(list) : list();
    },
    async memberAdd({ peerUrls, isLearner }, _bytes, caller) {
      checkUrls(peerUrls);
      await demandRoot(caller);
      return changed(
        await (isLearner ? backend.addLearner(peerUrls) : backend.addMember(peerUrls)),
      );
    },
    async memberRemove({ id }, _bytes, caller) {
      await demandRoot(caller);
      return changed(await backend.removeMember(id.toString(16)));
    },
    async memberUpdate({ id, peerUrls }, _bytes, caller) {
      await demandRoot(caller);
      if (!backend.members().some((one) => idOf(one.id) === id)) throw refusal('memberNotFound');
      checkUrls(peerUrls);
      return changed(await backend.updateMember(id.toString(16), peerUrls));
    },
    async memberPromote({ id }, _bytes, caller) {
      await demandRoot(caller);
      return changed(await backend.promoteMember(id.toString(16)));
    },
  } satisfies UnaryCalls;
}

function entryOf({ id, name, peerUrls, clientUrls, isLearner = false }: Member): V3MemberEntry {
  return { id: idOf(id), name, peerUrls, clientUrls, isLearner };
}

/** In a real etcd, an unparsable URL would crash every member. */
function checkUrls(urls: readonly string[]): void {
  const isSound = (url: string): boolean =>
    /^https?:\/\/[^/?#]+:\d+$/.test(url) && URL.canParse(url);
  if (urls.length === 0 || !urls.every(isSound)) throw refusal('invalidMemberUrls');
}

function refusalOf(why: MemberRefusal): GrpcError {
  switch (why.kind) {
    case 'id-exists':
      return refusal('memberExists');
    case 'peer-url-exists':
      return refusal('peerUrlExists');
    case 'not-found':
    case 'removed':
      return refusal('memberNotFound');
    case 'unsafe':
      return refusal('notEnoughStartedMembers');
    case 'unhealthy':
      return refusal('unhealthyCluster');
    case 'learner':
      return refusal(learnerCauses[why.problem]);
    case 'failed':
      return raftRefusal(why.failure, why.message);
  }
}

const learnerCauses: Readonly<Record<LearnerProblem, Cause>> = {
  'too-many': 'tooManyLearners',
  'votes-already': 'memberNotLearner',
  'not-ready': 'learnerNotReady',
};
