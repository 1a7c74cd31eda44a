// Decides how long the `overtaken` fault holds a request.

/** The delay is kept short, so that it does not trigger the application's own timeouts. */
const marginMs = 300;
const delayMsMax = 3_000;

/** Whether a request can be held until a competing request that came `distanceMs` later. */
export function canDelayFor(distanceMs: number): boolean {
  return distanceMs < delayMsMax;
}

/** Returns how long to hold a request whose competing request came `distanceMs` later in a baseline run. */
export function computeDelayMs(distanceMs: number): number {
  return Math.min(Math.round(distanceMs) + marginMs, delayMsMax);
}
