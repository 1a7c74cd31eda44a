// Says which requests show that a target works: the writes of a client, or probes.
import type { History, Operation } from '@corral/history-checker';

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
export function nameRequests(clients: readonly { readonly history: History }[]): 'write' | 'probe' {
  const isProbed = clients.some(({ history }) => history.operations[0]?.action === probeAction);
  return isProbed ? 'probe' : 'write';
}
