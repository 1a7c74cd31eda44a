// Builds a `Ready` with defaults for the fields that a test does not set.
import type { Ready } from '@corral/raft';

export function makeReady(number: number, overrides: Partial<Ready> = {}): Ready {
  return {
    number,
    hardState: undefined,
    entries: [],
    snapshot: undefined,
    messages: [],
    messagesAfterSave: [],
    committed: [],
    reads: [],
    failedReads: [],
    soft: undefined,
    wake: undefined,
    mustSync: (overrides.entries?.length ?? 0) > 0 || overrides.snapshot !== undefined,
    ...overrides,
  };
}
