// Decides how long the `overtaken` fault holds a request.

/**
 * How much longer to wait for the competing request than it took to arrive in the baseline run. This margin and
 * `delayMsMax` are both short, so that the application's own timeouts do not fire.
 */
const marginMs = 300;
const delayMsMax = 3_000;

/**
 * Whether a request can be delayed long enough for a competing request to overtake it. `distanceMs` is how much
 * later the competing request arrived in a baseline run.
 */
export function canBeOvertaken(distanceMs: number): boolean {
  return distanceMs < delayMsMax;
}

export function computeDelayMs(distanceMs: number): number {
  return Math.min(Math.round(distanceMs) + marginMs, delayMsMax);
}
