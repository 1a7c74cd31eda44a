// Formats benchmark results as a terminal table, as Markdown with a chart, and as JSON with all values.
import { median, formatNumber } from './harness/statistics.js';
import type { Metric, Goal, PerSide } from './harness/benchmark.js';

/** The field names are those of results.json: `what` is the description, and `figures` are the metrics. */
export type BenchmarkResult = {
  readonly id: string;
  readonly what: string;
  readonly figures: readonly Metric[];
  /** The version of the etcd that Corral was compared with. */
  readonly etcd?: string | undefined;
};

export type RunInfo = {
  readonly sides: PerSide<string>;
  readonly commit: string;
  readonly date: string;
  readonly host: string;
  /** The load average at the start of the run, which shows whether the host was busy with other work. */
  readonly load: number;
  readonly rounds: number;
  readonly seconds: number;
};

type TableLine = {
  readonly benchmarkLabel: string;
  readonly metricLabel: string;
  readonly values: PerSide<string>;
  readonly ratio: string;
  readonly goal: string;
  readonly verdict: '' | 'met' | 'missed';
};

const barWidth = 300;
const lineHeight = 22;
const labelWidth = 560;
const chartRatioMax = 8;

/** Divides the two medians, so that a reader gets the same ratio from the printed values. */
export function medianRatio({ values: [corralValues, otherValues] }: Metric): number {
  return median(corralValues) / median(otherValues);
}

/** Returns undefined if the metric has no goal. */
export function isGoalMet(metric: Metric): boolean | undefined {
  const { ratioLeast: ratioMin, ratioMost: ratioMax, most: valueMax } = metric.goal ?? {};
  const ratio = medianRatio(metric);
  const checks = [
    ratioMin === undefined ? undefined : ratio >= ratioMin,
    ratioMax === undefined ? undefined : ratio <= ratioMax,
    valueMax === undefined ? undefined : median(metric.values[0]) <= valueMax,
  ].filter((check) => check !== undefined);
  return checks.length === 0 ? undefined : checks.every((check) => check);
}

export function renderTable(results: readonly BenchmarkResult[], sides: PerSide<string>): string {
  const headings = ['', '', ...formatSideNames(results, sides), 'ratio', 'goal', ''];
  const lines = results.flatMap(toTableLines);
  const table = [headings, ...lines.map((line) => [...toCells(line), line.goal, line.verdict])];
  const widths = headings.map((_, i) => Math.max(...table.map((cells) => cells[i]?.length ?? 0)));
  const isNumericColumn = (i: number): boolean => i >= 2 && i <= 4;
  return table
    .map((cells) =>
      cells
        .map((cell, i) =>
          isNumericColumn(i) ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0),
        )
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
    .concat('\n');
}

function formatSideNames(
  results: readonly BenchmarkResult[],
  [corralName, otherName]: PerSide<string>,
): PerSide<string> {
  const [version, ...otherVersions] = new Set(results.map(({ etcd }) => etcd));
  return [
    corralName,
    version === undefined || otherVersions.length > 0 ? otherName : `${otherName} ${version}`,
  ];
}

/** Renders the published results. They leave out the goals, which concern only Corral's developers. */
export function renderMarkdown(
  results: readonly BenchmarkResult[],
  runInfo: RunInfo,
  chartFile: string,
): string {
  const { sides, commit, date, host, load } = runInfo;
  const headings = ['', '', ...formatSideNames(results, sides), 'ratio'];
  const table = [
    headings,
    ['---', '---', '---:', '---:', '---:'],
    ...results.flatMap(toTableLines).map(toCells),
  ];
  return `# ${formatSideNames(results, sides).join(' compared with ')}

${date}, commit ${commit}. ${host}, load average ${load.toFixed(1)} at the start.

Each round measures both sides, one after the other, after a warm-up. Values are medians over the rounds, and the ratio is
their quotient.

${formatEtcdVersions(results)}${formatRoundCounts(results)}

![ratios](${chartFile})

${table.map((cells) => `| ${cells.join(' | ')} |`).join('\n')}
`;
}

export function renderJson(results: readonly BenchmarkResult[], runInfo: RunInfo): string {
  const rows = results.map(({ id, what: description, etcd, figures: metrics }) => ({
    id,
    what: description,
    etcd,
    figures: metrics.map((metric) => ({
      what: metric.what,
      unit: metric.unit,
      ours: metric.values[0],
      theirs: metric.values[1],
      ratio: medianRatio(metric),
      goal: metric.goal,
      met: isGoalMet(metric),
    })),
  }));
  return `${JSON.stringify({ schema: 1, ...runInfo, rows }, undefined, 2)}\n`;
}

/**
 * Renders an SVG bar chart of the ratios that have a goal, which tells whether more or less is better.
 * Longer bars are better, and the dashed line marks parity.
 */
export function renderChart(results: readonly BenchmarkResult[], sides: PerSide<string>): string {
  const bars = results.flatMap(({ what: description, figures: metrics }) =>
    metrics
      .filter(({ goal, values }) => goal !== undefined && values[1].length > 0)
      .filter(({ goal }) => goal?.ratioLeast !== undefined || goal?.ratioMost !== undefined)
      .map((metric) => {
        const ratio = medianRatio(metric);
        const speedup = metric.goal?.ratioLeast === undefined ? 1 / ratio : ratio;
        return { label: `${description}: ${metric.what}`, speedup };
      }),
  );
  const height = (bars.length + 2) * lineHeight;
  const scale = barWidth / chartRatioMax;
  const rows = bars.map(({ label, speedup }, i) => {
    const y = (i + 1) * lineHeight;
    const width = Math.max(1, Math.min(chartRatioMax, speedup) * scale);
    return `  <text x="${labelWidth - 8}" y="${y + 15}" text-anchor="end">${escapeXml(label)}</text>
  <rect x="${labelWidth}" y="${y + 4}" width="${width.toFixed(1)}" height="14" fill="${speedup >= 1 ? '#2a7f62' : '#c0653a'}"/>
  <text x="${(labelWidth + width + 6).toFixed(1)}" y="${y + 15}">${formatNumber(speedup)}x</text>`;
  });
  const parityX = labelWidth + scale;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${labelWidth + barWidth + 60}" height="${height}" font-family="sans-serif" font-size="12">
  <rect width="100%" height="100%" fill="#fff"/>
  <text x="${labelWidth}" y="15">times better than ${escapeXml(formatSideNames(results, sides)[1])}</text>
${rows.join('\n')}
  <line x1="${parityX}" y1="${lineHeight}" x2="${parityX}" y2="${height - lineHeight / 2}" stroke="#333" stroke-dasharray="3 3"/>
</svg>
`;
}

/** The v2 benchmarks may need an older etcd. Returns '' if all benchmarks used the same version. */
function formatEtcdVersions(results: readonly BenchmarkResult[]): string {
  const versions = [...new Set(results.map(({ etcd }) => etcd))].filter(
    (version) => version !== undefined,
  );
  if (versions.length === 1) return '';
  return versions
    .map((version) => {
      const ids = results.filter(({ etcd }) => etcd === version).map(({ id }) => id);
      return `- compared with etcd ${version}: ${ids.join(', ')}\n`;
    })
    .join('');
}

/** The counts can differ, because the long benchmarks run fewer rounds. */
function formatRoundCounts(results: readonly BenchmarkResult[]): string {
  const countRounds = ({ figures: metrics }: BenchmarkResult): number =>
    metrics[0]?.values[0].length ?? 0;
  return [...new Set(results.map(countRounds))]
    .sort((a, b) => a - b)
    .map((rounds) => {
      const ids = results.filter((result) => countRounds(result) === rounds).map(({ id }) => id);
      return `- ${rounds} ${rounds === 1 ? 'round' : 'rounds'}: ${ids.join(', ')}`;
    })
    .join('\n');
}

function toTableLines({ what: description, figures: metrics }: BenchmarkResult): TableLine[] {
  return metrics.map((metric, i) => {
    const [corralValues, otherValues] = metric.values;
    const unit = metric.unit === '' ? '' : ` ${metric.unit}`;
    const isMet = isGoalMet(metric);
    return {
      benchmarkLabel: i === 0 ? description : '',
      metricLabel: metric.what,
      values: [
        `${formatNumber(median(corralValues))}${unit}`,
        otherValues.length === 0 ? '' : formatNumber(median(otherValues)),
      ],
      // There is no ratio for 0 divided by 0, or if the other side failed.
      ratio: [medianRatio(metric), median(otherValues)].every(Number.isFinite)
        ? medianRatio(metric).toFixed(2)
        : '',
      goal: formatGoal(metric.goal, unit),
      verdict: isMet === undefined ? '' : isMet ? 'met' : 'missed',
    };
  });
}

function toCells({ benchmarkLabel, metricLabel, values, ratio }: TableLine): string[] {
  return [benchmarkLabel, metricLabel, ...values, ratio];
}

function formatGoal(goal: Goal | undefined, unit: string): string {
  const { ratioLeast: ratioMin, ratioMost: ratioMax, most: valueMax } = goal ?? {};
  return [
    ...(ratioMin === undefined ? [] : [`>= ${ratioMin}x`]),
    ...(ratioMax === undefined ? [] : [`<= ${ratioMax}x`]),
    ...(valueMax === undefined ? [] : [`<= ${valueMax}${unit}`]),
  ].join(', ');
}

function escapeXml(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
