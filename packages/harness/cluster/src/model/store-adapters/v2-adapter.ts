// The adapter for Corral's etcd, which uses the HTTP API of etcd 2.3. See api.md and members_api.md
// in the etcd 2.3 documentation.
import { memberProbePath, parseMemberProbe, systemClock, tryOrUndefined } from '@corral/kit';
import type { Clock } from '@corral/kit';
import {
  httpProbe,
  httpProbeWithReason,
  basicAuthHeader,
  parseErrorMessage,
} from './http-probe.js';
import type { HttpResponse, NoResponse } from './http-probe.js';
import type { Member, RaftStatus, StoreAdapter, MemberResponse } from './store-adapter.js';
import { v3Adapter } from './v3-adapter.js';

const testKeyPath = '/v2/keys/corral/ready';
const testKeyTimeoutMs = 8_000;
const membershipTimeoutMs = 10_000;
/** The HTTP status when authentication is enabled and the guest role lacks permission. */
const unauthorizedStatus = 401;

export const v2Adapter: StoreAdapter = {
  api: 'v2',
  getPeerUrl: ({ address, barePorts }) => `http://${address}:${barePorts?.peer ?? 2380}`,
  getRaftStatus,

  async isServing(url) {
    return [200, unauthorizedStatus].includes((await httpProbe(`${url}/v2/keys/`))?.status ?? 0);
  },

  async writeTestKey(url, value) {
    const put = await httpProbe(`${url}${testKeyPath}`, {
      method: 'PUT',
      body: `value=${value}`,
      timeoutMs: testKeyTimeoutMs,
    });
    if (put?.status === unauthorizedStatus) return 'guarded';
    return put !== undefined && put.status < 300 ? 'written' : undefined;
  },

  async hasTestKey(url, value) {
    const response = await httpProbe(`${url}${testKeyPath}`, { timeoutMs: testKeyTimeoutMs });
    return response?.body.includes(`"value":"${value}"`) === true;
  },

  async listMembers(url, timeoutMs = membershipTimeoutMs) {
    const list = await httpProbe(`${url}/v2/members`, { timeoutMs });
    return toMemberResponse(list, [200], ({ body }) => {
      const { members } = JSON.parse(body) as { readonly members: readonly MemberJson[] };
      return members.map(({ id, name, peerURLs, clientURLs }): Member => {
        return { id, name, peerUrls: peerURLs, clientUrls: clientURLs ?? [] };
      });
    });
  },

  // Try Corral's own member probe endpoint first, because the v2 member list does not mark learners
  // and the v3 list may require a password.
  async listLearners(url, timeoutMs = membershipTimeoutMs) {
    const response = await httpProbe(`${url}${memberProbePath}`, { timeoutMs });
    if (response === undefined) return undefined;
    const learners = parseMemberProbe(response.body)?.learners;
    // Fall back to the v3 member list. If the release does not serve that either, it has no learners.
    return learners ?? (await v3Adapter.listLearners(url, timeoutMs)) ?? [];
  },

  async addMember(url, peerUrl, user) {
    const added = await httpProbe(`${url}/v2/members`, {
      method: 'POST',
      body: JSON.stringify({ peerURLs: [peerUrl] }),
      authorization: basicAuthHeader(user),
      timeoutMs: membershipTimeoutMs,
    });
    return toMemberResponse(
      added,
      [201],
      ({ body }) => (JSON.parse(body) as Partial<MemberJson>).id,
    );
  },

  async removeMember(url, id, user) {
    const options = {
      method: 'DELETE',
      authorization: basicAuthHeader(user),
      timeoutMs: membershipTimeoutMs,
    };
    // Treat 410 as success: an earlier request, whose response was lost, has already removed the member.
    return toMemberResponse(
      await httpProbe(`${url}/v2/members/${id}`, options),
      [204, 410],
      () => undefined,
    );
  },
};

type MemberJson = {
  readonly id: string;
  readonly name: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs?: readonly string[];
};

function toMemberResponse<T>(
  response: HttpResponse | undefined,
  successCodes: readonly number[],
  parseValue: (response: HttpResponse) => T,
): MemberResponse<T> | undefined {
  if (response === undefined) return undefined;
  const { status, body } = response;
  if (successCodes.includes(status)) return { kind: 'done', value: parseValue(response) };
  return { kind: 'refused', reason: parseErrorMessage(body), isFinal: status < 500 };
}

async function getRaftStatus(
  url: string,
  clock: Clock = systemClock,
): Promise<RaftStatus | NoResponse> {
  const response = await httpProbeWithReason(`${url}${memberProbePath}`, { clock });
  if (typeof response === 'string') return response;
  const probe = parseMemberProbe(response.body);
  if (probe === undefined) return getRaftStatusFromDebugVars(url, clock);
  const { id, role, term, commit, applied, leader, serves, learners, alarms, disk } = probe;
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
    ...(disk === undefined ? {} : { disk }),
    ...(probe.isCatchingUp === true && { isCatchingUp: true }),
  };
}

async function getRaftStatusFromDebugVars(
  url: string,
  clock: Clock,
): Promise<RaftStatus | NoResponse> {
  const [variables, keysResponse] = await Promise.all([
    httpProbeWithReason(`${url}/debug/vars`, { clock }),
    httpProbeWithReason(`${url}/v2/keys/`, { clock }),
  ]);
  if (variables === 'none' || keysResponse === 'none') return 'none';
  if (typeof variables === 'string') return variables;
  if (typeof keysResponse === 'string') return keysResponse;
  const raftStatus = parseJsonObject(variables.body)['raft.status'] as RaftVariables | undefined;
  if (raftStatus?.id === undefined) return 'none';
  const { id, term = 0, commit = 0, lead = '', raftState, learner } = raftStatus;
  const leaderId = lead === '0' || lead === '' ? undefined : lead;
  const isFollower = raftState === 'StateFollower' && leaderId !== undefined;
  return {
    role: raftState === 'StateLeader' ? 'leader' : isFollower ? 'follower' : 'candidate',
    term,
    commit,
    applied: Number(keysResponse.headers['x-raft-index'] ?? 0),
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

function parseJsonObject(text: string): Readonly<Record<string, unknown>> {
  return { ...tryOrUndefined(() => JSON.parse(text) as object) };
}
