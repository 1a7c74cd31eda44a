// Decides how long the `overtaken` fault holds a request.

/**
 * This extra wait for the competing request and the maximum delay are both short, so that the
 * application's own timeouts do not fire.
 */
const marginMs = 300;
const delayMsMax = 3_000;

/** `distanceMs` is how much later the competing request arrived in a baseline run. */
export function canDelayFor(distanceMs: number): boolean {
  return distanceMs < delayMsMax;
}

export function computeDelayMs(distanceMs: number): number {
  return Math.min(Math.round(distanceMs) + marginMs, delayMsMax);
}
