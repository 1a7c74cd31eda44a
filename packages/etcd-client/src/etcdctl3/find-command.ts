// Finds the command in a v3 command line.
import { etcdctl } from './command-set.js';
import type { CommandSet } from './command-set.js';
import type { Flag } from './flags.js';

/**
 * Returns the command that the leading arguments name, and the remaining arguments. An unambiguous
 * prefix of a name is accepted.
 */
export function findCommand(
  given: readonly string[],
  { commands, groups, globalFlags }: CommandSet = etcdctl,
): {
  readonly name: string;
  readonly rest: readonly string[];
} {
  const known = [...new Set(Object.keys(commands).map((name) => name.split(' ')[0] ?? ''))];
  const first = wordAt(given, 0, globalFlags);
  const group = first === undefined ? undefined : meant(given[first] ?? '', known);
  if (first === undefined || group === undefined) return { name: '', rest: given };
  const rest = given.filter((_, at) => at !== first);
  if (groups[group] === undefined) return { name: group, rest };
  const parts = Object.keys(commands).flatMap((name) => {
    return name.startsWith(`${group} `) ? [name.slice(group.length + 1)] : [];
  });
  const second = wordAt(rest, first, globalFlags);
  const part = second === undefined ? undefined : meant(rest[second] ?? '', parts);
  if (part === undefined) return { name: group, rest };
  return { name: `${group} ${part}`, rest: rest.filter((_, at) => at !== second) };
}

/** Returns the index of the first argument at or after `from` that is neither a flag nor a flag's value. */
function wordAt(
  words: readonly string[],
  from: number,
  globalFlags: readonly Flag[],
): number | undefined {
  for (let at = from; at < words.length; at += 1) {
    const word = words[at] ?? '';
    if (word === '--') return undefined;
    if (!word.startsWith('-')) return at;
    const flag = globalFlags.find(({ name, short }) => {
      return word === `--${name}` || (short !== undefined && word === `-${short}`);
    });
    if (flag !== undefined && flag.kind !== 'bool') at += 1;
  }
  return undefined;
}

function meant(word: string, names: readonly string[]): string | undefined {
  if (word === '' || names.includes(word)) return word === '' ? undefined : word;
  const possible = names.filter((name) => name.startsWith(word));
  return possible.length === 1 ? possible[0] : undefined;
}
