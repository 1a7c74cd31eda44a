// How long a request waits to be overtaken.

/** A program has deadlines of its own, which are not to be met. */
const moreMs = 300;
const mostMs = 3_000;

/** Whether a request can be held until a rival that came so much later. */
export function isWithinReach(distanceMs: number): boolean {
  return distanceMs < mostMs;
}

/** Its rival came so much later in a run without a failure. */
export function overtakenWithin(distanceMs: number): number {
  return Math.min(Math.round(distanceMs) + moreMs, mostMs);
}
