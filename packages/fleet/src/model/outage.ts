// Detects a store outage. Without a quorum, no engine can move units off their machines, so the
// units may keep running. Afterward, engines give all machines a new TTL to reconnect.

/** The result of probing a member directly. A silent member may still be serving other machines. */
export type ProbeResult = 'has a leader' | 'has no leader' | 'refused' | 'silent';

/** The times of the first and the latest of the consecutive probes that prove an outage. */
export type Outage = { readonly sinceMs: number; readonly lastSeenMs: number };

/** Takes one probe result per store member. Returns undefined if they do not prove an outage. */
export function updateOutage(
  previous: Outage | undefined,
  results: readonly ProbeResult[],
  nowMs: number,
): Outage | undefined {
  const possiblyServing = results.filter(
    (result) => result === 'has a leader' || result === 'silent',
  );
  const provesOutage = results.length > 0 && possiblyServing.length * 2 <= results.length;
  return provesOutage ? { sinceMs: previous?.sinceMs ?? nowMs, lastSeenMs: nowMs } : undefined;
}

/** Whether the outage may have expired the keys of live machines, in which case engines wait for them. */
export function isLongOutage(outageMs: number, agentTtlMs: number): boolean {
  return outageMs >= agentTtlMs / 2;
}
