// Formats the few requests that prove a violation, for a terminal or the message of a failed test.
import { describeAction, describeOutcome } from '@corral/history-checker';
import type { History, Operation, Violation } from '@corral/history-checker';
import type { CheckResult } from '../report/report.js';

const requestsMax = 8;

/**
 * Returns one line for each request that proves a violation. If there are no such requests, it lists the last
 * requests of the history. Each fault or election during the listed requests also gets a line.
 */
export function listEvidence(
  history: History,
  { linearizable, lost }: CheckResult,
): readonly string[] {
  const proof = linearizable.kind === 'violation' ? listProof(linearizable) : lost;
  const requests = (proof.length > 0 ? proof : history.operations)
    .toSorted((a, b) => a.invokedAt - b.invokedAt)
    .slice(-requestsMax);
  const from = requests[0]?.invokedAt ?? Infinity;
  const to = Math.max(...requests.map(({ invokedAt, returnedAt = invokedAt }) => returnedAt));
  const events = history.marks
    .filter(({ at, until = at }) => until >= from && at <= to)
    .slice(-requestsMax);
  return [
    ...requests.map((request) => ({ at: request.invokedAt, text: describeRequest(request) })),
    ...events.map(({ at, kind, text }) => ({ at, text: `[${kind}] ${text}` })),
  ]
    .sort((a, b) => a.at - b.at)
    .map(({ at, text }) => `${(at / 1_000).toFixed(3).padStart(7)} s  ${text}`);
}

/** Returns the contradicting requests of a violation, plus the last write that they should have seen. */
function listProof({ operations, order }: Violation): readonly Operation[] {
  const lastWrite = order.findLast(
    ({ action, outcome }) => action.kind !== 'get' && outcome.kind !== 'refused',
  );
  return [...new Set([...(lastWrite === undefined ? [] : [lastWrite]), ...operations])];
}

function describeRequest(operation: Operation): string {
  const { node, key, invokedAt, returnedAt } = operation;
  const route = node === undefined ? '' : `via ${node}, `;
  const duration =
    returnedAt === undefined ? '' : ` after ${Math.round(returnedAt - invokedAt)} ms`;
  const name = key.slice(key.lastIndexOf('/') + 1);
  return `${route}key ${name}: ${describeAction(operation)} and ${describeOutcome(operation)}${duration}`;
}
