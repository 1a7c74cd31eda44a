// Formats the differences between the objects of a run and those of its baseline runs.
import type { Difference } from '../classifier/outcome.js';

const listedDifferencesMax = 8;
const textLengthMax = 160;

export const diffHeading = 'Objects before cleanup, without (-) and with (+) the fault:';

export function formatDiff(differences: readonly Difference[]): readonly string[] {
  const listed = sortMajorFirst(differences).slice(0, listedDifferencesMax);
  const lines = [...new Set(listed.map(({ object }) => object))].flatMap((object) => [
    object,
    ...listed
      .filter((difference) => difference.object === object)
      .flatMap(({ what: field, expected, actual }) => [
        `- ${field}: ${truncate(expected)}`,
        `+ ${field}: ${truncate(actual)}`,
      ]),
  ]);
  const omitted = differences.length - listed.length;
  return omitted > 0 ? [...lines, `and ${omitted} more (-o json lists all)`] : lines;
}

/** Summarizes the differences in one line. Returns undefined if there are none. */
export function summarizeDifferences(differences: readonly Difference[]): string | undefined {
  const [first, ...others] = sortMajorFirst(differences);
  if (first === undefined) return undefined;
  const { object, what: field, expected, actual } = first;
  const rest = others.length === 0 ? '' : `, and ${others.length} more`;
  return `${object}: ${field}: ${truncate(actual)} instead of ${truncate(expected)}${rest}`;
}

export function truncate(text: string): string {
  return text.length > textLengthMax ? `${text.slice(0, textLengthMax)}…` : text;
}

function sortMajorFirst(differences: readonly Difference[]): readonly Difference[] {
  return differences.toSorted((a, b) => Number(a.isMinor) - Number(b.isMinor));
}
