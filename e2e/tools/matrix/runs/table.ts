// Formats the matrix's results as a terminal table, as a Markdown table, and as one progress line
// per run.
import type { RunResult, Subject } from './runner.js';
import type { Summary } from './summary.js';

const heads = ['', 'fault', 'guarantee', 'observed', 'verdict'];
/** The share of the flexible width that the fault, guarantee and observed columns each get. */
const shares = [0.25, 0.3, 0.45];
const verdictWidth = 10;
/** Wide enough for the longest ID, `million`. */
const idWidth = 7;

export function renderTable(summaries: readonly Summary[], width: number): string {
  const free = Math.max(60, width - idWidth - verdictWidth - 8);
  const widths = [idWidth, ...shares.map((share) => Math.floor(free * share)), verdictWidth];
  const lines = [heads, ...summaries.map(cellsOf)].map((cells) => block(cells, widths));
  return `${lines.join('\n\n')}\n`;
}

export function renderMarkdown(
  summaries: readonly Summary[],
  about: {
    readonly runtime: string;
    readonly subject?: Subject;
    readonly seed: number;
    readonly host: string;
  },
): string {
  const table = [heads, heads.map(() => '---'), ...summaries.map(cellsOf)].map(
    (cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`,
  );
  const { api, store } = about.subject ?? { api: 'v2', store: 'corral' };
  const subject = api === 'v2' ? '' : ` --api ${api} --store ${store}`;
  const words = `--runtime ${about.runtime}${subject} --seed ${about.seed}`;
  return `# Fault matrix, ${about.runtime} nodes

${about.host}. To reproduce: \`npm run matrix -- ${words}\`

${table.join('\n')}
`;
}

/** Formats the line that is printed as soon as a run finishes. */
export function runLine({ row, verdict, seed, ms, reasons }: RunResult): string {
  const why = reasons.length === 0 ? '' : `: ${reasons.join('; ')}`;
  const time = verdict === 'not here' ? '' : ` in ${(ms / 1000).toFixed(1)} s, seed ${seed}`;
  return `${row.id.padEnd(idWidth)} ${row.fault}: ${verdict}${time}${why}`;
}

function cellsOf({ row, verdict, runs, seen, reasons }: Summary): string[] {
  const pieces = verdict === 'held' ? seen : [...reasons, ...seen];
  const times = runs > 1 && verdict !== 'not here' ? ` (${runs} runs)` : '';
  return [row.id, row.fault, row.promise, pieces.join('; '), `${verdict}${times}`];
}

/** Renders one table row, wrapping each cell to its column's width. */
function block(cells: readonly string[], widths: readonly number[]): string {
  const columns = cells.map((cell, i) => wrap(cell, widths[i] ?? 0));
  const height = Math.max(...columns.map((column) => column.length));
  return Array.from({ length: height }, (_, line) =>
    columns
      .map((column, i) => (column[line] ?? '').padEnd(widths[i] ?? 0))
      .join('  ')
      .trimEnd(),
  ).join('\n');
}

function wrap(text: string, width: number): string[] {
  const lines = [''];
  for (const word of text.split(' ')) {
    const last = lines.at(-1) ?? '';
    if (last !== '' && last.length + 1 + word.length > width) lines.push(word);
    else lines[lines.length - 1] = last === '' ? word : `${last} ${word}`;
  }
  return lines;
}
