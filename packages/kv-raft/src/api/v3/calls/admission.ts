// Admission checks that run before every gRPC or JSON call (etcd 3.5, v3rpc/interceptor.go). A
// learner rejects most calls, and a member without a leader rejects calls that require one. A call
// whose auth token has not been replicated yet waits for it.
import type { RpcName } from '@corral/etcd3';
import type { Clock } from '@corral/kit';
import type { Backend } from '../../../member/backend.js';
import type { Caller, Callers } from './callers.js';
import type { Client, OpenStream, StreamCall, UnaryCall } from './calls.js';
import { callLater, openLater } from './late-tokens.js';
import { LeaderDemand, leaderlessMax } from './leader-demand.js';
import { refusal } from './refusals.js';

type AnyUnary = UnaryCall<object, object>;
type AnyStream = StreamCall<object, object>;
type Member = { readonly backend: Backend; readonly callers: Pick<Callers, 'tokenOnItsWay'> };

export class Admission {
  readonly #member: Member;
  readonly #electionMs: number;
  readonly #demand: LeaderDemand;

  constructor(member: Member, clock: Clock, electionMs: number) {
    this.#member = member;
    this.#electionMs = electionMs;
    this.#demand = new LeaderDemand(member.backend, clock, electionMs);
  }

  /** Runs the unary call `name` if it is admitted. Otherwise throws a `GrpcError`. */
  call(
    name: RpcName,
    call: AnyUnary,
    request: object,
    bytes: Uint8Array,
    caller: Caller,
  ): ReturnType<AnyUnary> {
    const { backend, callers } = this.#member;
    if (backend.isLearner && !isLocal(name, request)) throw refusal('notForLearners');
    if (wantsLeader(caller)) this.#demandLeader();
    const arrival = callers.tokenOnItsWay(caller);
    if (arrival === undefined) return call(request, bytes, caller);
    return callLater(arrival, (kept) => call(request, kept, caller), bytes, caller);
  }

  /** Opens the stream `name` if it is admitted. Otherwise throws a `GrpcError`. */
  open(name: RpcName, open: AnyStream, client: Client<object>, caller: Caller): OpenStream<object> {
    const { backend, callers } = this.#member;
    if (backend.isLearner && name !== 'snapshot') throw refusal('notForLearners');
    const openFor = (one: Client<object>): OpenStream<object> => {
      const arrival = callers.tokenOnItsWay(caller);
      if (arrival === undefined) return open(one, caller);
      return openLater(arrival, () => open(one, caller), one);
    };
    if (!wantsLeader(caller)) return openFor(client);
    this.#demandLeader();
    return backend.failover === 'quick' ? openFor(client) : this.#demand.open(openFor, client);
  }

  close(): void {
    this.#demand.close();
  }

  #demandLeader(): void {
    const { failover, raft } = this.#member.backend;
    const isWithout =
      failover === 'quick'
        ? // Go clients abandon their watches on this error, so a mere election must not trigger it.
          raft.leaderlessMs > leaderlessMax * this.#electionMs
        : raft.leaderId === undefined;
    if (isWithout) throw refusal('noLeader');
  }
}

/**
 * A learner serves only calls that use local state alone. It may lag without knowing it, so it
 * leaves all other calls to the voters.
 */
function isLocal(name: RpcName, request: object): boolean {
  const isPlainRead = 'serializable' in request && request.serializable === true;
  return name === 'status' || (name === 'range' && isPlainRead);
}

function wantsLeader({ metadata }: Caller): boolean {
  return metadata.get('hasleader') === 'true';
}
