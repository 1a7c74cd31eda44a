// Forwards membership changes from a follower to the leader, which responds only if it rejects the
// change. `MemberChanges` resends requests that get lost.
import type { NodeId } from '@corral/raft';
import type { MemberRejection } from '../common/backend.js';
import { changeKinds } from './change-rules.js';
import type { ChangeRequest, MemberChanges } from './member-changes.js';
import { RequestCodecError } from '../../disk/request-codec.js';
import type { HostMessage, Transport } from '../../peer/transport.js';

type ChangeForwarderOptions = {
  readonly transport: Pick<Transport, 'connected' | 'sendHost'>;
  readonly changes: Pick<MemberChanges, 'enqueue' | 'onRejected'>;
};

export class ChangeForwarder {
  readonly #options: ChangeForwarderOptions;

  constructor(options: ChangeForwarderOptions) {
    this.#options = options;
  }

  /** Returns false if the leader is not reachable. */
  send(leader: NodeId, request: ChangeRequest): boolean {
    const { transport } = this.#options;
    if (!transport.connected(leader)) return false;
    const change = Buffer.from(JSON.stringify(request));
    const { sequence: requestId } = request;
    transport.sendHost(leader, { kind: 'proposeChange', requestId, change });
    return true;
  }

  onRequest(from: NodeId, { requestId, change }: HostMessage & { kind: 'proposeChange' }): void {
    const { changes, transport } = this.#options;
    const request = parseChangeRequest(JSON.parse(Buffer.from(change).toString('utf8')));
    changes.enqueue(request, (rejection) => {
      const error = { code: rejection.kind, message: JSON.stringify(rejection) };
      transport.sendHost(from, { kind: 'changeAnswer', requestId, error });
    });
  }

  onResponse({ requestId, error }: HostMessage & { kind: 'changeAnswer' }): void {
    if (error === undefined) return;
    this.#options.changes.onRejected(requestId, JSON.parse(error.message) as MemberRejection);
  }
}

/** Validates a change request from a peer, and throws if it is malformed. */
function parseChangeRequest(parsed: unknown): ChangeRequest {
  const { kind, id, peerUrls, session, sequence } = (parsed ?? {}) as Partial<ChangeRequest>;
  const hasKind = kind !== undefined && changeKinds.includes(kind);
  const hasMemberId = typeof id === 'string' && /^[0-9a-f]{1,16}$/.test(id);
  const hasUrls = Array.isArray(peerUrls) && peerUrls.every((url) => typeof url === 'string');
  const hasRequestId = Number.isSafeInteger(session) && Number.isSafeInteger(sequence);
  if (!hasKind || !hasMemberId || !hasUrls || !hasRequestId) {
    throw new RequestCodecError('E_REQUEST_BYTES', 'not a change of membership');
  }
  return { kind, id, peerUrls, session: Number(session), sequence: Number(sequence) };
}
