// Reads what the running clients have seen lately. It looks only at the ends of their histories, so its cost
// does not grow with the length of the run.
import type { History, Operation } from '@corral/history-checker';
import { isProgress } from '../workload/progress.js';

export { isProgress, isWork, nameRequests, probeAction } from '../workload/progress.js';

export type Clients = readonly { readonly history: History }[];

/** Returns the requests that got a response or an error at `time` or later. */
export function listEndedSince(clients: Clients, time: number): readonly Operation[] {
  return clients.flatMap(({ history: { operations } }) =>
    operations.slice(
      operations.findLastIndex(({ returnedAt = Infinity }) => returnedAt < time) + 1,
    ),
  );
}

/** Returns the finished requests that were sent at `time` or later. */
export function listSentSince(clients: Clients, time: number): readonly Operation[] {
  return listEndedSince(clients, time).filter(({ invokedAt }) => invokedAt >= time);
}

export function isAcknowledgedWrite({ action, outcome }: Operation): boolean {
  return action.kind !== 'get' && outcome.kind === 'ok';
}

/** Whether the service has evaluated the request. A failed compare counts, as does the read of an absent key. */
export function hasSucceeded({ outcome }: Operation): boolean {
  return outcome.kind === 'ok' || outcome.kind === 'refused';
}

/** Returns the nodes that have made progress with a request that was sent at `time` or later. */
export function listWriters(clients: Clients, time: number): readonly string[] {
  const writes = listSentSince(clients, time).filter(isProgress);
  return [...new Set(writes.flatMap(({ node }) => node ?? []))].sort();
}
