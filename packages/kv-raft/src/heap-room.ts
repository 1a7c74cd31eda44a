// How far the heap of a member grows before V8 looks through all of it for garbage. By itself V8 lets a store of some
// hundred MiB double first, and never gives that back. But a fixed share is too little for a small store under load:
// one collection follows the other, and its threads take the cores from those that answer clients.
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Clock } from '@corral/kit';

const roomBytes = 96 * 1024 * 1024;
const percentMin = 30;
/** As far as V8 goes by itself. */
const percentMax = 300;
const lookEveryMs = 500;

/** For the rest of this process. V8 takes a share only, so that has to follow the heap. */
export function keepHeapRoom(clock: Clock): void {
  let inForce = 0;
  const set = (percent: number): void => {
    if (percent !== inForce) setFlagsFromString(`--heap-growing-percent=${percent}`);
    inForce = percent;
  };
  // A member applies its log first, and no timer runs while the heap grows by that.
  set(percentMin);
  const look = (): void => set(growthPercent(getHeapStatistics().used_heap_size));
  clock.every(lookEveryMs, look, { background: true });
}

export function growthPercent(heapBytes: number): number {
  return Math.min(percentMax, Math.max(percentMin, Math.round((100 * roomBytes) / heapBytes)));
}
