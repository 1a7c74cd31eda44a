// The adapter for a real etcd, which uses the JSON gateway of the v3 API. See api_grpc_gateway.md
// in the etcd 3.4 documentation.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ask, askOnce, messageOf } from './ask.js';
import type { ProbeAnswer, Silence } from './ask.js';
import { peerUrlOf } from '../store-settings/etcd-plan.js';
import type { RaftAnswer, StoreAdapter, Told } from './store-adapter.js';

const proofKey = base64('/corral/ready');
const proofLimitMs = 8_000;
const changeLimitMs = 10_000;

export const v3Adapter: StoreAdapter = {
  api: 'v3',
  peerUrlOf,
  raft,

  async serves(url) {
    const range = { key: proofKey, serializable: true };
    const answer = await post(url, 'kv/range', range);
    return answer?.status === 200 || wantsUser(answer);
  },

  async writeProof(url, value) {
    const put = { key: proofKey, value: base64(value) };
    const answer = await post(url, 'kv/put', put, proofLimitMs);
    if (wantsUser(answer)) return 'guarded';
    return answer?.status === 200 ? 'written' : undefined;
  },

  async hasProof(url, value) {
    const got = await post(url, 'kv/range', { key: proofKey }, proofLimitMs);
    return got?.body.includes(`"value":"${base64(value)}"`) === true;
  },

  async members(url, timeoutMs = changeLimitMs, user) {
    return told(await postAs(user, url, 'cluster/member/list', {}, timeoutMs), (list) =>
      membersIn(list).map(({ ID, name = '', peerURLs, clientURLs = [] }) => {
        return { id: hex(ID), name, peerUrls: peerURLs, clientUrls: clientURLs };
      }),
    );
  },

  async learners(url, timeoutMs = changeLimitMs) {
    const list = await post(url, 'cluster/member/list', {}, timeoutMs);
    if (list?.status !== 200) return [];
    return membersIn(list).flatMap(({ ID, isLearner }) => (isLearner === true ? [hex(ID)] : []));
  },

  async addMember(url, peerUrl, user) {
    const added = await postAs(user, url, 'cluster/member/add', { peerURLs: [peerUrl] });
    return told(added, ({ body }) => {
      return hex((JSON.parse(body) as { readonly member: MemberAnswer }).member.ID);
    });
  },

  async removeMember(url, id, user) {
    const asked = { ID: BigInt(`0x${id}`).toString() };
    const removed = await postAs(user, url, 'cluster/member/remove', asked);
    // An earlier request, whose response was lost, has already removed the member.
    if (removed?.body.includes('etcdserver: member not found') === true) {
      return { kind: 'done', value: undefined };
    }
    return told(removed, () => undefined);
  },
};

/** The gateway encodes 64-bit numbers as decimal strings, and omits empty fields. */
type MemberAnswer = {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
};
type StatusAnswer = {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftTerm?: string;
  readonly raftIndex?: string;
  readonly raftAppliedIndex?: string;
  /** Includes alarms, in the form `memberID:123 alarm:NOSPACE`. */
  readonly errors?: readonly string[];
  readonly isLearner?: boolean;
};

async function raft(url: string, clock: Clock = systemClock): Promise<RaftAnswer | Silence> {
  const asked = { method: 'POST', body: '{}', clock };
  const answer = await askOnce(`${url}/v3/maintenance/status`, asked);
  if (typeof answer === 'string') return answer;
  // While etcd starts or stops, the gateway responds with an error although the member is not running.
  if (answer.status !== 200) return 'none';
  const status = JSON.parse(answer.body) as StatusAnswer;
  const { header, leader = '0', raftTerm = '0', raftIndex = '0', raftAppliedIndex = '0' } = status;
  const isLeader = leader === header.member_id;
  const alarms = (status.errors ?? []).flatMap((error) => {
    const [, id, alarm] = /memberID:\s*(\d+)\s+alarm:\s*(\w+)/.exec(error) ?? [];
    return id === undefined || alarm === undefined ? [] : [{ alarm, memberId: hex(id) }];
  });
  return {
    role: isLeader ? 'leader' : leader === '0' ? 'candidate' : 'follower',
    term: Number(raftTerm),
    commit: Number(raftIndex),
    applied: Number(raftAppliedIndex),
    memberId: hex(header.member_id),
    leaderId: leader === '0' ? undefined : hex(leader),
    ...(status.isLearner === true ? { learner: true } : {}),
    ...(alarms.length === 0 ? {} : { alarms }),
  };
}

function post(
  url: string,
  path: string,
  message: object,
  timeoutMs?: number,
  authorization?: string,
): Promise<ProbeAnswer | undefined> {
  const limit = timeoutMs === undefined ? {} : { timeoutMs };
  const body = JSON.stringify(message);
  return ask(`${url}/v3/${path}`, { method: 'POST', body, authorization, ...limit });
}

/**
 * Sends a request, logging in first if `user` is given and authentication is enabled. If the login
 * fails, returns the login's response.
 */
export async function postAs(
  user: string | undefined,
  url: string,
  path: string,
  message: object,
  timeoutMs = changeLimitMs,
): Promise<ProbeAnswer | undefined> {
  if (user === undefined) return post(url, path, message, timeoutMs);
  const [name, password = ''] = user.split(/:(.*)/s);
  const login = await post(url, 'auth/authenticate', { name, password }, timeoutMs);
  const isOff = login?.body.includes('authentication is not enabled') === true;
  if (login?.status !== 200 && !isOff) return login;
  const { token } = JSON.parse(login.body) as { readonly token?: string };
  return post(url, path, message, timeoutMs, token);
}

function wantsUser(answer: ProbeAnswer | undefined): boolean {
  return /etcdserver: (user name is empty|permission denied)/.test(answer?.body ?? '');
}

function told<T>(
  answer: ProbeAnswer | undefined,
  read: (answer: ProbeAnswer) => T,
): Told<T> | undefined {
  if (answer === undefined) return undefined;
  const { status, body } = answer;
  if (status === 200) return { kind: 'done', value: read(answer) };
  return { kind: 'refused', why: messageOf(body), isFinal: status < 500 };
}

function membersIn({ body }: ProbeAnswer): readonly MemberAnswer[] {
  return (JSON.parse(body) as { readonly members: readonly MemberAnswer[] }).members;
}

function hex(id: string): string {
  return BigInt(id).toString(16);
}

export function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
