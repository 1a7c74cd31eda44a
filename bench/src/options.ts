// The command line of the benchmarks.
import { parseArgs } from 'node:util';
import { argumentsMessage } from '@corral/kit';
import type { Row } from './row.js';
import { rows } from './rows.js';

export type BenchOptions = {
  readonly kind: 'rows' | 'components' | 'slowest' | 'trace' | 'files';
  readonly rows: readonly Row[];
  readonly rounds: number;
  readonly seconds: number;
  readonly scale: number;
  /** A commit of this repository to compare with, instead of etcd. */
  readonly against: string | undefined;
  /** Fails when CPU time a request grew by more than this share. */
  readonly tolerance: number | undefined;
  readonly json: boolean;
  /** A folder for the results. */
  readonly write: string | undefined;
};

export const usage = `npm run bench -- [ROW...] [options]

Measures three members of Corral's store beside three of the newest etcd on PATH, in turn, and prints medians
and ratios. Rows of the v2 API need an etcd up to 3.5. Without ROW, all that take less than a minute:
${rows.map(({ id, what, long }) => `  ${id.padEnd(12)} ${what}${long === true ? ' (minutes)' : ''}`).join('\n')}
  components   the parts of a member alone, without etcd

  --all               the long rows, too
  --rounds N          turns of each side (7)
  --seconds N         load in one turn (3)
  --scale S           share of the full size for rows that fill a store or repeat (1)
  --against COMMIT    beside our own store of that commit, instead of etcd
  --tolerance PERCENT fail when a request needs so much more CPU time than theirs, twice measured
  --slowest           for v3-put alone: where the slowest hundredth waits in Corral's members, and why
  --trace             for v3-put alone: the call stacks of one Put from socket to socket
  --files             for v3-put alone: all files and functions that run for a Put
  -o json             one object on stdout instead of a table
  --write FOLDER      writes results.json, results.md and results.svg there; rows that are not
                      played stay as they are

Exit codes: 0 measured, 2 usage, 5 a program is missing, 9 slower than --tolerance allows.
`;

/** Throws an error with a message for people. */
export function readOptions(words: readonly string[]): BenchOptions | 'help' {
  const { values, positionals } = parseArgs({
    args: [...words],
    allowPositionals: true,
    options: {
      all: { type: 'boolean', default: false },
      slowest: { type: 'boolean', default: false },
      trace: { type: 'boolean', default: false },
      files: { type: 'boolean', default: false },
      rounds: { type: 'string', default: '7' },
      seconds: { type: 'string', default: '3' },
      scale: { type: 'string', default: '1' },
      against: { type: 'string' },
      tolerance: { type: 'string' },
      output: { type: 'string', short: 'o', default: 'table' },
      write: { type: 'string' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return 'help';
  const { output, tolerance } = values;
  if (output !== 'table' && output !== 'json') throw new Error(`-o ${output}: it is table or json`);
  const parts = positionals.includes('components');
  if (parts && positionals.length > 1) throw new Error('components: it is measured alone');
  const looks = (['slowest', 'trace', 'files'] as const).filter((name) => values[name]);
  const [look] = looks;
  if (looks.length > 1) throw new Error(`--${look} and --${looks[1]}: it is one or the other`);
  if (look !== undefined && positionals.join() !== 'v3-put') {
    throw new Error(`--${look}: it is for the row v3-put alone`);
  }
  return {
    kind: look ?? (parts ? 'components' : 'rows'),
    rows: parts ? [] : chosen(positionals, values.all),
    rounds: whole('--rounds', values.rounds),
    seconds: whole('--seconds', values.seconds),
    scale: positive('--scale', values.scale),
    against: values.against,
    tolerance: tolerance === undefined ? undefined : positive('--tolerance', tolerance) / 100,
    json: output === 'json',
    write: values.write,
  };
}

function chosen(ids: readonly string[], all: boolean): readonly Row[] {
  if (ids.length === 0) return rows.filter(({ long }) => all || long !== true);
  return ids.map((id) => {
    const row = rows.find((one) => one.id === id);
    if (row !== undefined) return row;
    const known = rows.map((one) => one.id).join(' ');
    throw new Error(`no such row: ${id}. There are: ${known} components`);
  });
}

function positive(name: string, text: string): number {
  const number = Number(text);
  if (text.trim() !== '' && Number.isFinite(number) && number > 0) return number;
  throw new Error(`${name} ${text}: it is a number above 0`);
}

function whole(name: string, text: string): number {
  const number = positive(name, text);
  if (Number.isInteger(number)) return number;
  throw new Error(`${name} ${text}: it is a whole number`);
}

/** What was wrong with the words, and where to read on. */
export function usageError(error: unknown): string {
  return `${argumentsMessage(error)}\nnpm run bench -- --help tells more\n`;
}
