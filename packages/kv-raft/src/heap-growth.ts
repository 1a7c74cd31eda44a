// Controls how far a member's heap grows between full garbage collections. By default, V8 lets a
// heap of a few hundred MiB double, and never releases that memory. A low fixed percentage would
// hurt a small heap under load: collections would run back to back and take CPU time from clients.
// So the percentage depends on the heap size.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Clock } from '@corral/kit';

const headroomBytes = 96 * 1024 * 1024;
const percentMin = 30;
/** The largest growth that V8 allows by default. */
const percentMax = 300;
const pollIntervalMs = 500;

/**
 * Periodically adjusts V8's heap growth percentage to the heap size, until the process exits. V8
 * accepts only a percentage, not a number of bytes.
 */
export function tuneHeapGrowth(clock: Clock): void {
  let currentPercent = 0;
  const setPercent = (percent: number): void => {
    if (percent !== currentPercent) setFlagsFromString(`--heap-growing-percent=${percent}`);
    currentPercent = percent;
  };
  // Start with the minimum. The heap grows while the member replays its log, and the timer cannot
  // run during the replay.
  setPercent(percentMin);
  const adjust = (): void => setPercent(growthPercent(getHeapStatistics().used_heap_size));
  clock.every(pollIntervalMs, adjust, { background: true });
}

export function growthPercent(heapBytes: number): number {
  return Math.min(percentMax, Math.max(percentMin, Math.round((100 * headroomBytes) / heapBytes)));
}
