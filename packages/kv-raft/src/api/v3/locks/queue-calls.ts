// The Lock and Election services. The first client in a queue holds the lock or is the leader.
import { rpcs } from '@corral/v3-protocol';
import type { LeaderKey } from '@corral/v3-protocol';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { Caller } from '../calls/callers.js';
import type { UnaryCall, UnaryCalls } from '../calls/calls.js';
import { compareCreateRevision, oldestKeyRequest, WaitingClient } from './queue.js';
import type { LockQueue, LockQueueDependencies } from './queue.js';

export function lockCalls({ member, kv }: LockQueueDependencies, queue: LockQueue) {
  return withUnknownCodes({
    async lock({ name, lease }, _bytes, caller) {
      const client = new WaitingClient(caller);
      const { entry, isHeld } = await queue.enqueue(name, lease, '', caller);
      if (!isHeld && !(await queue.wait(name, entry, client))) {
        throw new GrpcError(grpcStatus.unknown, 'mutex: session is expired');
      }
      return { header: member.header(member.machine.store.revision), key: entry.key };
    },
    async unlock({ key }, _bytes, caller) {
      const request = { key, rangeEnd: '', prevKv: false };
      const bytes = rpcs.deleteRange.request.encode(request);
      const { header } = await kv.deleteRange(request, bytes, caller);
      return { header };
    },
  } satisfies UnaryCalls);
}

export function electionCalls({ kv }: LockQueueDependencies, queue: LockQueue) {
  /**
   * Updates a candidate's value. Fails if the candidate's key no longer exists, because the
   * candidate has then left the election.
   */
  const proclaim = async ({ key, rev, lease }: LeaderKey, value: string, caller: Caller) => {
    const requestPut = { key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
    const request = {
      compare: [compareCreateRevision(key, rev)],
      success: [{ requestPut }],
      failure: [],
    };
    const { succeeded, header } = await queue.txn(request, caller);
    if (!succeeded) throw unknownError('election: not leader');
    return { header };
  };
  return withUnknownCodes({
    async campaign({ name, lease, value }, _bytes, caller) {
      const client = new WaitingClient(caller);
      const { entry, existing, isHeld, header } = await queue.enqueue(name, lease, value, caller);
      const leader = { name, ...entry };
      if (existing !== undefined && existing.value !== value) await proclaim(leader, value, caller);
      if (!isHeld && !(await queue.wait(name, entry, client))) {
        throw unknownError('election: not leader');
      }
      return { header, leader };
    },
    async proclaim({ leader, value }, _bytes, caller) {
      if (leader === undefined) throw unknownError(missingLeaderMessage);
      return proclaim(leader, value, caller);
    },
    async leader({ name }, _bytes, caller) {
      const { header, kvs } = await kv.range(oldestKeyRequest(name), new Uint8Array(0), caller);
      if (kvs[0] === undefined) throw unknownError('election: no leader');
      return { header, kv: kvs[0] };
    },
    async resign({ leader }, _bytes, caller) {
      if (leader === undefined) throw unknownError(missingLeaderMessage);
      const { header } = await queue.dequeue(leader, caller);
      return { header };
    },
  } satisfies UnaryCalls);
}

const preservedCodes: ReadonlySet<number> = new Set([grpcStatus.cancelled, grpcStatus.unavailable]);

/**
 * Wraps the calls so that their errors get the gRPC code Unknown. This imitates etcd, which
 * implements these calls with its client library and loses the original codes. Two codes are kept:
 * Canceled, and Unavailable, which tells a client to retry.
 */
function withUnknownCodes<Wrapped extends UnaryCalls>(calls: Wrapped): Wrapped {
  const wrapped = Object.entries(calls).map(([name, call]) => {
    const original = call as unknown as UnaryCall<object, object>;
    const wrappedCall: UnaryCall<object, object> = async (...args) => {
      try {
        return await original(...args);
      } catch (error) {
        const losesCode = error instanceof GrpcError && !preservedCodes.has(error.code);
        throw losesCode ? unknownError(error.message) : error;
      }
    };
    return [name, wrappedCall];
  });
  return Object.fromEntries(wrapped) as Wrapped;
}

const missingLeaderMessage = '"leader" field must be provided';

/** etcd returns these errors with the code Unknown. */
function unknownError(message: string): GrpcError {
  return new GrpcError(grpcStatus.unknown, message);
}
