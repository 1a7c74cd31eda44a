// Finds the command in a v3 command line.
import { etcdctl } from './command-set.js';
import type { CommandSet } from './command-set.js';
import type { Flag } from './flags.js';

/**
 * Returns the command that the leading arguments name, and the remaining arguments. An unambiguous
 * prefix of a name is accepted.
 */
export function findCommand(
  argv: readonly string[],
  { commands, groups, globalFlags }: CommandSet = etcdctl,
): {
  readonly name: string;
  readonly rest: readonly string[];
} {
  const topLevelNames = [...new Set(Object.keys(commands).map((name) => name.split(' ')[0] ?? ''))];
  const firstIndex = findPositional(argv, 0, globalFlags);
  const group =
    firstIndex === undefined
      ? undefined
      : resolveAbbreviation(argv[firstIndex] ?? '', topLevelNames);
  if (firstIndex === undefined || group === undefined) return { name: '', rest: argv };
  const rest = argv.filter((_, index) => index !== firstIndex);
  if (groups[group] === undefined) return { name: group, rest };
  const subcommands = Object.keys(commands).flatMap((name) => {
    return name.startsWith(`${group} `) ? [name.slice(group.length + 1)] : [];
  });
  const secondIndex = findPositional(rest, firstIndex, globalFlags);
  const subcommand =
    secondIndex === undefined
      ? undefined
      : resolveAbbreviation(rest[secondIndex] ?? '', subcommands);
  if (subcommand === undefined) return { name: group, rest };
  return { name: `${group} ${subcommand}`, rest: rest.filter((_, index) => index !== secondIndex) };
}

/** Returns the index of the first argument at or after `from` that is neither a flag nor a flag's value. */
function findPositional(
  args: readonly string[],
  from: number,
  globalFlags: readonly Flag[],
): number | undefined {
  for (let index = from; index < args.length; index += 1) {
    const arg = args[index] ?? '';
    if (arg === '--') return undefined;
    if (!arg.startsWith('-')) return index;
    const flag = globalFlags.find(({ name, short }) => {
      return arg === `--${name}` || (short !== undefined && arg === `-${short}`);
    });
    if (flag !== undefined && flag.kind !== 'bool') index += 1;
  }
  return undefined;
}

function resolveAbbreviation(arg: string, names: readonly string[]): string | undefined {
  if (arg === '' || names.includes(arg)) return arg === '' ? undefined : arg;
  const matches = names.filter((name) => name.startsWith(arg));
  return matches.length === 1 ? matches[0] : undefined;
}
