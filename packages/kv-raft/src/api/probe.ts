// The response to GET /debug/member. (kit, member-probe.ts)
import type { ServerResponse } from 'node:http';
import type { MemberProbe } from '@corral/kit';
import type { Backend } from '../member/backend.js';
import { sendText } from './v2/reply.js';
import type { V3Routes } from './v2/v3-service.js';

export type Probed = {
  readonly backend: Backend;
  readonly v3: V3Routes | undefined;
  /** False while requests of clients wait for the member's first quorum. */
  readonly serves: boolean;
};

export function answerProbe({ backend, v3, serves }: Probed, response: ServerResponse): void {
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
  };
  sendText(response, 200, ['Content-Type', 'application/json'], JSON.stringify(state));
}
