// Parses the command line of `npm run bench`.
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage } from '@corral/kit';
import type { Benchmark } from './harness/benchmark.js';
import { allBenchmarks } from './benchmarks/all.js';

export type BenchOptions = {
  readonly kind: 'rows' | 'components' | 'slowest' | 'trace';
  readonly benchmarks: readonly Benchmark[];
  readonly rounds: number;
  readonly seconds: number;
  readonly scale: number;
  /** A commit of this repository, or the directory of a built clone, to compare with instead of etcd. */
  readonly against: string | undefined;
  /** The run fails if the CPU time per request exceeds the other side's by more than this fraction. */
  readonly tolerance: number | undefined;
  readonly json: boolean;
  readonly outputDir: string | undefined;
};

export const usage = `npm run bench -- [ROW...] [options]

Benchmarks three members of Corral's store against three members of the newest etcd on PATH, in alternating rounds,
and prints medians and ratios. The v2 rows need etcd 3.5 or older. Without ROW, runs all rows that take under a minute.
${allBenchmarks.map((benchmark) => `  ${benchmark.id.padEnd(16)} ${benchmark.description}${formatUsageNote(benchmark)}`).join('\n')}
  components       microbenchmarks of the parts of a member, without etcd

  --all               also run the rows that take minutes
  --rounds N          number of rounds for each side (7)
  --seconds N         duration of the load in each round (3)
  --scale S           fraction of the full size, for rows that fill a store or repeat (1)
  --against COMMIT    compare with Corral at that commit, or in the directory of a built clone, instead of etcd
  --tolerance PERCENT fail if a request needs this much more CPU time than on the other side, in two measurements
  --slowest           v3-put only: show where the slowest 1 % of requests wait inside Corral's members
  --trace             v3-put only: print the call stacks of one Put, from socket to socket
  -o json             print one JSON object instead of a table
  --write DIRECTORY   write results.json, results.md and results.svg there

Exit codes: 0 success, 2 usage error, 5 a program is missing, 9 slower than --tolerance allows.
`;

function formatUsageNote({ isLong, isHuge }: Benchmark): string {
  if (isHuge === true) return ' (over 20 GB of memory; not part of --all)';
  return isLong === true ? ' (minutes)' : '';
}

/** Throws a user-facing error if the arguments are invalid. */
export function parseOptions(args: readonly string[]): BenchOptions | 'help' {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      all: { type: 'boolean', default: false },
      slowest: { type: 'boolean', default: false },
      trace: { type: 'boolean', default: false },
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
  if (output !== 'table' && output !== 'json')
    throw new Error(`-o ${output}: expected table or json`);
  const isComponents = positionals.includes('components');
  if (isComponents && positionals.length > 1)
    throw new Error('components: cannot be combined with other rows');
  const probeModes = (['slowest', 'trace'] as const).filter((name) => values[name]);
  const [probeMode] = probeModes;
  if (probeModes.length > 1)
    throw new Error(`--${probeMode} and --${probeModes[1]}: use only one of them`);
  if (probeMode !== undefined && positionals.join() !== 'v3-put') {
    throw new Error(`--${probeMode}: works only with the row v3-put`);
  }
  return {
    kind: probeMode ?? (isComponents ? 'components' : 'rows'),
    benchmarks: isComponents ? [] : selectBenchmarks(positionals, values.all),
    rounds: parsePositiveInteger('--rounds', values.rounds),
    seconds: parsePositiveInteger('--seconds', values.seconds),
    scale: parsePositive('--scale', values.scale),
    against: values.against,
    tolerance: tolerance === undefined ? undefined : parsePositive('--tolerance', tolerance) / 100,
    json: output === 'json',
    outputDir: values.write,
  };
}

function selectBenchmarks(ids: readonly string[], all: boolean): readonly Benchmark[] {
  if (ids.length === 0)
    return allBenchmarks.filter(({ isLong, isHuge }) => (all ? isHuge : isLong) !== true);
  return ids.map((id) => {
    const benchmark = allBenchmarks.find((candidate) => candidate.id === id);
    if (benchmark !== undefined) return benchmark;
    const allIds = allBenchmarks.map((candidate) => candidate.id).join(' ');
    throw new Error(`no such row: ${id}. Available rows: ${allIds} components`);
  });
}

function parsePositive(name: string, text: string): number {
  const number = Number(text);
  if (text.trim() !== '' && Number.isFinite(number) && number > 0) return number;
  throw new Error(`${name} ${text}: expected a number above 0`);
}

function parsePositiveInteger(name: string, text: string): number {
  const number = parsePositive(name, text);
  if (Number.isInteger(number)) return number;
  throw new Error(`${name} ${text}: expected a whole number`);
}

export function formatUsageError(error: unknown): string {
  return `${parseArgsErrorMessage(error)}\nSee npm run bench -- --help\n`;
}
