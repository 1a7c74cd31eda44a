// The options with which a check injects its faults.

export type InjectOptions = {
  readonly forMs: number;
  readonly onReach?: () => void;
  readonly allowMisses?: boolean;
};

/**
 * Returns options that inject a fault for `forMs` without warnings or errors about programs that the fault misses. A
 * check does not need them, because it tests only the store.
 */
export function withoutWarnings(forMs: number): Required<InjectOptions> {
  return { forMs, onReach: () => undefined, allowMisses: true };
}
