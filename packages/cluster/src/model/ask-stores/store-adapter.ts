// The seam to the store that central nodes run: how it is asked how it is, who its members are, whether it
// takes writes, and what it holds. Nothing outside of this folder knows a path of its API.
import type { Clock } from '@corral/kit';
import type { ApiName } from '@corral/trials';
import type { NodePlan } from '../plan/cluster-plan.js';
import type { Silence } from './ask.js';

/** A member's own view. */
export type RaftAnswer = {
  readonly role: 'leader' | 'follower' | 'candidate';
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  /** Hex. */
  readonly memberId: string;
  /** Its leader; undefined for none. */
  readonly leaderId: string | undefined;
  /** It gets the log and does not vote. */
  readonly learner?: true;
  /** It has had no quorum since its start, and its clients wait. */
  readonly waitsForQuorum?: true;
  /** Those of the whole cluster that it knows; absent without any. */
  readonly alarms?: readonly RaisedAlarm[];
};

/** `alarm` is etcd's name for it: NOSPACE or CORRUPT. The id is hex. */
export type RaisedAlarm = { readonly alarm: string; readonly memberId: string };

export type Member = {
  /** Hex. */
  readonly id: string;
  /** '' before its first start. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  /** None before its first start. */
  readonly clientUrls: readonly string[];
};

/** The answer of a member to a request. `isFinal`: no other member would say anything else. */
export type Told<T> =
  | { readonly kind: 'done'; readonly value: T }
  | { readonly kind: 'refused'; readonly why: string; readonly isFinal: boolean };

/** `guarded`: the store works, and takes no write without a user, whom Corral does not know. */
export type ProofWrite = 'written' | 'guarded';

/** Every `url` is a client URL of one member; undefined is no answer in time. */
export interface StoreAdapter {
  /** By which clients at work ask it, and members are compared. */
  readonly api: ApiName;
  /** By which the others know the member of a node that is added. */
  peerUrlOf(node: NodePlan): string;
  /** `none` also for what is no member. Role and term are of one moment. */
  raft(url: string, clock?: Clock): Promise<RaftAnswer | Silence>;
  /** It answers for keys, if only that it wants a user. */
  serves(url: string): Promise<boolean>;
  /** A write to the key that proves a boot; undefined where it failed. */
  writeProof(url: string, value: string): Promise<ProofWrite | undefined>;
  /** Whether that key has this value. */
  hasProof(url: string, value: string): Promise<boolean>;
  /** `user`, here and below, is NAME:PASSWORD of a root, for a store that has authentication on. */
  members(
    url: string,
    timeoutMs?: number,
    user?: string,
  ): Promise<Told<readonly Member[]> | undefined>;
  /** The ids of members that do not vote; none without an answer. */
  learners(url: string, timeoutMs?: number): Promise<readonly string[]>;
  /** Gives its id, where that is told. */
  addMember(
    url: string,
    peerUrl: string,
    user?: string,
  ): Promise<Told<string | undefined> | undefined>;
  /** Done also when it is gone already. */
  removeMember(url: string, id: string, user?: string): Promise<Told<undefined> | undefined>;
}
