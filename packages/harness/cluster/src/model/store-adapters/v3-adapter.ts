// The adapter for a real etcd, which uses the JSON gateway of the v3 API. See api_grpc_gateway.md
// in the etcd 3.4 documentation.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { httpProbe, httpProbeWithReason, parseErrorMessage } from './http-probe.js';
import type { HttpResponse, NoResponse } from './http-probe.js';
import { getPeerUrl } from '../store-settings/etcd-plan.js';
import type { RaftStatus, StoreAdapter, MemberResponse } from './store-adapter.js';

const testKey = base64('/corral/ready');
const testKeyTimeoutMs = 8_000;
const membershipTimeoutMs = 10_000;

export const v3Adapter: StoreAdapter = {
  api: 'v3',
  getPeerUrl,
  getRaftStatus,

  async isServing(url) {
    const range = { key: testKey, serializable: true };
    const response = await post(url, 'kv/range', range);
    return response?.status === 200 || requiresAuth(response) || hasAlarm(response);
  },

  async writeTestKey(url, value) {
    const put = { key: testKey, value: base64(value) };
    const response = await post(url, 'kv/put', put, testKeyTimeoutMs);
    if (requiresAuth(response)) return 'guarded';
    if (hasAlarm(response)) return 'alarm';
    return response?.status === 200 ? 'written' : undefined;
  },

  async hasTestKey(url, value) {
    const response = await post(url, 'kv/range', { key: testKey }, testKeyTimeoutMs);
    return response?.body.includes(`"value":"${base64(value)}"`) === true;
  },

  async listMembers(url, timeoutMs = membershipTimeoutMs, user) {
    return toMemberResponse(
      await postAsUser(user, url, 'cluster/member/list', {}, timeoutMs),
      (list) =>
        parseMembers(list).map(({ ID, name = '', peerURLs, clientURLs = [] }) => {
          return { id: toHex(ID), name, peerUrls: peerURLs, clientUrls: clientURLs };
        }),
    );
  },

  async listLearners(url, timeoutMs = membershipTimeoutMs) {
    const list = await post(url, 'cluster/member/list', {}, timeoutMs);
    if (list?.status !== 200) return undefined;
    return parseMembers(list).flatMap(({ ID, isLearner }) =>
      isLearner === true ? [toHex(ID)] : [],
    );
  },

  async addMember(url, peerUrl, user) {
    const added = await postAsUser(user, url, 'cluster/member/add', { peerURLs: [peerUrl] });
    return toMemberResponse(added, ({ body }) => {
      return toHex((JSON.parse(body) as { readonly member: MemberJson }).member.ID);
    });
  },

  async removeMember(url, id, user) {
    const request = { ID: BigInt(`0x${id}`).toString() };
    const removed = await postAsUser(user, url, 'cluster/member/remove', request);
    // Treat "not found" as success: an earlier request, whose response was lost, may have removed
    // the member.
    if (removed?.body.includes('etcdserver: member not found') === true) {
      return { kind: 'done', value: undefined };
    }
    return toMemberResponse(removed, () => undefined);
  },
};

/** The gateway encodes 64-bit numbers as decimal strings, and omits empty fields. */
type MemberJson = {
  readonly ID: string;
  readonly name?: string;
  readonly peerURLs: readonly string[];
  readonly clientURLs?: readonly string[];
  readonly isLearner?: boolean;
};
type StatusJson = {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftTerm?: string;
  readonly raftIndex?: string;
  readonly raftAppliedIndex?: string;
  /** Includes alarms, in the form `memberID:123 alarm:NOSPACE`. */
  readonly errors?: readonly string[];
  readonly isLearner?: boolean;
};

async function getRaftStatus(
  url: string,
  clock: Clock = systemClock,
): Promise<RaftStatus | NoResponse> {
  const request = { method: 'POST', body: '{}', clock };
  const response = await httpProbeWithReason(`${url}/v3/maintenance/status`, request);
  if (typeof response === 'string') return response;
  // While etcd is starting or stopping, its gateway responds with an error. Treat that as not running.
  if (response.status !== 200) return 'none';
  const status = JSON.parse(response.body) as StatusJson;
  const { header, leader = '0', raftTerm = '0', raftIndex = '0', raftAppliedIndex = '0' } = status;
  const isLeader = leader === header.member_id;
  const alarms = (status.errors ?? []).flatMap((error) => {
    const [, id, alarm] = /memberID:\s*(\d+)\s+alarm:\s*(\w+)/.exec(error) ?? [];
    return id === undefined || alarm === undefined ? [] : [{ alarm, memberId: toHex(id) }];
  });
  return {
    role: isLeader ? 'leader' : leader === '0' ? 'candidate' : 'follower',
    term: Number(raftTerm),
    commit: Number(raftIndex),
    applied: Number(raftAppliedIndex),
    memberId: toHex(header.member_id),
    leaderId: leader === '0' ? undefined : toHex(leader),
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
): Promise<HttpResponse | undefined> {
  const timeoutOption = timeoutMs === undefined ? {} : { timeoutMs };
  const body = JSON.stringify(message);
  return httpProbe(`${url}/v3/${path}`, { method: 'POST', body, authorization, ...timeoutOption });
}

/**
 * Sends a request, logging in first if `user` is given and authentication is enabled. If the login
 * fails, returns the login's response.
 */
export async function postAsUser(
  user: string | undefined,
  url: string,
  path: string,
  message: object,
  timeoutMs = membershipTimeoutMs,
): Promise<HttpResponse | undefined> {
  if (user === undefined) return post(url, path, message, timeoutMs);
  const [name, password = ''] = user.split(/:(.*)/s);
  const login = await post(url, 'auth/authenticate', { name, password }, timeoutMs);
  const isAuthDisabled = login?.body.includes('authentication is not enabled') === true;
  if (login?.status !== 200 && !isAuthDisabled) return login;
  const { token } = JSON.parse(login.body) as { readonly token?: string };
  return post(url, path, message, timeoutMs, token);
}

function requiresAuth(response: HttpResponse | undefined): boolean {
  return /etcdserver: (user name is empty|permission denied)/.test(response?.body ?? '');
}

function hasAlarm(response: HttpResponse | undefined): boolean {
  return /etcdserver: (mvcc: database space exceeded|corrupt cluster)/.test(response?.body ?? '');
}

function toMemberResponse<T>(
  response: HttpResponse | undefined,
  parseValue: (response: HttpResponse) => T,
): MemberResponse<T> | undefined {
  if (response === undefined) return undefined;
  const { status, body } = response;
  if (status === 200) return { kind: 'done', value: parseValue(response) };
  return { kind: 'refused', reason: parseErrorMessage(body), isFinal: status < 500 };
}

function parseMembers({ body }: HttpResponse): readonly MemberJson[] {
  return (JSON.parse(body) as { readonly members: readonly MemberJson[] }).members;
}

function toHex(id: string): string {
  return BigInt(id).toString(16);
}

export function base64(text: string): string {
  return Buffer.from(text).toString('base64');
}
