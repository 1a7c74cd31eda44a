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
      const askedAt = times.now();
      refuse(checkRange(request));
      const judge = () => {
        refuse(access.refusalOfRange(callers.askerOf(caller), request));
        member.counts.ranges += 1;
      };
      const read = () => {
        const beganAt = request.serializable ? askedAt : times.now();
        if (request.rangeEnd !== '') {
          const parts = judged(judge, store.rangeInParts(request));
          return whenDone(scheduler.run(parts, caller), (found) => {
            times.ranged(found.ok, askedAt, beganAt);
            return member.answer(found);
          });
        }
        judge();
        const found = store.range(request);
        times.ranged(found.ok, askedAt, beganAt);
        return member.answer(found);
      };
      if (request.serializable) return read();
      const wait = member.catchUp();
      // Reading a single key is cheaper than tracking whether its client cancels.
      return request.rangeEnd === '' ? wait.then(read) : scheduler.runBehind(wait, read, caller);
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
      const judge = () => refuse(access.refusalOfTxn(callers.askerOf(caller), request));
      const read = () => {
        const beganAt = times.now();
        const parts = judged(judge, store.readTxnInParts(request));
        return whenDone(scheduler.run(parts, caller), (result) => {
          times.transacted(beganAt);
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
function* judged<Value>(judge: () => void, parts: Generator<undefined, Value>) {
  judge();
  return yield* parts;
}
