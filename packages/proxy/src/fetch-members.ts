// Fetches the member list from the first peer that has a usable one. Peers are queried in order, but
// a slow peer only has a head start, so a frozen one does not delay the result by its whole timeout.
// An address gets one request at a time, so a peer that is only slow is not also tried with TLS.
import { fetchCluster } from '@corral/etcd-client';
import type { RemoteCluster } from '@corral/etcd-client';
import type { Clock, DialOptions, Timer } from '@corral/kit';

export const fetchTimeoutMs = 10_000;
const headStartMs = 1_000;

type FetchMembersOptions = {
  readonly clock: Clock;
  readonly dialling: DialOptions;
  readonly signal: AbortSignal;
  readonly accept: (cluster: RemoteCluster, peerUrl: string) => boolean;
};

/** Resolves to undefined if no peer sends an acceptable list, or if `signal` aborts. Never rejects. */
export function fetchMembers(
  peerUrls: readonly string[],
  { clock, dialling: dialOptions, signal, accept }: FetchMembersOptions,
): Promise<RemoteCluster | undefined> {
  const queue = new Set(peerUrls);
  const finished = new AbortController();
  const fetchOptions = { timeoutMs: fetchTimeoutMs, ...dialOptions, signal: finished.signal };
  const pendingAddresses = new Set<string>();
  let headStart: Timer | undefined;
  return new Promise((resolve) => {
    const finish = (cluster?: RemoteCluster): void => {
      signal.removeEventListener('abort', onAbort);
      headStart?.cancel();
      finished.abort();
      resolve(cluster);
    };
    const onAbort = (): void => finish();
    const queryNextPeer = (): void => {
      headStart?.cancel();
      const url = [...queue].find((candidate) => !pendingAddresses.has(withoutScheme(candidate)));
      if (url === undefined) {
        if (pendingAddresses.size === 0) finish();
        return;
      }
      queue.delete(url);
      pendingAddresses.add(withoutScheme(url));
      if (queue.size > 0) headStart = clock.setTimer(headStartMs, queryNextPeer);
      void fetchCluster([url], fetchOptions).then((cluster) => {
        pendingAddresses.delete(withoutScheme(url));
        if (finished.signal.aborted) return;
        if (cluster !== undefined && accept(cluster, url)) finish(cluster);
        else queryNextPeer();
      });
    };
    signal.addEventListener('abort', onAbort);
    if (signal.aborted) finish();
    else queryNextPeer();
  });
}

function withoutScheme(url: string): string {
  return url.replace(/^https?:/, '');
}
