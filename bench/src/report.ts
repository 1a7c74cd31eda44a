// Formats benchmark results as a terminal table, as Markdown with a chart, and as JSON with all values.
import { median, rounded } from './numbers.js';
import type { Figure, Goal, Pair } from './row.js';

/**
 * The result of one benchmark. The field names are those of results.json, where `what` is the
 * description and `figures` are the metrics.
 */
export type Result = {
  readonly id: string;
  readonly what: string;
  readonly figures: readonly Figure[];
  /** The etcd version that was compared with. */
  readonly etcd?: string | undefined;
  /** Set if the result comes from an earlier run, to that run's commit. */
  readonly commit?: string | undefined;
};

export type About = {
  readonly sides: Pair<string>;
  readonly commit: string;
  readonly date: string;
  readonly host: string;
  /** The load average at the start of the run, which shows whether the host was busy with other work. */
  readonly load: number;
  readonly rounds: number;
  readonly seconds: number;
};

type Line = {
  readonly row: string;
  readonly what: string;
  readonly values: Pair<string>;
  readonly ratio: string;
  readonly goal: string;
  readonly verdict: '' | 'met' | 'missed';
};

const barWidth = 300;
const lineHeight = 22;
const labelWidth = 560;
/** The chart draws larger ratios at this length. */
const ratioMax = 8;

/**
 * Returns the median of the per-round ratios of Corral to the other side. Noise that affects both
 * sides in a round cancels out.
 */
export function ratioOf({ values: [ours, theirs] }: Figure): number {
  return median(ours.map((value, i) => value / (theirs[i] ?? Number.NaN)));
}

/** Returns undefined if the metric has no goal. */
export function isMet(figure: Figure): boolean | undefined {
  const { ratioLeast, ratioMost, most } = figure.goal ?? {};
  const ratio = ratioOf(figure);
  const met = [
    ratioLeast === undefined ? undefined : ratio >= ratioLeast,
    ratioMost === undefined ? undefined : ratio <= ratioMost,
    most === undefined ? undefined : median(figure.values[0]) <= most,
  ].filter((one) => one !== undefined);
  return met.length === 0 ? undefined : met.every((one) => one);
}

export function renderTable(results: readonly Result[], sides: Pair<string>): string {
  const heads = ['', '', ...namesIn(results, sides), 'ratio', 'goal', ''];
  const table = [heads, ...results.flatMap(linesOf).map(cellsOf)];
  const widths = heads.map((_, i) => Math.max(...table.map((cells) => cells[i]?.length ?? 0)));
  const isNumber = (i: number): boolean => i >= 2 && i <= 4;
  return table
    .map((cells) =>
      cells
        .map((cell, i) =>
          isNumber(i) ? cell.padStart(widths[i] ?? 0) : cell.padEnd(widths[i] ?? 0),
        )
        .join('  ')
        .trimEnd(),
    )
    .join('\n')
    .concat('\n');
}

/** Returns the sides' names, adding the etcd version if it is the same for all results. */
function namesIn(results: readonly Result[], [ours, theirs]: Pair<string>): Pair<string> {
  const [version, ...more] = new Set(results.map(({ etcd }) => etcd));
  return [ours, version === undefined || more.length > 0 ? theirs : `${theirs} ${version}`];
}

export function renderMarkdown(results: readonly Result[], about: About, picture: string): string {
  const { sides, commit, date, host, load } = about;
  const heads = ['', '', ...namesIn(results, sides), 'ratio', 'goal', ''];
  const table = [
    heads,
    ['---', '---', '---:', '---:', '---:', '---', '---'],
    ...results.flatMap(linesOf).map(cellsOf),
  ];
  return `# ${namesIn(results, sides).join(' compared with ')}

${date}, commit ${commit}. ${host}, load average ${load.toFixed(1)} at the start.

Each round measures both sides, one after the other, after a warm-up. Values are medians over the rounds. The ratio is
the median of the per-round ratios, so it can differ from the quotient of the two values.

${versions(results)}${roundsPlayed(results)}
${earlierRuns(results, commit)}
![ratios](${picture})

${table.map((cells) => `| ${cells.join(' | ')} |`).join('\n')}
`;
}

export function renderJson(results: readonly Result[], about: About): string {
  const rows = results.map(({ id, what, etcd, figures, commit = about.commit }) => ({
    id,
    what,
    etcd,
    commit,
    figures: figures.map((figure) => ({
      what: figure.what,
      unit: figure.unit,
      ours: figure.values[0],
      theirs: figure.values[1],
      ratio: ratioOf(figure),
      goal: figure.goal,
      met: isMet(figure),
    })),
  }));
  return `${JSON.stringify({ schema: 1, ...about, rows }, undefined, 2)}\n`;
}

/**
 * Parses the output of `renderJson`, and sets each result's commit. Returns no results if the file
 * compared different sides.
 */
export function readResults(json: string, sides: Pair<string>): readonly Result[] {
  type Row = Omit<Result, 'figures'> & {
    readonly figures: readonly (Omit<Figure, 'values'> & {
      readonly ours: readonly (number | null)[];
      readonly theirs: readonly (number | null)[];
    })[];
  };
  type File = Pick<About, 'sides' | 'commit'> & { readonly rows: readonly Row[] };
  const { sides: measured, commit: all, rows } = JSON.parse(json) as File;
  if (measured.join() !== sides.join()) return [];
  return rows.map(({ id, what, etcd, figures, commit = all }) => ({
    id,
    what,
    etcd,
    commit,
    figures: figures.map((figure) => {
      const { ours, theirs, unit, goal } = figure;
      // JSON stores Infinity as null.
      const endless = (value: number | null): number => value ?? Infinity;
      return { what: figure.what, unit, values: [ours.map(endless), theirs.map(endless)], goal };
    }),
  }));
}

/**
 * Renders an SVG bar chart of the ratios that have a goal. Longer bars are better, and the dashed
 * line marks parity.
 */
export function renderPicture(results: readonly Result[], sides: Pair<string>): string {
  const bars = results.flatMap(({ what, figures }) =>
    figures
      .filter(({ goal, values }) => goal !== undefined && values[1].length > 0)
      .filter(({ goal }) => goal?.ratioLeast !== undefined || goal?.ratioMost !== undefined)
      .map((figure) => {
        const ratio = ratioOf(figure);
        const better = figure.goal?.ratioLeast === undefined ? 1 / ratio : ratio;
        return { label: `${what}: ${figure.what}`, better, isMet: isMet(figure) === true };
      }),
  );
  const height = (bars.length + 2) * lineHeight;
  const scale = barWidth / ratioMax;
  const rows = bars.map(({ label, better, isMet: met }, i) => {
    const y = (i + 1) * lineHeight;
    const width = Math.max(1, Math.min(ratioMax, better) * scale);
    return `  <text x="${labelWidth - 8}" y="${y + 15}" text-anchor="end">${escaped(label)}</text>
  <rect x="${labelWidth}" y="${y + 4}" width="${width.toFixed(1)}" height="14" fill="${met ? '#2a7f62' : '#c0653a'}"/>
  <text x="${(labelWidth + width + 6).toFixed(1)}" y="${y + 15}">${rounded(better)}x</text>`;
  });
  const equal = labelWidth + scale;
  return `<svg xmlns="http://www.w3.org/2000/svg" width="${labelWidth + barWidth + 60}" height="${height}" font-family="sans-serif" font-size="12">
  <rect width="100%" height="100%" fill="#fff"/>
  <text x="${labelWidth}" y="15">times better than ${escaped(namesIn(results, sides)[1])}; green: goal met</text>
${rows.join('\n')}
  <line x1="${equal}" y1="${lineHeight}" x2="${equal}" y2="${height - lineHeight / 2}" stroke="#333" stroke-dasharray="3 3"/>
</svg>
`;
}

/** Lists the benchmarks by etcd version, unless all used the same one. The v2 benchmarks may need an older etcd. */
function versions(results: readonly Result[]): string {
  const all = [...new Set(results.map(({ etcd }) => etcd))].filter((one) => one !== undefined);
  if (all.length === 1) return '';
  return all
    .map((version) => {
      const of = results.filter(({ etcd }) => etcd === version).map(({ id }) => id);
      return `- compared with etcd ${version}: ${of.join(', ')}\n`;
    })
    .join('');
}

/** Lists the benchmarks by their number of rounds, which can differ between runs. */
function roundsPlayed(results: readonly Result[]): string {
  const roundsOf = ({ figures }: Result): number => figures[0]?.values[0].length ?? 0;
  return [...new Set(results.map(roundsOf))]
    .sort((a, b) => a - b)
    .map((rounds) => {
      const of = results.filter((result) => roundsOf(result) === rounds).map(({ id }) => id);
      return `- ${rounds} ${rounds === 1 ? 'round' : 'rounds'}: ${of.join(', ')}`;
    })
    .join('\n');
}

function earlierRuns(results: readonly Result[], current: string): string {
  const commits = [...new Set(results.map(({ commit }) => commit))];
  return commits
    .filter((commit) => commit !== undefined && commit !== current)
    .map((commit) => {
      const of = results.filter((result) => result.commit === commit);
      return `\nFrom an earlier run, at commit ${commit}: ${of.map(({ id }) => id).join(', ')}.\n`;
    })
    .join('');
}

function linesOf({ what, figures }: Result): Line[] {
  return figures.map((figure, i) => {
    const [ours, theirs] = figure.values;
    const unit = figure.unit === '' ? '' : ` ${figure.unit}`;
    const met = isMet(figure);
    return {
      row: i === 0 ? what : '',
      what: figure.what,
      values: [
        `${rounded(median(ours))}${unit}`,
        theirs.length === 0 ? '' : rounded(median(theirs)),
      ],
      // Leave the ratio empty if it is undefined, as for 0 divided by 0.
      ratio: Number.isFinite(ratioOf(figure)) ? ratioOf(figure).toFixed(2) : '',
      goal: goalText(figure.goal, unit),
      verdict: met === undefined ? '' : met ? 'met' : 'missed',
    };
  });
}

function cellsOf({ row, what, values, ratio, goal, verdict }: Line): string[] {
  return [row, what, ...values, ratio, goal, verdict];
}

function goalText(goal: Goal | undefined, unit: string): string {
  const { ratioLeast, ratioMost, most } = goal ?? {};
  return [
    ...(ratioLeast === undefined ? [] : [`>= ${ratioLeast}x`]),
    ...(ratioMost === undefined ? [] : [`<= ${ratioMost}x`]),
    ...(most === undefined ? [] : [`<= ${most}${unit}`]),
  ].join(', ');
}

function escaped(text: string): string {
  return text.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
