// Controls how far a member's heap grows between full garbage collections. By default, V8 lets a
// store of a few hundred MiB double first, and never releases that memory. But a fixed percentage
// is too small for a small store under load: collections run back to back, and their threads
// compete for cores with those that serve clients.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Clock } from '@corral/kit';

const headroomBytes = 96 * 1024 * 1024;
const percentMin = 30;
/** V8's own maximum. */
const percentMax = 300;
const pollIntervalMs = 500;

/**
 * Applies for the rest of the process. V8 accepts only a percentage, so it is adjusted as the heap
 * size changes.
 */
export function tuneHeapGrowth(clock: Clock): void {
  let currentPercent = 0;
  const setPercent = (percent: number): void => {
    if (percent !== currentPercent) setFlagsFromString(`--heap-growing-percent=${percent}`);
    currentPercent = percent;
  };
  // Start with the minimum, because no timer runs while the member replays its log and the heap grows.
  setPercent(percentMin);
  const adjust = (): void => setPercent(growthPercent(getHeapStatistics().used_heap_size));
  clock.every(pollIntervalMs, adjust, { background: true });
}

export function growthPercent(heapBytes: number): number {
  return Math.min(percentMax, Math.max(percentMin, Math.round((100 * headroomBytes) / heapBytes)));
}
