// Pure functions that merge the runs of a scenario into one table row, with the range of each
// metric and a single verdict.
import type { Row } from '../rows/row.js';
import type { Figure } from '../stage/figure.js';
import type { RunResult } from './runner.js';

export type Summary = {
  readonly row: Row;
  readonly verdict: RunResult['verdict'];
  readonly runs: number;
  /** Short descriptions of the injected faults, the metrics and the notes. */
  readonly seen: readonly string[];
  /** The distinct violations with their seeds, or the reason why the scenario was skipped. */
  readonly reasons: readonly string[];
};

/** Summarizes all runs of one scenario. */
export function summarise(runs: readonly [RunResult, ...RunResult[]]): Summary {
  const [{ row }] = runs;
  const worst = (['broken', 'not judged'] as const).find((one) =>
    runs.some(({ verdict }) => verdict === one),
  );
  const verdict = worst ?? runs[0].verdict;
  return { row, verdict, runs: runs.length, seen: seenIn(runs), reasons: reasonsOf(runs, verdict) };
}

function seenIn(runs: readonly RunResult[]): string[] {
  const byWhat = new Map<string, Figure[]>();
  for (const { figures } of runs) {
    for (const figure of figures) {
      byWhat.set(figure.what, [...(byWhat.get(figure.what) ?? []), figure]);
    }
  }
  const notes = new Set(runs.flatMap((run) => run.notes));
  return [...injectedIn(runs), ...[...byWhat.values()].map(spread), ...notes];
}

/** Formats the faults with their counts, such as `injected: kill (3), cut`. */
function injectedIn(runs: readonly RunResult[]): string[] {
  const counts = new Map<string, number>();
  for (const what of runs.flatMap((run) => run.injected)) {
    counts.set(what, (counts.get(what) ?? 0) + 1);
  }
  const words = [...counts].map(([what, count]) => (count === 1 ? what : `${what} (${count})`));
  return words.length === 0 ? [] : [`injected: ${words.join(', ')}`];
}

/** Formats one metric's range over all runs, such as `write gap 13..40 ms`. */
function spread(figures: readonly Figure[]): string {
  const values = figures.map(({ value }) => value);
  const [least, most] = [Math.min(...values), Math.max(...values)];
  const { what = '', unit = '' } = figures[0] ?? {};
  const text = least === most ? `${least}` : `${least}..${most}`;
  return `${what} ${text}${unit === '' ? '' : ` ${unit}`}`;
}

function reasonsOf(runs: readonly RunResult[], verdict: RunResult['verdict']): string[] {
  const seeds = new Map<string, number[]>();
  for (const { reasons, seed } of runs) {
    for (const reason of reasons) seeds.set(reason, [...(seeds.get(reason) ?? []), seed]);
  }
  return [...seeds].map(([reason, which]) =>
    verdict === 'not here' ? reason : `${reason} (seed ${which.join(', ')})`,
  );
}
