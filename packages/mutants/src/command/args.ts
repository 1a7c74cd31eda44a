// Parses the command line into a `Command`. An invalid argument is an error, never silently ignored.
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage } from '@corral/kit';
import type { Mutant } from '../catalog/mutant.js';

export type Command = {
  readonly selected: readonly Mutant[];
  readonly jobs: number;
  /** The CPU time limit for each mutant. */
  readonly budgetSeconds: number;
  readonly update: boolean;
  readonly output: 'text' | 'json';
};

export type ParseResult =
  | { readonly kind: 'command'; readonly command: Command }
  | { readonly kind: 'help' }
  | { readonly kind: 'list'; readonly selected: readonly Mutant[] }
  | { readonly kind: 'usage-error'; readonly message: string };

export const usage = `corral-mutants: introduce known bugs (mutants) into Corral's etcd, and check that the tests catch them

Usage:
  corral-mutants           Run all mutants
  corral-mutants NAME...   Run the mutants with these names or rules, such as vote-before-save R20 S9

Options:
  --list       List each mutant's rule, name and bug without running it
  --jobs J     Number of mutants to run in parallel (default: 1)
  --budget S   CPU time limit for each mutant, in seconds (default: 600)
  --update     Write the results to the table in packages/mutants/README.md
  -o json      Print the results to stdout as JSON
  -h, --help   Show this help

Outcomes:
  caught       The expected invariant or test failed
  otherwise    Something else failed
  survived     Nothing failed

Exit codes:
  0   All mutants were caught
  1   Some mutants were not caught
  2   Invalid arguments
  8   A mutant no longer matches the source code
  9   The unmodified code fails too
`;

export function parseCommand(args: readonly string[], mutants: readonly Mutant[]): ParseResult {
  try {
    return parse(args, mutants);
  } catch (error) {
    return { kind: 'usage-error', message: parseArgsErrorMessage(error) };
  }
}

function parse(args: readonly string[], mutants: readonly Mutant[]): ParseResult {
  const { values, positionals } = parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      jobs: { type: 'string', default: '1' },
      budget: { type: 'string', default: '600' },
      update: { type: 'boolean', default: false },
      list: { type: 'boolean', default: false },
      output: { type: 'string', short: 'o', default: 'text' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
  if (values.help) return { kind: 'help' };
  if (values.list) return { kind: 'list', selected: selectMutants(positionals, mutants) };
  const { output, update } = values;
  if (output !== 'text' && output !== 'json') {
    throw new Error(`unknown output "${output}". Choose one of: text, json`);
  }
  const command = {
    selected: selectMutants(positionals, mutants),
    jobs: parsePositiveInteger('jobs', values.jobs),
    budgetSeconds: parsePositiveInteger('budget', values.budget),
    update,
    output,
  } as const;
  return { kind: 'command', command };
}

function selectMutants(args: readonly string[], mutants: readonly Mutant[]): readonly Mutant[] {
  if (args.length === 0) return mutants;
  const matches = (arg: string, { name, rule }: Mutant): boolean => arg === name || arg === rule;
  for (const arg of args) {
    if (mutants.some((mutant) => matches(arg, mutant))) continue;
    const similarNames = mutants.filter(({ name }) => name.includes(arg)).map(({ name }) => name);
    const hint =
      similarNames.length === 0
        ? 'Run corral-mutants --list to see all of them.'
        : `Did you mean ${similarNames.join(' or ')}?`;
    throw new Error(`no mutant has the name or rule "${arg}". ${hint}`);
  }
  return mutants.filter((mutant) => args.some((arg) => matches(arg, mutant)));
}

function parsePositiveInteger(name: string, text: string): number {
  const value = Number(text);
  if (Number.isInteger(value) && value >= 1) return value;
  throw new Error(`--${name} must be an integer of at least 1, not "${text}"`);
}
