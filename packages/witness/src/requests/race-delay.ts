// Decides how long the `overtaken` fault holds a request.

/**
 * Extra time to wait for the competing request. It and the maximum delay are kept short, so that
 * the application's own timeouts do not fire.
 */
const marginMs = 300;
const delayMsMax = 3_000;

/** Whether a request can be delayed long enough for a competing request that arrived `distanceMs` after it. */
export function canDelayFor(distanceMs: number): boolean {
  return distanceMs < delayMsMax;
}

/** Returns how long to hold a request whose competing request came `distanceMs` later in a baseline run. */
export function computeDelayMs(distanceMs: number): number {
  return Math.min(Math.round(distanceMs) + marginMs, delayMsMax);
}
