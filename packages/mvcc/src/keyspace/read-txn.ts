// Runs a read-only transaction incrementally at one revision, while writes continue.
import type { Keyspace } from './keyspace.js';
import type { Pace, Parts } from './pace.js';
import { rangeInParts } from './range.js';
import { refused } from '../requests/errors.js';
import type { Result } from '../requests/errors.js';
import { planInParts, refusalOfPlan } from './transaction.js';
import type { Plan } from './transaction.js';
import type { ResponseOp, TxnRequest, TxnResponse } from '../requests/requests.js';

export function* readTxnInParts(
  keyspace: Keyspace,
  request: TxnRequest,
  pace: Pace,
): Parts<Result<TxnResponse>> {
  const { revision, compactRevision } = keyspace;
  const plan = yield* planInParts(keyspace, request, revision, pace);
  const error = refusalOfPlan(keyspace, plan, { revision, compactRevision });
  if (error !== undefined) return refused(error);
  return { ok: true, response: yield* readPlanInParts(keyspace, plan, revision, pace) };
}

function* readPlanInParts(
  keyspace: Keyspace,
  plan: Plan,
  newest: number,
  pace: Pace,
): Parts<TxnResponse> {
  const responses: ResponseOp[] = [];
  for (const { operation, nested } of plan.steps) {
    const { requestRange } = operation;
    if (requestRange !== undefined) {
      const responseRange = yield* rangeInParts(keyspace, requestRange, newest, pace);
      responses.push({ responseRange });
    } else if (nested !== undefined) {
      const response = yield* readPlanInParts(keyspace, nested, newest, pace);
      responses.push({ responseTxn: { ...response, header: { revision: 0 } } });
    } else responses.push({});
    if (pace.step()) yield;
  }
  return { header: { revision: newest }, succeeded: plan.succeeded, responses };
}
