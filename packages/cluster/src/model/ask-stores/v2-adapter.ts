// The adapter for Corral's etcd, which uses the HTTP API of etcd 2.3. See api.md and members_api.md
// in the etcd 2.3 documentation.
import { memberProbePath, parseMemberProbe, systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ask, askOnce, basic, messageOf } from './ask.js';
import type { ProbeAnswer, Silence } from './ask.js';
import type { Member, RaftAnswer, StoreAdapter, Told } from './store-adapter.js';
import { v3Adapter } from './v3-adapter.js';

const proofKey = '/v2/keys/corral/ready';
const proofLimitMs = 8_000;
const changeLimitMs = 10_000;
/** The HTTP status when authentication is enabled and the guest role lacks permission. */
const wantsUser = 401;

export const v2Adapter: StoreAdapter = {
  api: 'v2',
  peerUrlOf: ({ address }) => `http://${address}:2380`,
  raft,

  async serves(url) {
    return [200, wantsUser].includes((await ask(`${url}/v2/keys/`))?.status ?? 0);
  },

  async writeProof(url, value) {
    const put = await ask(`${url}${proofKey}`, {
      method: 'PUT',
      body: `value=${value}`,
      timeoutMs: proofLimitMs,
    });
    if (put?.status === wantsUser) return 'guarded';
    return put !== undefined && put.status < 300 ? 'written' : undefined;
  },

  async hasProof(url, value) {
    const got = await ask(`${url}${proofKey}`, { timeoutMs: proofLimitMs });
    return got?.body.includes(`"value":"${value}"`) === true;
  },

  async members(url, timeoutMs = changeLimitMs) {
    const list = await ask(`${url}/v2/members`, { timeoutMs });
    return told(list, [200], ({ body }) => {
      const { members } = JSON.parse(body) as { readonly members: readonly MemberAnswer[] };
      return members.map(({ id, name, peerURLs, clientURLs }): Member => {
        return { id, name, peerUrls: peerURLs, clientUrls: clientURLs ?? [] };
      });
    });
  },

  // Prefer the member probe: the v2 member list does not mark learners, and the v3 list may require
  // a password.
  async learners(url, timeoutMs = changeLimitMs) {
    const answer = await ask(`${url}${memberProbePath}`, { timeoutMs });
    return parseMemberProbe(answer?.body ?? '')?.learners ?? v3Adapter.learners(url, timeoutMs);
  },

  async addMember(url, peerUrl, user) {
    const added = await ask(`${url}/v2/members`, {
      method: 'POST',
      body: JSON.stringify({ peerURLs: [peerUrl] }),
      authorization: basic(user),
      timeoutMs: changeLimitMs,
    });
    return told(added, [201], ({ body }) => (JSON.parse(body) as Partial<MemberAnswer>).id);
  },

  async removeMember(url, id, user) {
    const asked = { method: 'DELETE', authorization: basic(user), timeoutMs: changeLimitMs };
    // 410 means that an earlier request, whose response was lost, has already removed the member.
    return told(await ask(`${url}/v2/members/${id}`, asked), [204, 410], () => undefined);
  },
};

type MemberAnswer = {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs?: readonly string[];
};

function told<T>(
  answer: ProbeAnswer | undefined,
  good: readonly number[],
  read: (answer: ProbeAnswer) => T,
): Told<T> | undefined {
  if (answer === undefined) return undefined;
  const { status, body } = answer;
  if (good.includes(status)) return { kind: 'done', value: read(answer) };
  return { kind: 'refused', why: messageOf(body), isFinal: status < 500 };
}

async function raft(url: string, clock: Clock = systemClock): Promise<RaftAnswer | Silence> {
  const answer = await askOnce(`${url}${memberProbePath}`, { clock });
  if (typeof answer === 'string') return answer;
  const probe = parseMemberProbe(answer.body);
  if (probe === undefined) return raftWithoutProbe(url, clock);
  const { id, role, term, commit, applied, leader, serves, learners, alarms } = probe;
  return {
    role: leader === null ? 'candidate' : role,
    term,
    commit,
    applied,
    memberId: id,
    leaderId: leader ?? undefined,
    ...(learners.includes(id) ? { learner: true } : {}),
    ...(serves ? {} : { waitsForQuorum: true }),
    ...(alarms.length === 0 ? {} : { alarms }),
  };
}

async function raftWithoutProbe(url: string, clock: Clock): Promise<RaftAnswer | Silence> {
  const [variables, any] = await Promise.all([
    askOnce(`${url}/debug/vars`, { clock }),
    askOnce(`${url}/v2/keys/`, { clock }),
  ]);
  if (variables === 'none' || any === 'none') return 'none';
  if (variables === 'late' || any === 'late') return 'late';
  const raft = parse(variables.body)['raft.status'] as RaftVariables | undefined;
  if (raft?.id === undefined) return 'none';
  const { id, term = 0, commit = 0, lead = '', raftState, learner } = raft;
  const leaderId = lead === '0' || lead === '' ? undefined : lead;
  const isFollower = raftState === 'StateFollower' && leaderId !== undefined;
  return {
    role: raftState === 'StateLeader' ? 'leader' : isFollower ? 'follower' : 'candidate',
    term,
    commit,
    applied: Number(any.headers['x-raft-index'] ?? 0),
    memberId: id,
    leaderId,
    ...(learner === true ? { learner } : {}),
  };
}

/** etcd 2.3's raft.Status, as JSON. */
type RaftVariables = {
  readonly id?: string;
  readonly term?: number;
  readonly commit?: number;
  /** The leader's ID in hex, or '0' if there is no leader. */
  readonly lead?: string;
  readonly raftState?: string;
  /** Reported only by Corral's etcd, because etcd 2.3 has no learners. */
  readonly learner?: boolean;
};

function parse(text: string): Readonly<Record<string, unknown>> {
  try {
    return { ...(JSON.parse(text) as object) };
  } catch {
    return {};
  }
}
