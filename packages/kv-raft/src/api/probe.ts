// Serves GET /debug/member. The response type is `MemberProbe` in @corral/kit.
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { MemberProbe } from '@corral/kit';
import { closeOnChangeHeader } from '@corral/kit';
import type { Backend } from '../member/common/backend.js';
import { sendText } from './v2/http/responses.js';
import type { V3Routes } from './v2/http/v3-service.js';

type ProbeTarget = {
  readonly backend: Backend;
  readonly v3: V3Routes | undefined;
  /** Whether the member serves clients. It is false until the member first reaches quorum. */
  readonly serves: boolean;
  readonly disk: MemberProbe['disk'];
  readonly shouldAvoid: boolean;
  readonly isCatchingUp: boolean;
};

export function handleProbe(
  { backend, v3, serves, disk, shouldAvoid, isCatchingUp }: ProbeTarget,
  response: ServerResponse,
): void {
  const { role, term, commitIndex, appliedIndex, lastIndex, leaderId } = backend.raft;
  const state: MemberProbe = {
    id: backend.memberId,
    role,
    term,
    commit: commitIndex,
    applied: appliedIndex,
    lastIndex,
    committedTerm: backend.committedTerm,
    leader: leaderId ?? null,
    serves,
    learners: backend.members().flatMap(({ id, isLearner }) => (isLearner === true ? [id] : [])),
    alarms: v3?.alarms() ?? [],
    disk,
    ...(shouldAvoid && { shouldAvoid }),
    ...(isCatchingUp && { isCatchingUp }),
  };
  sendText(response, 200, ['Content-Type', 'application/json'], JSON.stringify(state));
}

/** The connections on which a probe has sent `closeOnChangeHeader`. */
export class ProbeSubscribers {
  readonly #sockets = new Set<Socket>();

  addIfRequested({ headers, socket }: IncomingMessage): void {
    if (headers[closeOnChangeHeader] === undefined || this.#sockets.has(socket)) return;
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
  }

  closeAll(): void {
    for (const socket of this.#sockets) socket.end();
  }
}
