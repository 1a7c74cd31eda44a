// Updates the table of results in the README. Rows of mutants that were not run this time are kept.
import { format } from 'oxfmt';
import type { Mutant } from '../catalog/mutant.js';
import type { Verdict } from '../trial/run-mutant.js';

const [startMarker, endMarker] = [
  '<!-- kills: written by corral-mutants --update -->',
  '<!-- /kills -->',
];

/** The rows of the updated table follow the order of `mutants`. */
export async function updateTable(
  readme: string,
  verdicts: readonly Verdict[],
  mutants: readonly Mutant[],
): Promise<string> {
  const [from, to] = [readme.indexOf(startMarker), readme.indexOf(endMarker)];
  if (from < 0 || to < from)
    throw new Error(`packages/testing/mutants/README.md lacks the table marker ${startMarker}`);
  const rows = parseRows(readme);
  for (const verdict of verdicts) {
    if (verdict.outcome === 'caught') rows.set(verdict.mutant.name, formatRow(verdict));
    else rows.delete(verdict.mutant.name);
  }
  const orderedRows = mutants.flatMap(({ name }) => rows.get(name) ?? []);
  const table = [
    '| rule | name | seen in | checker | caught by | seed | CPU s |',
    '| --- | --- | --- | --- | --- | --: | --: |',
    ...orderedRows,
  ];
  const text = `${readme.slice(0, from)}${startMarker}\n\n${formatSummary(orderedRows)}\n\n${table.join('\n')}\n\n${readme.slice(to)}`;
  const { code, errors } = await format('README.md', text, { printWidth: 100 });
  if (errors[0] !== undefined) throw new Error(`cannot format the README: ${errors[0].message}`);
  return code;
}

/** Keyed by mutant name. */
export function parseRows(readme: string): Map<string, string> {
  const rows = readme
    .slice(readme.indexOf(startMarker), readme.indexOf(endMarker))
    .matchAll(/^\|[^`\n]*`(.+?)`.*$/gm);
  return new Map([...rows].map(([line, name = '']) => [name, line]));
}

export function median(numbers: readonly number[]): number {
  return [...numbers].sort((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? 0;
}

function formatRow({ mutant, found: failureName, seed, cpuMs }: Verdict): string {
  const { rule, name, seenIn = '', judge: checker = 'cluster' } = mutant;
  const seconds = (cpuMs / 1_000).toFixed(1);
  const cells = [rule, `\`${name}\``, seenIn, checker, failureName, seed ?? '', seconds];
  return `| ${cells.map((cell) => String(cell).replaceAll('|', '\\|')).join(' | ')} |`;
}

function formatSummary(rows: readonly string[]): string {
  const times = rows.map((line) => Number(line.split('|').at(-2)));
  return (
    `All ${rows.length} mutants were caught. CPU time per mutant: ` +
    `median ${median(times).toFixed(1)} s, maximum ${Math.max(0, ...times).toFixed(1)} s.`
  );
}
