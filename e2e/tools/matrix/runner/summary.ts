// Merges the repeated runs of a scenario into one table row, with the range of each metric and a
// single verdict.
import type { Scenario } from '../scenarios/scenario.js';
import type { Metric } from '../harness/metric.js';
import type { RunResult } from './runner.js';

export type Summary = {
  readonly scenario: Scenario;
  readonly verdict: RunResult['verdict'];
  readonly runs: number;
  /** Short descriptions of the injected faults, the metrics and the notes. */
  readonly seen: readonly string[];
  /** The distinct violations with their seeds, or the reason why the scenario was skipped. */
  readonly reasons: readonly string[];
};

export function summarize(runs: readonly [RunResult, ...RunResult[]]): Summary {
  const [{ scenario }] = runs;
  const worst = (['broken', 'not judged'] as const).find((candidate) =>
    runs.some(({ verdict }) => verdict === candidate),
  );
  const verdict = worst ?? runs[0].verdict;
  return {
    scenario,
    verdict,
    runs: runs.length,
    seen: formatObservations(runs),
    reasons: formatReasons(runs, verdict),
  };
}

function formatObservations(runs: readonly RunResult[]): string[] {
  const metricsByName = new Map<string, Metric[]>();
  for (const { metrics } of runs) {
    for (const metric of metrics) {
      metricsByName.set(metric.name, [...(metricsByName.get(metric.name) ?? []), metric]);
    }
  }
  const notes = new Set(runs.flatMap((run) => run.notes));
  return [
    ...formatInjectedFaults(runs),
    ...[...metricsByName.values()].map(formatMetricRange),
    ...notes,
  ];
}

/** Formats the faults with their counts, such as `injected: kill (3), cut`. */
function formatInjectedFaults(runs: readonly RunResult[]): string[] {
  const counts = new Map<string, number>();
  for (const fault of runs.flatMap((run) => run.injected)) {
    counts.set(fault, (counts.get(fault) ?? 0) + 1);
  }
  const labels = [...counts].map(([fault, count]) => (count === 1 ? fault : `${fault} (${count})`));
  return labels.length === 0 ? [] : [`injected: ${labels.join(', ')}`];
}

/** Formats one metric's range over all runs, such as `write gap 13..40 ms`. */
function formatMetricRange(metrics: readonly Metric[]): string {
  const values = metrics.map(({ value }) => value);
  const [min, max] = [Math.min(...values), Math.max(...values)];
  const { name = '', unit = '' } = metrics[0] ?? {};
  const text = min === max ? `${min}` : `${min}..${max}`;
  return `${name} ${text}${unit === '' ? '' : ` ${unit}`}`;
}

function formatReasons(runs: readonly RunResult[], verdict: RunResult['verdict']): string[] {
  const seedsByReason = new Map<string, number[]>();
  for (const { violations, seed } of runs) {
    for (const reason of violations)
      seedsByReason.set(reason, [...(seedsByReason.get(reason) ?? []), seed]);
  }
  return [...seedsByReason].map(([reason, reasonSeeds]) =>
    verdict === 'not here' ? reason : `${reason} (seed ${reasonSeeds.join(', ')})`,
  );
}
