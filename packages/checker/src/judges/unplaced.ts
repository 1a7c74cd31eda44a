// Handles writes whose index no response revealed. It determines which observed versions each one
// may have created, and which of them are interchangeable. If every value is written only once, the
// search has no choices left.
import type { Alike, Seen, Step } from './step.js';

/**
 * Assigns a writer to each observed version that lacks one, if exactly one write can have created
 * it. Returns the remaining writes, or a version that no write can have created.
 */
export function placeByValue(unplaced: Step[], seen: readonly Seen[]): Step[] | Seen {
  const orphans = seen.filter((version) => version.maker === undefined && !version.given);
  if (orphans.length === 0) return unplaced;
  const writers = countBy(unplaced, (step) => step.newValue);
  const wanted = countBy(orphans, (version) => version.value);
  let placed = false;
  for (const version of orphans) {
    if (version.value === undefined) {
      if (!unplaced.some((step) => canMake(step, version))) return version;
      continue;
    }
    const candidates = writers.get(version.value) ?? [];
    const [first] = candidates;
    if (first === undefined) return version;
    if (candidates.length > 1 || (wanted.get(version.value)?.length ?? 0) > 1) continue;
    if (!canMake(first, version)) return version;
    version.maker = first;
    first.placed = true;
    placed = true;
  }
  return placed ? unplaced.filter((step) => !step.placed) : unplaced;
}

/** Whether the value and createdIndex of `version` are consistent with `step` being its writer. */
export function canMake(step: Step, version: Seen): boolean {
  if (step.effect === 'remove') return false;
  if (version.value !== undefined && version.value !== step.newValue) return false;
  if (version.createdIndex === 0 || step.effect === 'put') return true;
  return (step.effect === 'renew') === (version.createdIndex === version.index);
}

/**
 * Groups the unknown-outcome writes that have the same preconditions and indistinguishable effects.
 * All values that no operation refers to count as the same value.
 */
export function groupAlike(
  unplaced: readonly Step[],
  steps: readonly Step[],
  seen: readonly Seen[],
): Alike[] {
  const open = unplaced.filter((step) => step.end === Infinity);
  if (open.length === 0) return [];
  const named = new Set<string | undefined>();
  for (const step of [...steps, ...open]) named.add(step.value).add(step.unlike?.value);
  for (const version of seen) if (version.maker === undefined) named.add(version.value);
  const groups = new Map<string, Alike>();
  for (const step of open.sort((a, b) => a.call - b.call)) {
    const value = named.has(step.newValue) ? step.newValue : undefined;
    const key = JSON.stringify([step.effect, value, step.presence, step.index, step.value]);
    let group = groups.get(key);
    if (group === undefined) {
      group = { steps: [], used: 0, number: groups.size };
      groups.set(key, group);
    }
    group.steps.push(step);
    step.alike = group;
  }
  return [...groups.values()];
}

function countBy<T>(
  items: readonly T[],
  value: (item: T) => string | undefined,
): Map<string | undefined, T[]> {
  const found = new Map<string | undefined, T[]>();
  for (const item of items) {
    const same = found.get(value(item));
    if (same === undefined) found.set(value(item), [item]);
    else same.push(item);
  }
  return found;
}
