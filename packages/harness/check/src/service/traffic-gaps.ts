// Finds what the clients' requests were too few, or too unsuccessful, to test.
import type { Operation } from '@corral/history-checker';
import { pluralize } from '@corral/kit';
import type { Round } from '../engine/schedule.js';
import type { Gap } from '../report/facts.js';
import { isProgress, nameRequests } from '../workload/traffic.js';
import type { Clients } from '../workload/traffic.js';

/** A kind of request is reported only after this many failures, because a few requests may all have gone to replicas. */
const failedRequestsMin = 10;
/** A run needs this many acknowledged writes for each round. The total limit lets a longer run make up for a slow client. */
const requiredWrites = { perRound: 20, max: 100 };
const requestNames = { get: 'reads', set: 'plain writes', compareAndSwap: 'compare-and-swaps' };

export function listTrafficGaps(clients: Clients, injected: readonly Round[]): readonly Gap[] {
  const operations = clients.flatMap(({ history }) => history.operations);
  return [
    ...findFailedRequests(operations),
    ...findFewWrites(operations, injected, nameRequests(clients)),
  ];
}

function findFailedRequests(operations: readonly Operation[]): readonly Gap[] {
  return Object.entries(requestNames).flatMap(([kind, subject]) => {
    const requests = operations.filter(({ action }) => action.kind === kind);
    if (requests.length < failedRequestsMin || requests.some(hasSucceeded)) return [];
    return {
      kind: 'unproven',
      subject,
      reason: `none of ${requests.length} ${subject} succeeded`,
      remedy: "see client.log for the client's errors",
    };
  });
}

/** A read of a missing key is a success, but a compare-and-swap that does not swap is not. */
function hasSucceeded({ action, outcome }: Operation): boolean {
  return outcome.kind === 'ok' || (outcome.kind === 'refused' && action.kind === 'get');
}

function findFewWrites(
  operations: readonly Operation[],
  injected: readonly Round[],
  noun: string,
): readonly Gap[] {
  const rounds = injected.filter(({ faults }) => faults.length > 0).length;
  const required = Math.min(requiredWrites.max, rounds * requiredWrites.perRound);
  const writes = operations.filter(isProgress).length;
  if (writes >= required) return [];
  const reason =
    `too little traffic: ${pluralize(writes, `${noun} was`, `${noun}s were`)} acknowledged across ` +
    `${pluralize(rounds, 'round')} of faults, but at least ${required} are needed`;
  return [
    {
      kind: 'unproven',
      subject: 'faults under load',
      reason,
      remedy: 'increase --rate or --clients',
    },
  ];
}
