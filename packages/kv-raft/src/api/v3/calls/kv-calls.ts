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
import { refuse } from './refusals.js';
import { bytesOfPut, bytesOfTxn, demandSoundData, demandSpace } from './space.js';
import type { Answer, V3Member } from './v3-member.js';

export function kvCalls(member: V3Member) {
  const { access, store, scheduler } = member.machine;
  const { callers, times } = member;
  return {
    range(request, _bytes, caller): Answer<RangeResponse> {
      const requestedAt = times.now();
      refuse(checkRange(request));
      const authorize = () => {
        refuse(access.refusalOfRange(callers.askerOf(caller), request));
        member.counts.ranges += 1;
      };
      const read = () => {
        const startedAt = request.serializable ? requestedAt : times.now();
        if (request.rangeEnd !== '') {
          const steps = withAuthorization(authorize, store.rangeInParts(request));
          return whenDone(scheduler.run(steps, caller), (result) => {
            times.ranged(result.ok, requestedAt, startedAt);
            return member.answer(result);
          });
        }
        authorize();
        const result = store.range(request);
        times.ranged(result.ok, requestedAt, startedAt);
        return member.answer(result);
      };
      if (request.serializable) return read();
      const barrier = member.catchUp();
      // Reading a single key is cheaper than tracking whether its client cancels.
      return request.rangeEnd === ''
        ? barrier.then(read)
        : scheduler.runBehind(barrier, read, caller);
    },
    put(request, bytes, caller) {
      refuse(checkPut(request));
      demandSpace(member, bytesOfPut(request));
      return member.write<PutResponse>(commandType.put, bytes, caller);
    },
    deleteRange(request, bytes, caller) {
      refuse(checkDeleteRange(request));
      demandSoundData(member);
      return member.write<DeleteRangeResponse>(commandType.deleteRange, bytes, caller);
    },
    txn(request, bytes, caller): Answer<TxnResponse> {
      refuse(checkTxn(request, member.limits.txnOperations));
      if (!isReadOnly(request)) {
        demandSpace(member, bytesOfTxn(request));
        return member.write<TxnResponse>(commandType.txn, bytes, caller);
      }
      const authorize = () => refuse(access.refusalOfTxn(callers.askerOf(caller), request));
      const read = () => {
        const startedAt = times.now();
        const steps = withAuthorization(authorize, store.readTxnInParts(request));
        return whenDone(scheduler.run(steps, caller), (result) => {
          times.transacted(startedAt);
          if (result.ok) member.counts.transacted(result.response);
          return member.answer(result);
        });
      };
      return isSerializable(request) ? read() : scheduler.runBehind(member.catchUp(), read, caller);
    },
    async compact({ physical }, bytes, caller) {
      demandSoundData(member);
      const { compact } = commandType;
      const { header } = await member.manage<HeaderResponse>(compact, bytes, caller);
      if (physical) await member.machine.freed();
      return { header: member.header(header.revision) };
    },
  } satisfies UnaryCalls;
}

/**
 * Checks permissions when the read actually starts, which may be after a wait, because it returns
 * the data as of that moment.
 */
function* withAuthorization<Value>(authorize: () => void, steps: Generator<undefined, Value>) {
  authorize();
  return yield* steps;
}
