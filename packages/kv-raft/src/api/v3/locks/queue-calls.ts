// The Lock and Election services. The first client in a queue holds the lock or is the leader.
import { rpcs } from '@corral/etcd3';
import type { LeaderKey } from '@corral/etcd3';
import { GrpcError, grpcStatus } from '@corral/grpc';
import type { Caller } from '../calls/callers.js';
import type { UnaryCall, UnaryCalls } from '../calls/calls.js';
import { isStill, oldest, WaitingClient } from './queue.js';
import type { Queue, QueueParts } from './queue.js';

export function lockCalls({ member, kv }: QueueParts, queue: Queue) {
  return withoutCodes({
    async lock({ name, lease }, _bytes, caller) {
      const client = new WaitingClient(caller);
      const { place, isHeld } = await queue.enter(name, lease, '', caller);
      if (!isHeld && !(await queue.wait(name, place, client))) {
        throw new GrpcError(grpcStatus.unknown, 'mutex: session is expired');
      }
      return { header: member.header(member.machine.store.revision), key: place.key };
    },
    async unlock({ key }, _bytes, caller) {
      const request = { key, rangeEnd: '', prevKv: false };
      const bytes = rpcs.deleteRange.request.encode(request);
      const { header } = await kv.deleteRange(request, bytes, caller);
      return { header };
    },
  } satisfies UnaryCalls);
}

export function electionCalls({ kv }: QueueParts, queue: Queue) {
  /** Sets the value only if the candidate's key still exists, whether it leads or is waiting. */
  const proclaim = async ({ key, rev, lease }: LeaderKey, value: string, caller: Caller) => {
    const requestPut = { key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
    const request = { compare: [isStill(key, rev)], success: [{ requestPut }], failure: [] };
    const { succeeded, header } = await queue.txn(request, caller);
    if (!succeeded) throw failure('election: not leader');
    return { header };
  };
  return withoutCodes({
    async campaign({ name, lease, value }, _bytes, caller) {
      const client = new WaitingClient(caller);
      const { place, before, isHeld, header } = await queue.enter(name, lease, value, caller);
      const leader = { name, ...place };
      if (before !== undefined && before.value !== value) await proclaim(leader, value, caller);
      if (!isHeld && !(await queue.wait(name, place, client))) {
        throw failure('election: not leader');
      }
      return { header, leader };
    },
    async proclaim({ leader, value }, _bytes, caller) {
      if (leader === undefined) throw failure(noLeaderKey);
      return proclaim(leader, value, caller);
    },
    async leader({ name }, _bytes, caller) {
      const { header, kvs } = await kv.range(oldest(name), new Uint8Array(0), caller);
      if (kvs[0] === undefined) throw failure('election: no leader');
      return { header, kv: kvs[0] };
    },
    async resign({ leader }, _bytes, caller) {
      if (leader === undefined) throw failure(noLeaderKey);
      const { header } = await queue.leave(leader, caller);
      return { header };
    },
  } satisfies UnaryCalls);
}

const keptCodes: ReadonlySet<number> = new Set([grpcStatus.cancelled, grpcStatus.unavailable]);

/**
 * Replaces error codes with Unknown, because etcd implements these calls with its client library,
 * whose errors lose their codes. Canceled and Unavailable, which tells a client to retry, are
 * preserved.
 */
function withoutCodes<Wrapped extends UnaryCalls>(calls: Wrapped): Wrapped {
  const wrapped = Object.entries(calls).map(([name, call]) => {
    const ask = call as unknown as UnaryCall<object, object>;
    const asked: UnaryCall<object, object> = async (...words) => {
      try {
        return await ask(...words);
      } catch (error) {
        const hasCode = error instanceof GrpcError && !keptCodes.has(error.code);
        throw hasCode ? failure(error.message) : error;
      }
    };
    return [name, asked];
  });
  return Object.fromEntries(wrapped) as Wrapped;
}

const noLeaderKey = '"leader" field must be provided';

/** etcd returns these errors with the code Unknown. */
function failure(message: string): GrpcError {
  return new GrpcError(grpcStatus.unknown, message);
}
