// From runs to rows of the table: figures of all repetitions side by side, and one verdict. Pure.
import type { Row } from '../rows/row.js';
import type { Figure } from '../stage/figure.js';
import type { RunResult } from './runner.js';

export type Summary = {
  readonly row: Row;
  readonly verdict: RunResult['verdict'];
  readonly runs: number;
  /** What was seen, in short pieces. */
  readonly seen: readonly string[];
  /** Why it is broken or cannot be tried here; each once, with the seeds. */
  readonly reasons: readonly string[];
};

/** All runs of one row. */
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

/** `injected: kill (3), cut` */
function injectedIn(runs: readonly RunResult[]): string[] {
  const counts = new Map<string, number>();
  for (const what of runs.flatMap((run) => run.injected)) {
    counts.set(what, (counts.get(what) ?? 0) + 1);
  }
  const words = [...counts].map(([what, count]) => (count === 1 ? what : `${what} (${count})`));
  return words.length === 0 ? [] : [`injected: ${words.join(', ')}`];
}

/** `no write for 13..40 ms` */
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
