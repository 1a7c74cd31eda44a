// Looks for lost, duplicated and rejected IDs in a set to which clients are still adding, and tells a late write
// from a lost one.
import type { Operation } from '@corral/history-checker';
import { backoff, systemClock } from '@corral/kit';

/** How long an ID must stay wrong. A service that has just recovered may still be applying its log. */
export const confirmationMs = 5_000;
const rereadBackoff = { firstMs: 250, maxMs: 1_000 };
/** Fewer arrivals may be a batch or a redelivery, which says nothing about the service's throughput. */
const measurementMin = { reads: 3, ids: 20 };

export type SetSource = {
  /** Returns the adds that have ended so far. */
  readonly listAdds: () => readonly Operation[];
  readonly read: () => Promise<readonly string[]>;
  /** Stops the writers, and resolves when their last adds have ended. Absent if they must continue. */
  readonly pause?: (() => Promise<void>) | undefined;
  /** How long a missing ID may take to arrive, if that is longer than in a service without a queue. */
  readonly lateWriteMs?: number | undefined;
  /** Called before each further read, with the number of acknowledged IDs that are missing. */
  readonly onMissing?: ((count: number) => void) | undefined;
};

type SetFinding = {
  readonly hasAnomaly: boolean;
  /** How many missing IDs arrived per second, if enough of them did. */
  readonly arrivalRate: number | undefined;
};

/** The missing IDs that one read has returned, and the time since the read that had the previous ones. */
type Arrival = { readonly count: number; readonly ms: number };

/** Finds an anomaly if every read is wrong about the same add, until no missing ID has arrived for the whole wait. */
export async function confirmSetAnomaly(
  { listAdds, read, pause, lateWriteMs, onMissing }: SetSource,
  signal: AbortSignal,
): Promise<SetFinding> {
  let adds = [...listAdds()];
  let suspects = listContradicted(adds, await read());
  let changedAt = systemClock.now();
  let isPaused = false;
  const arrivals: Arrival[] = [];
  const delays = backoff(rereadBackoff);
  while (suspects.length > 0) {
    if (!isPaused && pause !== undefined && (lateWriteMs !== undefined || arrivals.length > 0)) {
      isPaused = true;
      await pause();
      // The final read must not find a backlog that this wait has not covered.
      const newAdds = listAdds().slice(adds.length);
      adds = [...adds, ...newAdds];
      suspects = listContradicted([...suspects, ...newAdds], await read());
      changedAt = systemClock.now();
      continue;
    }
    const missingBefore = countMissing(suspects);
    if (missingBefore > 0) onMissing?.(missingBefore);
    await systemClock.sleep(delays.next(), { signal });
    const sentAt = systemClock.now();
    const ids = await read();
    suspects = listContradicted(suspects, ids);
    const missing = countMissing(suspects);
    if (missing < missingBefore) {
      arrivals.push({ count: missingBefore - missing, ms: systemClock.now() - changedAt });
      changedAt = systemClock.now();
      delays.reset();
      // The backlog may have had a second copy of an ID that was no longer suspected.
      if (suspects.length === 0)
        suspects = listContradicted(adds, ids).filter(({ count }) => count > 0);
    } else if (sentAt - changedAt >= ((missing > 0 ? lateWriteMs : undefined) ?? confirmationMs))
      break;
  }
  return { hasAnomaly: suspects.length > 0, arrivalRate: measureRate(arrivals) };
}

/** An add with the number of times that a read has returned its ID. */
type Suspect = Pick<Operation, 'key' | 'outcome'> & { readonly count: number };

function listContradicted(
  adds: readonly Pick<Operation, 'key' | 'outcome'>[],
  ids: readonly string[],
): readonly Suspect[] {
  const counts = new Map<string, number>();
  for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1);
  return adds.flatMap(({ key, outcome }) => {
    const count = counts.get(key) ?? 0;
    const isWrong =
      count > (outcome.kind === 'not-taken' ? 0 : 1) || (count === 0 && outcome.kind === 'ok');
    return isWrong ? { key, outcome, count } : [];
  });
}

function countMissing(suspects: readonly Suspect[]): number {
  return suspects.filter(({ count }) => count === 0).length;
}

/** Returns the rate at which the median ID arrived, so that a slow start or a few stragglers do not count. */
function measureRate(arrivals: readonly Arrival[]): number | undefined {
  const total = arrivals.reduce((sum, { count }) => sum + count, 0);
  if (arrivals.length < measurementMin.reads || total < measurementMin.ids) return undefined;
  let remaining = total / 2;
  const median = arrivals
    .toSorted((a, b) => a.count / a.ms - b.count / b.ms)
    .find(({ count }) => (remaining -= count) <= 0);
  return median && (1_000 * median.count) / median.ms;
}
