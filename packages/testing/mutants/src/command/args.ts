// Parses the command line into a `Command`. An invalid argument is an error, never silently ignored.
import { parseArgs } from 'node:util';
import { parseArgsErrorMessage } from '@corral/kit';
import { failoverSet } from '../catalog/index.js';
import type { Bug, Mutant, SuiteBug } from '../catalog/mutant.js';
import { stackBugs } from '../catalog/stack.js';
import { controlName } from '../live/run-live.js';
import type { LiveSettings } from '../live/run-live.js';
import { readBugFile } from './bug-file.js';

export type Command = {
  readonly selected: readonly Mutant[];
  readonly jobs: number;
  /** The CPU time limit for each mutant. */
  readonly budgetSeconds: number;
  readonly output: 'text' | 'json';
};

/** A command with `--against`. */
export type LiveCommand = LiveSettings &
  Pick<Command, 'jobs' | 'output'> & {
    readonly bugs: readonly Bug[];
    /** Whether to run the unmodified code too. */
    readonly hasControl: boolean;
  };

type ParseResult =
  | { readonly kind: 'live-command'; readonly command: LiveCommand }
  | { readonly kind: 'command'; readonly command: Command }
  | { readonly kind: 'coverage'; readonly seeds: readonly number[] }
  | { readonly kind: 'help' }
  | { readonly kind: 'list'; readonly selected: readonly (Mutant | SuiteBug)[] }
  | { readonly kind: 'usage-error'; readonly message: string };

const failoverSetName = 'failover';
const stackSetName = 'stack';

export const usage = `corral-mutants: introduce known bugs (mutants) into Corral, and check that the tests catch them

Usage:
  corral-mutants           Run all mutants of the store
  corral-mutants NAME...   Run the mutants with these names or rules, such as vote-before-save R20 S9
  corral-mutants --against suite|check [NAME...]
                           Run the failover suite, or a default corral check run, on nodes that have
                           the bug (default NAME: failover, and for the suite also stack)
  corral-mutants --coverage [--seed N] [--runs N]
                           List the code of the store and the proxy that corral check run --fresh
                           does not execute with any of these seeds

Special names:
  failover     The ${failoverSet.length} mutants by which the suite and the check are measured
  stack        With --against suite: ${stackBugs.length} bugs in cloudinit, fleet, locksmith, flannel and the store
  none         With --against: the unmodified code, to count false alarms

Options:
  --list       List each mutant's rule, name and bug, and any real system that had that bug
  --jobs J     Number of mutants to run in parallel (default: 1)
  --budget S   CPU time limit for each mutant, in seconds (default: 600)
  -o json      Print the results to stdout as JSON
  -h, --help   Show this help

Options with --against:
  --runs N     Run up to N times. A bug counts if most runs catch it (default: 1)
  --fresh      Run corral check run --fresh, which boots its own cluster. Makes all --runs, with
               consecutive seeds
  --seed N     With --fresh: the seed of the first run (default: 1)
  --bugs FILE  Take the bugs from a JSON file instead of the catalog: [{ name, file, from, to, also }]
  --tests TEXT Run only the files of the suite whose path contains TEXT (repeatable)
  --out DIR    Keep the output, timelines and logs of each run in DIR

Outcomes:
  caught       The expected invariant or test failed
  otherwise    Something else failed
  survived     Nothing failed

Outcomes with --against:
  caught       A test failed, or the check's verdict was FAIL (false-alarm for none)
  survived     The suite or the check passed (passed for none)
  undecided    The check's verdict was UNDECIDED
  no-build     The code does not compile
  no-boot      A default cluster does not boot
  error        The suite or the check ended without a verdict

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
  const { values, positionals } = parseOptions(args);
  if (values.help) return { kind: 'help' };
  if (values.coverage) return { kind: 'coverage', seeds: parseCoverageSeeds(args) };
  const { output, against } = values;
  if (values.fresh && against !== 'check') throw new Error('--fresh needs --against check');
  if (values.seed !== undefined && !values.fresh) throw new Error('--seed needs --fresh');
  const misplacedOption = (
    against === undefined
      ? (['runs', 'bugs', 'tests', 'out'] as const)
      : (['budget', 'list'] as const)
  ).find((name) => values[name] !== undefined && values[name] !== false);
  if (misplacedOption !== undefined) {
    const rule = against === undefined ? 'needs' : 'cannot be used with';
    throw new Error(`--${misplacedOption} ${rule} --against suite or --against check`);
  }
  const catalog = [...mutants, ...stackBugs];
  if (values.list) return { kind: 'list', selected: selectMutants(positionals, catalog) };
  if (output !== 'text' && output !== 'json') {
    throw new Error(`unknown output "${output}". Choose one of: text, json`);
  }
  const jobs = parsePositiveInteger('jobs', values.jobs);
  if (against !== undefined) {
    const hasControl = positionals.includes(controlName);
    const settings = parseLiveSettings(values);
    const bugs = selectLiveBugs(positionals, values.bugs, against === 'suite' ? catalog : mutants);
    const command = { ...settings, bugs, hasControl, jobs, output } as const;
    return { kind: 'live-command', command };
  }
  const command = {
    selected: selectMutants(positionals, mutants),
    jobs,
    budgetSeconds: parsePositiveInteger('budget', values.budget ?? '600'),
    output,
  } as const;
  return { kind: 'command', command };
}

function parseOptions(args: readonly string[]) {
  return parseArgs({
    args: [...args],
    allowPositionals: true,
    options: {
      jobs: { type: 'string', default: '1' },
      budget: { type: 'string' },
      list: { type: 'boolean', default: false },
      coverage: { type: 'boolean', default: false },
      against: { type: 'string' },
      runs: { type: 'string' },
      fresh: { type: 'boolean', default: false },
      seed: { type: 'string' },
      bugs: { type: 'string' },
      tests: { type: 'string', multiple: true },
      out: { type: 'string' },
      output: { type: 'string', short: 'o', default: 'text' },
      help: { type: 'boolean', short: 'h', default: false },
    },
  });
}

/** Parses `args` again, to reject the names and options that do not apply to `--coverage`. */
function parseCoverageSeeds(args: readonly string[]): readonly number[] {
  const number = { type: 'string', default: '1' } as const;
  const options = { coverage: { type: 'boolean' }, seed: number, runs: number } as const;
  const { values } = parseArgs({ args: [...args], options });
  const firstSeed = parsePositiveInteger('seed', values.seed);
  return Array.from({ length: parsePositiveInteger('runs', values.runs) }, (_, i) => firstSeed + i);
}

function parseLiveSettings(values: ReturnType<typeof parseOptions>['values']): LiveSettings {
  const { against, runs = '1', tests: testFilters = [], out: outDir } = values;
  if (against !== 'suite' && against !== 'check')
    throw new Error(`--against must be suite or check, not "${against ?? ''}"`);
  if (against === 'check' && testFilters.length > 0)
    throw new Error('--tests needs --against suite');
  const firstSeed = parsePositiveInteger('seed', values.seed ?? '1');
  const fresh = values.fresh ? { firstSeed } : undefined;
  return { against, runs: parsePositiveInteger('runs', runs), fresh, testFilters, outDir };
}

function selectLiveBugs(
  args: readonly string[],
  bugFile: string | undefined,
  mutants: readonly (Mutant | SuiteBug)[],
): readonly Bug[] {
  const names = args.filter((arg) => arg !== controlName);
  if (bugFile === undefined) {
    if (args.length === 0)
      return mutants.filter((bug) => 'story' in bug || failoverSet.includes(bug.name));
    return names.length === 0 ? [] : selectMutants(names, mutants);
  }
  const bugs = readBugFile(bugFile, [controlName]);
  const bugNames = bugs.map(({ name }) => name);
  const unknownName = names.find((name) => !bugNames.includes(name));
  if (unknownName !== undefined)
    throw new Error(`${bugFile} has no bug "${unknownName}". Choose from: ${bugNames.join(', ')}`);
  return names.length === 0 ? bugs : bugs.filter(({ name }) => names.includes(name));
}

function matches(arg: string, bug: Mutant | SuiteBug): boolean {
  if (arg === bug.name) return true;
  if ('story' in bug) return arg === stackSetName;
  return arg === bug.rule || (arg === failoverSetName && failoverSet.includes(bug.name));
}

function selectMutants<T extends Mutant | SuiteBug>(
  args: readonly string[],
  mutants: readonly T[],
): readonly T[] {
  if (args.length === 0) return mutants;
  for (const arg of args) {
    if (mutants.some((mutant) => matches(arg, mutant))) continue;
    if (arg === controlName) throw new Error(`"${arg}" needs --against suite or --against check`);
    if (stackBugs.some((bug) => matches(arg, bug)))
      throw new Error(`"${arg}" needs --against suite`);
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
