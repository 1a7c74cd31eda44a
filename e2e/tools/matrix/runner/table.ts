// Formats the matrix's results as a terminal table, as a Markdown table, and as one progress line
// per run.
import type { RunResult, Target } from './runner.js';
import type { Summary } from './summary.js';

const headings = ['', 'fault', 'guarantee', 'observed', 'verdict'];
/** The fractions of the remaining width that go to the fault, guarantee and observed columns. */
const columnShares = [0.25, 0.3, 0.45];
const verdictWidth = 10;
/** Wide enough for the longest ID, `million`. */
const idWidth = 7;

export function renderTable(summaries: readonly Summary[], width: number): string {
  const flexibleWidth = Math.max(60, width - idWidth - verdictWidth - 8);
  const widths = [
    idWidth,
    ...columnShares.map((share) => Math.floor(flexibleWidth * share)),
    verdictWidth,
  ];
  const lines = [headings, ...summaries.map(toCells)].map((cells) => renderRow(cells, widths));
  return `${lines.join('\n\n')}\n`;
}

export function renderMarkdown(
  summaries: readonly Summary[],
  runInfo: {
    readonly runtime: string;
    readonly target?: Target;
    readonly seed: number;
    readonly host: string;
  },
): string {
  const table = [headings, headings.map(() => '---'), ...summaries.map(toCells)].map(
    (cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`,
  );
  const { api, store } = runInfo.target ?? { api: 'v2', store: 'corral' };
  const targetFlags = api === 'v2' ? '' : ` --api ${api} --store ${store}`;
  const flags = `--runtime ${runInfo.runtime}${targetFlags} --seed ${runInfo.seed}`;
  return `# Fault matrix, ${runInfo.runtime} nodes

${runInfo.host}. To reproduce: \`npm run matrix -- ${flags}\`

${table.join('\n')}
`;
}

export function formatRunLine({
  scenario,
  verdict,
  seed,
  durationMs,
  violations,
}: RunResult): string {
  const reasonText = violations.length === 0 ? '' : `: ${violations.join('; ')}`;
  const time =
    verdict === 'not here' ? '' : ` in ${(durationMs / 1000).toFixed(1)} s, seed ${seed}`;
  return `${scenario.id.padEnd(idWidth)} ${scenario.fault}: ${verdict}${time}${reasonText}`;
}

function toCells({ scenario, verdict, runs, seen: observations, reasons }: Summary): string[] {
  const details = verdict === 'held' ? observations : [...reasons, ...observations];
  const runCount = runs > 1 && verdict !== 'not here' ? ` (${runs} runs)` : '';
  return [
    scenario.id,
    scenario.fault,
    scenario.guarantee,
    details.join('; '),
    `${verdict}${runCount}`,
  ];
}

function renderRow(cells: readonly string[], widths: readonly number[]): string {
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
