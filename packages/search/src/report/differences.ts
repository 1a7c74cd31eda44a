// How the data of a run differs from that of its baseline runs, as a diff.
import type { Difference } from '../runs/examiner.js';

const shownMost = 8;
const valueMost = 160;

export const differencesSaid = 'Objects before cleanup, without (-) and with (+) the fault:';

/** The major ones first. */
export function diffOf(differences: readonly Difference[]): readonly string[] {
  const shown = byWeight(differences).slice(0, shownMost);
  const lines = [...new Set(shown.map(({ object }) => object))].flatMap((object) => [
    object,
    ...shown
      .filter((one) => one.object === object)
      .flatMap(({ what, expected, actual }) => [
        `- ${what}: ${cut(expected)}`,
        `+ ${what}: ${cut(actual)}`,
      ]),
  ]);
  const more = differences.length - shown.length;
  return more > 0 ? [...lines, `and ${more} more (-o json lists all)`] : lines;
}

/** In one line. */
export function briefDiffOf(differences: readonly Difference[]): string {
  const [first, ...more] = byWeight(differences);
  if (first === undefined) return '';
  const { object, what, expected, actual } = first;
  const rest = more.length === 0 ? '' : `, and ${more.length} more`;
  return `${object}: ${what}: ${cut(actual)} instead of ${cut(expected)}${rest}`;
}

function byWeight(differences: readonly Difference[]): readonly Difference[] {
  return differences.toSorted((a, b) => Number(a.isMinor) - Number(b.isMinor));
}

function cut(value: string): string {
  return value.length > valueMost ? `${value.slice(0, valueMost)}…` : value;
}
