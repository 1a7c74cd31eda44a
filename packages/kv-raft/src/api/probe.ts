// Serves GET /debug/member. The response type is `MemberProbe` in @corral/kit.
import type { ServerResponse } from 'node:http';
import type { MemberProbe } from '@corral/kit';
import type { Backend } from '../member/common/backend.js';
import { sendText } from './v2/http/responses.js';
import type { V3Routes } from './v2/http/v3-service.js';

export type ProbeTarget = {
  readonly backend: Backend;
  readonly v3: V3Routes | undefined;
  /** Whether the member serves clients. It is false until the member first reaches quorum. */
  readonly serves: boolean;
  readonly disk: MemberProbe['disk'];
  readonly isCatchingUp: boolean;
};

export function handleProbe(
  { backend, v3, serves, disk, isCatchingUp }: ProbeTarget,
  response: ServerResponse,
): void {
  const { role, term, commitIndex, appliedIndex, leaderId } = backend.raft;
  const state: MemberProbe = {
    id: backend.memberId,
    role,
    term,
    commit: commitIndex,
    applied: appliedIndex,
    leader: leaderId ?? null,
    serves,
    learners: backend.members().flatMap(({ id, isLearner }) => (isLearner === true ? [id] : [])),
    alarms: v3?.alarms() ?? [],
    disk,
    ...(isCatchingUp && { isCatchingUp }),
  };
  sendText(response, 200, ['Content-Type', 'application/json'], JSON.stringify(state));
}
