// The semaphore that is stored as the reboot lock's value. Its JSON encoding matches the original
// locksmith byte for byte. No I/O.
import { stringifyGoJson } from '@corral/kit';

export type Semaphore = {
  /** The number of free slots. Negative if there are more holders than `max`. */
  readonly semaphore: number;
  readonly max: number;
  /**
   * The IDs of the machines that hold the lock, or null if none ever has. Sorted bytewise, because
   * the original locksmith uses binary search.
   */
  readonly holders: readonly string[] | null;
};

export const initialSemaphore: Semaphore = { semaphore: 1, max: 1, holders: null };

/**
 * Parses the lock's value, or returns undefined if it is not a semaphore. As in Go, missing fields
 * default to 0 or null.
 */
export function parseSemaphore(text: string): Semaphore | undefined {
  const json = tryParseJson(text);
  if (typeof json !== 'object' || json === null || Array.isArray(json)) return undefined;
  const fields = json as Readonly<Record<string, unknown>>;
  const semaphore = fields['semaphore'] ?? 0;
  const max = fields['max'] ?? 0;
  const holders = fields['holders'] ?? null;
  const isValid =
    isInteger(semaphore) && isInteger(max) && (holders === null || isStringArray(holders));
  return isValid ? { semaphore, max, holders } : undefined;
}

export function formatSemaphore({ semaphore, max, holders }: Semaphore): string {
  return stringifyGoJson({ semaphore, max, holders });
}

export function hasHolder({ holders }: Semaphore, id: string): boolean {
  return holders?.includes(id) === true;
}

export function withHolder({ semaphore, max, holders }: Semaphore, id: string): Semaphore {
  return { semaphore: semaphore - 1, max, holders: sortBytewise([...(holders ?? []), id]) };
}

export function withoutHolder({ semaphore, max, holders }: Semaphore, id: string): Semaphore {
  const remaining = [...(holders ?? [])];
  remaining.splice(remaining.indexOf(id), 1);
  return { semaphore: semaphore + 1, max, holders: sortBytewise(remaining) };
}

/** Current holders keep their slots, even if there are more of them than `newMax`. */
export function withMax({ semaphore, max, holders }: Semaphore, newMax: number): Semaphore {
  return { semaphore: semaphore + newMax - max, max: newMax, holders };
}

/** Whether the free slots and the holders add up to the maximum. */
export function isConsistent({ semaphore, max, holders }: Semaphore): boolean {
  return semaphore + (holders?.length ?? 0) === max;
}

function sortBytewise(ids: readonly string[]): readonly string[] {
  return [...ids].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function isInteger(value: unknown): value is number {
  return Number.isSafeInteger(value);
}

function isStringArray(value: unknown): value is readonly string[] {
  return Array.isArray(value) && value.every((item) => typeof item === 'string');
}
