// GET /debug/member: a member's state, for Corral's status, health checks and proxy. It needs no quorum, no password
// and neither API, so it tells a member that holds its clients from one that is slow or gone.

export const memberProbePath = '/debug/member';

/** Ids are hex. */
export type MemberProbe = {
  readonly id: string;
  readonly role: 'leader' | 'follower' | 'candidate';
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly leader: string | null;
  /** False while requests of clients wait for the member's first quorum. */
  readonly serves: boolean;
  readonly learners: readonly string[];
  readonly alarms: readonly { readonly alarm: string; readonly memberId: string }[];
};

/** Undefined for the response of a real etcd or of an earlier release, which lack the route. */
export function parseMemberProbe(body: string): MemberProbe | undefined {
  try {
    const probe = JSON.parse(body) as Partial<MemberProbe> | null;
    return typeof probe?.serves === 'boolean' ? (probe as MemberProbe) : undefined;
  } catch {
    return undefined;
  }
}
