// What every call passes, by gRPC or as JSON, before it does anything: a learner refuses most, a member without a leader
// refuses those who want one, and a call waits for a token that is on its way. (etcd 3.5, v3rpc/interceptor.go)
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

  /** Makes the call `name`, or refuses as a call does. */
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

  /** Opens the stream `name`, or throws. */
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
        ? // Clients of Go give their watches up for this answer, so an election alone is no reason for it.
          raft.leaderlessMs > leaderlessMax * this.#electionMs
        : raft.leaderId === undefined;
    if (isWithout) throw refusal('noLeader');
  }
}

/**
 * Answered with what this member has, without asking others. A learner may lag, and does not know whether it does: it
 * leaves all else to members that vote.
 */
function isLocal(name: RpcName, request: object): boolean {
  const isPlainRead = 'serializable' in request && request.serializable === true;
  return name === 'status' || (name === 'range' && isPlainRead);
}

function wantsLeader({ metadata }: Caller): boolean {
  return metadata.get('hasleader') === 'true';
}
