// Maintains the table of results in the README. The rows of mutants that were not run stay unchanged.
import { format } from 'oxfmt';
import type { Mutant } from '../catalogue/mutant.js';
import type { Verdict } from '../trial/trial.js';

const [begin, end] = ['<!-- kills: written by corral-mutants --update -->', '<!-- /kills -->'];

/** Returns the README with `verdicts` merged into its table, whose rows follow the order of `mutants`. */
export async function withTable(
  readme: string,
  verdicts: readonly Verdict[],
  mutants: readonly Mutant[],
): Promise<string> {
  const [from, to] = [readme.indexOf(begin), readme.indexOf(end)];
  if (from < 0 || to < from)
    throw new Error(`packages/mutants/README.md lacks the table marker ${begin}`);
  const rows = rowsOf(readme);
  for (const verdict of verdicts) {
    if (verdict.outcome === 'caught') rows.set(verdict.mutant.name, row(verdict));
    else rows.delete(verdict.mutant.name);
  }
  const kept = mutants.flatMap(({ name }) => rows.get(name) ?? []);
  const table = [
    '| rule | name | the mutated member | seen in | checker | caught by | seed | CPU s |',
    '| --- | --- | --- | --- | --- | --- | --: | --: |',
    ...kept,
  ];
  const text = `${readme.slice(0, from)}${begin}\n\n${sum(kept)}\n\n${table.join('\n')}\n\n${readme.slice(to)}`;
  const { code, errors } = await format('README.md', text, { printWidth: 100 });
  if (errors[0] !== undefined) throw new Error(`cannot format the README: ${errors[0].message}`);
  return code;
}

/** Returns the README's table rows by mutant name. */
export function rowsOf(readme: string): Map<string, string> {
  const rows = readme
    .slice(readme.indexOf(begin), readme.indexOf(end))
    .matchAll(/^\|.*`(.+?)`.*$/gm);
  return new Map([...rows].map(([line, name = '']) => [name, line]));
}

export function median(numbers: readonly number[]): number {
  return [...numbers].sort((a, b) => a - b)[Math.floor(numbers.length / 2)] ?? 0;
}

function row({ mutant, found, seed, cpuMs }: Verdict): string {
  const { rule, name, does, seenIn = '', judge = 'cluster' } = mutant;
  const seconds = (cpuMs / 1_000).toFixed(1);
  const cells = [rule, `\`${name}\``, does, seenIn, judge, found, seed ?? '', seconds];
  return `| ${cells.map((cell) => String(cell).replaceAll('|', '\\|')).join(' | ')} |`;
}

function sum(rows: readonly string[]): string {
  const times = rows.map((line) => Number(line.split('|').at(-2)));
  return (
    `All ${rows.length} mutants were caught. CPU time per mutant: ` +
    `median ${median(times).toFixed(1)} s, maximum ${Math.max(0, ...times).toFixed(1)} s.`
  );
}
