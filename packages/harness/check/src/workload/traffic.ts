// Reads what the running clients have seen lately, and says which requests show that a target works. It looks only
// at the ends of their histories, so its cost does not grow with the length of the run.
import type { History, Operation } from '@corral/history-checker';

export type Clients = readonly { readonly history: History }[];

/** The action of every probe. Its identity tells a probe from a client's read. */
export const probeAction = { kind: 'get', quorum: false } as const;

/** Whether the request shows that the target works: it is an acknowledged write, or a successful probe. */
export function isProgress(request: Operation): boolean {
  return isWork(request) && request.outcome.kind === 'ok';
}

/** Whether the request is a write or a probe. A replica that cannot do either may still serve a client's read. */
export function isWork({ action }: Operation): boolean {
  return action.kind !== 'get' || action === probeAction;
}

/** Returns what messages call the requests that count as progress. */
export function nameRequests(clients: Clients): 'write' | 'probe' {
  const isProbed = clients.some(({ history }) => history.operations[0]?.action === probeAction);
  return isProbed ? 'probe' : 'write';
}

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
export function hasSucceeded({ outcome }: Pick<Operation, 'outcome'>): boolean {
  return outcome.kind === 'ok' || outcome.kind === 'refused';
}

/** Returns the nodes that have made progress with a request that was sent at `time` or later. */
export function listWriters(clients: Clients, time: number): readonly string[] {
  const writes = listSentSince(clients, time).filter(isProgress);
  return [...new Set(writes.flatMap(({ node }) => node ?? []))].sort();
}
