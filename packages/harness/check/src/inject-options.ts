// The options with which a check injects its faults.

export type InjectOptions = { readonly forMs: number; readonly onReach?: () => void };

/**
 * Returns options that inject a fault for `forMs` without warnings about programs that the fault misses. A
 * check does not need these warnings, because it tests only the store.
 */
export function withoutWarnings(forMs: number): Required<InjectOptions> {
  return { forMs, onReach: () => undefined };
}
