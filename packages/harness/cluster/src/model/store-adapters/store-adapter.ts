// The interface to the etcd implementation on the central nodes: its Raft status, its members and
// test writes. Code outside this directory should not know the HTTP paths of its API.
import type { Clock } from '@corral/kit';
import type { ApiName } from '@corral/check';
import type { NodePlan } from '../plan/cluster-plan.js';
import type { NoResponse } from './http-probe.js';

export type RaftStatus = {
  readonly role: 'leader' | 'follower' | 'candidate';
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  /** The member's ID, in hexadecimal. */
  readonly memberId: string;
  /** The ID of the leader that this member knows, or undefined if it has none. */
  readonly leaderId: string | undefined;
  /** Set if the member replicates the log but does not vote. */
  readonly learner?: true;
  /** Set if the member has had no quorum since it started, so that client requests block. */
  readonly waitsForQuorum?: true;
  /** The cluster-wide alarms that this member knows about. Absent if there are none. */
  readonly alarms?: readonly RaisedAlarm[];
  /** Why the member cannot save writes. Only Corral's etcd reports this. */
  readonly disk?: 'full' | 'stalled';
  /** Set while the member works on a snapshot or a large entry. Only Corral's etcd reports this. */
  readonly isCatchingUp?: true;
};

/** `alarm` is etcd's name for the alarm, NOSPACE or CORRUPT. `memberId` is in hex. */
export type RaisedAlarm = { readonly alarm: string; readonly memberId: string };

export type Member = {
  /** The member's ID, in hexadecimal. */
  readonly id: string;
  /** Empty until the member has started for the first time. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** Empty until the member has started for the first time. */
  readonly clientUrls: readonly string[];
};

/**
 * A member's response to a membership request. `isFinal` means that every other member would reject the
 * request too.
 */
export type MemberResponse<T> =
  | { readonly kind: 'done'; readonly value: T }
  | { readonly kind: 'refused'; readonly reason: string; readonly isFinal: boolean };

/**
 * The result of the write that verifies a boot. With `guarded` and `alarm`, the store is up but rejects the
 * write. `guarded` means that it requires credentials that Corral does not have. `alarm` means that it has an
 * alarm, which the user can clear only while the store runs.
 */
export type TestWriteResult = 'written' | 'guarded' | 'alarm';

/**
 * The requests that Corral sends to etcd members. Each `url` is a member's client URL. An undefined response
 * means that the member did not respond in time.
 */
export interface StoreAdapter {
  /** The API that workloads use, and that is used to compare the members' data. */
  readonly api: ApiName;
  /** Returns the peer URL under which an added node is registered as a member. */
  getPeerUrl(node: NodePlan): string;
  /**
   * Returns a consistent snapshot of the member's Raft status. Returns `none` if nothing responds,
   * or if the server is not a member.
   */
  getRaftStatus(url: string, clock?: Clock): Promise<RaftStatus | NoResponse>;
  /** Whether the member responds to key requests, even if only with an authentication error or an alarm. */
  isServing(url: string): Promise<boolean>;
  /** Writes the test key that verifies a boot. Returns undefined if the write failed. */
  writeTestKey(url: string, value: string): Promise<TestWriteResult | undefined>;
  hasTestKey(url: string, value: string): Promise<boolean>;
  /**
   * If authentication is enabled, this and the methods that change the membership need `user`, a
   * root user's NAME:PASSWORD.
   */
  listMembers(
    url: string,
    timeoutMs?: number,
    user?: string,
  ): Promise<MemberResponse<readonly Member[]> | undefined>;
  /** Returns the IDs of the non-voting members, or undefined if there is no response. */
  listLearners(url: string, timeoutMs?: number): Promise<readonly string[] | undefined>;
  /** On success, the value is the new member's ID if the response includes one. */
  addMember(
    url: string,
    peerUrl: string,
    user?: string,
  ): Promise<MemberResponse<string | undefined> | undefined>;
  /** Also succeeds if the member has already been removed. */
  removeMember(
    url: string,
    id: string,
    user?: string,
  ): Promise<MemberResponse<undefined> | undefined>;
}
