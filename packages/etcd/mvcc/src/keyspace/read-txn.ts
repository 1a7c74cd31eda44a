// Runs a read-only transaction incrementally at one revision, while writes continue.
import type { Keyspace } from './keyspace.js';
import type { StepBudget, Incremental } from './incremental.js';
import { rangeInParts } from './range.js';
import { errorResult } from '../requests/errors.js';
import type { Result } from '../requests/errors.js';
import { planInParts, validatePlan } from './transaction.js';
import type { TxnPlan } from './transaction.js';
import type { ResponseOp, TxnRequest, TxnResponse } from '../requests/requests.js';

export function* readTxnInParts(
  keyspace: Keyspace,
  request: TxnRequest,
  budget: StepBudget,
): Incremental<Result<TxnResponse>> {
  const { revision, compactRevision } = keyspace;
  const plan = yield* planInParts(keyspace, request, revision, budget);
  const error = validatePlan(keyspace, plan, { revision, compactRevision });
  if (error !== undefined) return errorResult(error);
  return { ok: true, response: yield* readPlanInParts(keyspace, plan, revision, budget) };
}

function* readPlanInParts(
  keyspace: Keyspace,
  plan: TxnPlan,
  currentRevision: number,
  budget: StepBudget,
): Incremental<TxnResponse> {
  const responses: ResponseOp[] = [];
  for (const { operation, nested } of plan.steps) {
    const { requestRange } = operation;
    if (requestRange !== undefined) {
      const responseRange = yield* rangeInParts(keyspace, requestRange, currentRevision, budget);
      responses.push({ responseRange });
    } else if (nested !== undefined) {
      const response = yield* readPlanInParts(keyspace, nested, currentRevision, budget);
      responses.push({ responseTxn: { ...response, header: { revision: 0 } } });
    } else responses.push({});
    if (budget.step()) yield;
  }
  return { header: { revision: currentRevision }, succeeded: plan.succeeded, responses };
}
