// Handles writes whose index appears in no response. Determines which observed versions each write
// may have created, and which writes are interchangeable. If no value is written twice, this leaves
// the search nothing to choose.
import type { WriteGroup, ObservedVersion, Step } from './step.js';

/**
 * Matches observed versions to their writes by value, wherever only one write fits. Returns the
 * writes that are still unmatched. If no write fits some version, returns that version instead.
 */
export function assignWritersByValue(
  unindexedWrites: Step[],
  versions: readonly ObservedVersion[],
): Step[] | ObservedVersion {
  const unmatchedVersions = versions.filter(
    (version) => version.writer === undefined && !version.isUnchecked,
  );
  if (unmatchedVersions.length === 0) return unindexedWrites;
  const writesByValue = Map.groupBy(unindexedWrites, (step) => step.newValue);
  const unmatchedVersionsByValue = Map.groupBy(unmatchedVersions, (version) => version.value);
  for (const version of unmatchedVersions) {
    if (version.value === undefined) {
      if (!unindexedWrites.some((step) => canWriteVersion(step, version))) return version;
      continue;
    }
    const candidates = writesByValue.get(version.value) ?? [];
    const [candidate] = candidates;
    if (candidate === undefined) return version;
    if (candidates.length > 1 || (unmatchedVersionsByValue.get(version.value)?.length ?? 0) > 1)
      continue;
    if (!canWriteVersion(candidate, version)) return version;
    version.writer = candidate;
    candidate.isIndexed = true;
  }
  return unindexedWrites.filter((step) => !step.isIndexed);
}

/** Whether the value and createdIndex of `version` are consistent with `step` being its writer. */
export function canWriteVersion(step: Step, version: ObservedVersion): boolean {
  if (step.effect === 'remove') return false;
  if (version.value !== undefined && version.value !== step.newValue) return false;
  if (version.createdIndex === 0 || step.effect === 'put') return true;
  return (step.effect === 'renew') === (version.createdIndex === version.index);
}

/**
 * Groups the unknown-outcome writes that are interchangeable, because they have the same
 * preconditions and effect. A written value is ignored for grouping if no other operation reads it
 * or compares against it.
 */
export function groupEquivalentWrites(
  unindexedWrites: readonly Step[],
  steps: readonly Step[],
  versions: readonly ObservedVersion[],
): WriteGroup[] {
  const unknownWrites = unindexedWrites.filter((step) => step.end === Infinity);
  if (unknownWrites.length === 0) return [];
  const referencedValues = new Set<string | undefined>();
  // An unknown-outcome write that was matched to a version is in neither list, but may compare against a value.
  const writers = versions.flatMap(({ writer }) => writer ?? []);
  for (const step of [...steps, ...unknownWrites, ...writers])
    referencedValues.add(step.expectedValue).add(step.failedCompare?.value);
  for (const version of versions)
    if (version.writer === undefined) referencedValues.add(version.value);
  const groups = new Map<string, WriteGroup>();
  for (const step of unknownWrites.sort((a, b) => a.start - b.start)) {
    const value = referencedValues.has(step.newValue) ? step.newValue : undefined;
    const key = JSON.stringify([
      step.effect,
      value,
      step.expectedPresence,
      step.expectedIndex,
      step.expectedValue,
    ]);
    let group = groups.get(key);
    if (group === undefined) {
      group = { steps: [], usedCount: 0 };
      groups.set(key, group);
    }
    group.steps.push(step);
    step.group = group;
  }
  return [...groups.values()];
}
