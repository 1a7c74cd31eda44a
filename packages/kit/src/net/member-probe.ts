// Describes GET /debug/member, which Corral's status command, health checks and proxy use to read a
// member's state. The route needs no quorum, password or enabled API. It can therefore distinguish
// a member that is waiting for quorum from one that is slow or down.

export const memberProbePath = '/debug/member';
/** Serves the member's record of Raft events, under the same conditions as `memberProbePath`. */
export const raftEventsPath = '/debug/raft';

/**
 * With this request header, the member closes the connection when `shouldAvoid` changes. The response
 * then stays valid while the connection is open, and a proxy need not poll.
 */
export const closeOnChangeHeader = 'x-corral-close-on-change';

/** The response of GET /debug/member. IDs are hexadecimal. */
export type MemberProbe = {
  readonly id: string;
  readonly role: 'leader' | 'follower' | 'candidate';
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  /** The index of the last entry in the member's log. Earlier releases do not report it. */
  readonly lastIndex?: number;
  /** The entries from `firstIndex` to `commit` have this term. Earlier releases do not report it. */
  readonly committedTerm?: { readonly term: number; readonly firstIndex: number } | undefined;
  readonly leader: string | null;
  /** Whether the member serves clients. False until it first reaches a quorum, while client requests wait. */
  readonly serves: boolean;
  readonly learners: readonly string[];
  readonly alarms: readonly { readonly alarm: string; readonly memberId: string }[];
  /** Why the member cannot save writes. Omitted if its disk works. */
  readonly disk?: 'full' | 'stalled' | undefined;
  /** Whether proxies should prefer other members, because of `disk`. */
  readonly shouldAvoid?: boolean;
  /** Whether the member is working on a snapshot or a large entry, so that `applied` may not advance. */
  readonly isCatchingUp?: boolean;
};

/**
 * Parses the body of GET /debug/member. Returns undefined for a real etcd or an earlier Corral
 * release, which do not have the route.
 */
export function parseMemberProbe(body: string): MemberProbe | undefined {
  try {
    const probe = JSON.parse(body) as Partial<MemberProbe> | null;
    return typeof probe?.serves === 'boolean' ? (probe as MemberProbe) : undefined;
  } catch {
    return undefined;
  }
}
