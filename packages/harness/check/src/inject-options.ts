// The options with which a check injects its faults.

export type InjectOptions = { readonly forMs: number; readonly onReach?: () => void };

/** A check tests only the store, so it does not warn of the other programs that a fault misses. */
export function withoutWarnings(forMs: number): InjectOptions {
  return { forMs, onReach: () => undefined };
}
