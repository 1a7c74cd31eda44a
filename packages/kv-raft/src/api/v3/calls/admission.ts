// Admission checks that run before every gRPC or JSON call (etcd 3.5, v3rpc/interceptor.go). A
// learner rejects most calls, and a member without a leader rejects calls that require one. A call
// whose auth token has not been replicated yet waits for it.
import type { RpcName } from '@corral/v3-protocol';
import type { Clock } from '@corral/kit';
import type { Backend } from '../../../member/common/backend.js';
import type { Caller, CallerAuthenticator } from './callers.js';
import type { StreamClient, StreamHandler, StreamCall, UnaryCall } from './calls.js';
import { callAfterToken, openAfterToken } from './token-wait.js';
import { LeaderMonitor, leaderlessChecksMax } from './leader-monitor.js';
import { etcdError } from './errors.js';

type AnyUnary = UnaryCall<object, object>;
type AnyStream = StreamCall<object, object>;
type AdmissionMember = {
  readonly backend: Backend;
  readonly authenticator: Pick<CallerAuthenticator, 'waitForToken'>;
};

export class Admission {
  readonly #member: AdmissionMember;
  readonly #electionMs: number;
  readonly #leaderMonitor: LeaderMonitor;

  constructor(member: AdmissionMember, clock: Clock, electionMs: number) {
    this.#member = member;
    this.#electionMs = electionMs;
    this.#leaderMonitor = new LeaderMonitor(member.backend, clock, electionMs);
  }

  /** Runs the unary call `name` if it is admitted. Otherwise throws a `GrpcError`. */
  call(
    name: RpcName,
    call: AnyUnary,
    request: object,
    bytes: Uint8Array,
    caller: Caller,
  ): ReturnType<AnyUnary> {
    const { backend, authenticator } = this.#member;
    if (backend.isLearner && !isAllowedOnLearner(name, request)) throw etcdError('notForLearners');
    if (requiresLeader(caller)) this.#requireLeader();
    const tokenArrival = authenticator.waitForToken(caller);
    if (tokenArrival === undefined) return call(request, bytes, caller);
    return callAfterToken(
      tokenArrival,
      (bytesCopy) => call(request, bytesCopy, caller),
      bytes,
      caller,
    );
  }

  /** Opens the stream `name` if it is admitted. Otherwise throws a `GrpcError`. */
  open(
    name: RpcName,
    open: AnyStream,
    client: StreamClient<object>,
    caller: Caller,
  ): StreamHandler<object> {
    const { backend, authenticator } = this.#member;
    if (backend.isLearner && name !== 'snapshot') throw etcdError('notForLearners');
    const openWithToken = (streamClient: StreamClient<object>): StreamHandler<object> => {
      const tokenArrival = authenticator.waitForToken(caller);
      if (tokenArrival === undefined) return open(streamClient, caller);
      return openAfterToken(tokenArrival, () => open(streamClient, caller), streamClient);
    };
    if (!requiresLeader(caller)) return openWithToken(client);
    this.#requireLeader();
    return backend.failover === 'quick'
      ? openWithToken(client)
      : this.#leaderMonitor.open(openWithToken, client);
  }

  close(): void {
    this.#leaderMonitor.close();
  }

  #requireLeader(): void {
    const { failover, raft } = this.#member.backend;
    const isLeaderless =
      failover === 'quick'
        ? // Wait for several election timeouts, because Go clients abandon their watches on this error and a normal election must not cause that.
          raft.leaderlessMs > leaderlessChecksMax * this.#electionMs
        : raft.leaderId === undefined;
    if (isLeaderless) throw etcdError('noLeader');
  }
}

/**
 * Returns whether a learner may serve the call. A learner may lag without knowing it, so it serves
 * only Status and serializable reads.
 */
function isAllowedOnLearner(name: RpcName, request: object): boolean {
  const isSerializable = 'serializable' in request && request.serializable === true;
  return name === 'status' || (name === 'range' && isSerializable);
}

function requiresLeader({ metadata }: Caller): boolean {
  return metadata.get('hasleader') === 'true';
}
