// Detects that the store has lost its quorum. During such an outage no engine can reschedule units,
// so they can safely keep running. Afterward, engines give all machines a full TTL to reconnect.

/**
 * The result of probing one store member. `refused` means that the connection was refused. `silent`
 * means that there was no usable response, so the member may still be serving other machines.
 */
export type ProbeResult = 'has a leader' | 'has no leader' | 'refused' | 'silent';

/** A confirmed outage, from the first probe that showed it (`sinceMs`) to the most recent one (`lastSeenMs`). */
export type Outage = { readonly sinceMs: number; readonly lastSeenMs: number };

/**
 * Starts or extends an outage, given one probe result per store member. Returns undefined if a
 * majority of the members might still be serving.
 */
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

/**
 * Whether an outage was long enough for the keys of live machines to expire. Engines then wait for
 * those machines to reconnect.
 */
export function isLongOutage(outageMs: number, agentTtlMs: number): boolean {
  return outageMs >= agentTtlMs / 2;
}
