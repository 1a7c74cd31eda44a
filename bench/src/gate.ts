// Whether a change makes requests dearer. CPU time is compared, not rates: others on the machine change
// it least. What looks dearer is measured once more, for twice as long, and only that counts.
import { ratioOf } from './report.js';
import type { Result } from './report.js';

/** Results in which a request needs more CPU time than theirs by more than `tolerance`, a share. */
export function dearer(results: readonly Result[], tolerance: number): readonly Result[] {
  return results.filter((result) => costOf(result) > 1 + tolerance);
}

/** For people: by how much. */
export function describeCost(result: Result): string {
  const percent = Math.round((costOf(result) - 1) * 100);
  return `${result.what}: ${percent} % more CPU time per request`;
}

function costOf({ figures }: Result): number {
  return Math.max(0, ...figures.filter(({ unit }) => unit.startsWith('µs')).map(ratioOf));
}
