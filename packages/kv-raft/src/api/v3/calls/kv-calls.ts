// The KV service. Requests are validated before anything is proposed.
import {
  checkDeleteRange,
  checkPut,
  checkRange,
  checkTxn,
  isReadOnly,
  isSerializable,
} from '@corral/mvcc';
import type {
  DeleteRangeResponse,
  HeaderResponse,
  PutResponse,
  RangeResponse,
  TxnResponse,
} from '@corral/mvcc';
import type { UnaryCalls } from './calls.js';
import { commandType } from '../machine/commands.js';
import { whenDone } from '../machine/scheduler.js';
import { throwIfRejected } from './errors.js';
import { estimatePutBytes, estimateTxnBytes, requireNoCorruption, requireSpace } from './quota.js';
import type { CallResult, V3Member } from './v3-member.js';

export function kvCalls(member: V3Member) {
  const { access, store, scheduler } = member.machine;
  const { authenticator, durations } = member;
  return {
    range(request, _bytes, caller): CallResult<RangeResponse> {
      const requestedAt = durations.now();
      throwIfRejected(checkRange(request));
      const authorize = () => {
        throwIfRejected(access.refusalOfRange(authenticator.authenticate(caller), request));
        member.counters.ranges += 1;
      };
      const read = () => {
        const startedAt = request.serializable ? requestedAt : durations.now();
        if (request.rangeEnd !== '') {
          const steps = withAuthorization(authorize, store.rangeInParts(request));
          return whenDone(scheduler.run(steps, caller), (result) => {
            durations.recordRange(result.ok, requestedAt, startedAt);
            return member.toResponse(result);
          });
        }
        authorize();
        const result = store.range(request);
        durations.recordRange(result.ok, requestedAt, startedAt);
        return member.toResponse(result);
      };
      if (request.serializable) return read();
      const barrier = member.readBarrier();
      // Cancellation is tracked only for a read of several keys. For a single key, tracking it
      // would cost more than the read itself.
      return request.rangeEnd === ''
        ? barrier.then(read)
        : scheduler.runBehind(barrier, read, caller);
    },
    put(request, bytes, caller) {
      throwIfRejected(checkPut(request));
      requireSpace(member, estimatePutBytes(request));
      return member.write<PutResponse>(commandType.put, bytes, caller);
    },
    deleteRange(request, bytes, caller) {
      throwIfRejected(checkDeleteRange(request));
      requireNoCorruption(member);
      return member.write<DeleteRangeResponse>(commandType.deleteRange, bytes, caller);
    },
    txn(request, bytes, caller): CallResult<TxnResponse> {
      throwIfRejected(checkTxn(request, member.limits.txnOperations));
      if (!isReadOnly(request)) {
        requireSpace(member, estimateTxnBytes(request));
        return member.write<TxnResponse>(commandType.txn, bytes, caller);
      }
      const authorize = () =>
        throwIfRejected(access.refusalOfTxn(authenticator.authenticate(caller), request));
      const read = () => {
        const startedAt = durations.now();
        const steps = withAuthorization(authorize, store.readTxnInParts(request));
        return whenDone(scheduler.run(steps, caller), (result) => {
          durations.recordReadOnlyTxn(startedAt);
          if (result.ok) member.counters.recordTxn(result.response);
          return member.toResponse(result);
        });
      };
      return isSerializable(request)
        ? read()
        : scheduler.runBehind(member.readBarrier(), read, caller);
    },
    async compact({ physical }, bytes, caller) {
      requireNoCorruption(member);
      const { compact } = commandType;
      const { header } = await member.proposeAsRoot<HeaderResponse>(compact, bytes, caller);
      if (physical) await member.machine.freed();
      return { header: member.header(header.revision) };
    },
  } satisfies UnaryCalls;
}

/**
 * Delays `authorize` until the first step of a read runs. The read may wait in a queue first, and
 * must be checked against the permissions that apply when it actually reads the data.
 */
function* withAuthorization<Value>(authorize: () => void, steps: Generator<undefined, Value>) {
  authorize();
  return yield* steps;
}
