// GET /debug/member reports a member's state to Corral's status, health checks and proxy. It needs
// no quorum, no password and neither API version, so it can distinguish a member that is holding
// client requests from one that is slow or down.

export const memberProbePath = '/debug/member';

/** The response of GET /debug/member. IDs are hexadecimal. */
export type MemberProbe = {
  readonly id: string;
  readonly role: 'leader' | 'follower' | 'candidate';
  readonly term: number;
  readonly commit: number;
  readonly applied: number;
  readonly leader: string | null;
  /** False while client requests are waiting for the member's first quorum. */
  readonly serves: boolean;
  readonly learners: readonly string[];
  readonly alarms: readonly { readonly alarm: string; readonly memberId: string }[];
};

/** Returns undefined for a response from a real etcd or an earlier release, neither of which has the route. */
export function parseMemberProbe(body: string): MemberProbe | undefined {
  try {
    const probe = JSON.parse(body) as Partial<MemberProbe> | null;
    return typeof probe?.serves === 'boolean' ? (probe as MemberProbe) : undefined;
  } catch {
    return undefined;
  }
}
