// Suggests known commands and options that resemble a mistyped one.
import { editDistance } from '@corral/kit';
import type { Command } from 'commander';
import type { Context } from '../context/context.js';
import { suggestEquivalentCommand, toCommandLine, suggestEquivalentOption } from './equivalents.js';
import { findSubcommand } from './normalize.js';

const suggestionsMax = 3;

/**
 * Returns up to three candidates that start with `input`, shortest first. If there are none,
 * returns those within a few typos, closest first. Leading dashes are ignored.
 */
export function findSimilar(input: string, candidates: readonly string[]): readonly string[] {
  const typed = stripDashes(input);
  const prefixMatches = candidates.filter(
    (candidate) => typed !== '' && stripDashes(candidate).startsWith(typed),
  );
  if (prefixMatches.length > 0)
    return prefixMatches.sort((a, b) => a.length - b.length).slice(0, suggestionsMax);
  // Allow fewer typos in short words. Also require a candidate to start with one of the first two typed
  // letters, because the first letter is rarely mistyped.
  const limit = Math.max(1, Math.floor(typed.length / 3));
  return candidates
    .filter((candidate) => typed.slice(0, 2).includes(stripDashes(candidate).slice(0, 1)))
    .map((candidate) => ({ candidate, distance: typoDistance(typed, stripDashes(candidate)) }))
    .filter(({ distance }) => distance <= limit)
    .sort((a, b) => a.distance - b.distance)
    .slice(0, suggestionsMax)
    .map(({ candidate }) => candidate);
}

/** Returns a hint such as "Did you mean start or stop?", or undefined if nothing is similar. */
export function didYouMean(input: string, candidates: readonly string[]): string | undefined {
  const matches = findSimilar(input, candidates);
  return matches.length === 0 ? undefined : `Did you mean ${matches.join(' or ')}?`;
}

/**
 * Appends a "Did you mean" hint to commander's message about an unknown command or option. The hint
 * is Corral's equivalent of another tool's command, or a similar name. A subcommand typed without
 * its group is completed: `kill leader` becomes `fault kill leader`.
 */
export async function withSuggestion(
  message: string,
  command: Command,
  args: readonly string[],
  context: Context,
): Promise<string> {
  // `corral ls /key` was probably meant as `etcdctl ls`, which lists keys.
  if (/^too many arguments for 'ls'/.test(message) && command.parent?.parent === null) {
    const equivalent = await suggestEquivalentCommand(args, context);
    return equivalent === undefined ? message : `${message} ${equivalent}`;
  }
  const [, kind, typed = ''] = /^unknown (command|option) '([^'=]*)/.exec(message) ?? [];
  if (kind === undefined) return message;
  const hint =
    kind === 'option'
      ? (suggestEquivalentOption(command.name(), typed, args) ??
        didYouMean(typed, longOptionNames(command)))
      : await suggestCommand(typed, command, args, context);
  return hint === undefined ? message : `${message}. ${hint}`;
}

async function suggestCommand(
  typed: string,
  command: Command,
  args: readonly string[],
  context: Context,
): Promise<string | undefined> {
  // `corral check` tests clusters. With a file name, the user probably meant `cloud-config check`.
  if (command.name() === 'check' && /\.(ya?ml|txt)$/.test(typed)) {
    return `Did you mean: corral cloud-config ${toCommandLine(args)}`;
  }
  const equivalent =
    command.parent === null ? await suggestEquivalentCommand(args, context) : undefined;
  if (equivalent !== undefined) return equivalent;
  const rest = args.slice(args.indexOf(typed) + 1);
  const fullCommands = command.commands.flatMap((group) => {
    const subcommand = findSubcommand(group, typed);
    return subcommand === undefined || !isVisible(subcommand, group)
      ? []
      : [`corral ${toCommandLine([group.name(), subcommand.name(), ...rest])}`];
  });
  if (fullCommands.length > 0) return `Did you mean: ${fullCommands.sort().join(', or: ')}`;
  const names = command.commands
    .filter((subcommand) => isVisible(subcommand, command))
    .map((subcommand) => subcommand.name());
  return didYouMean(typed, names);
}

/**
 * Whether the help of `group` lists `command`. Hidden commands exist only to explain an error, and must not
 * be suggested.
 */
function isVisible(command: Command, group: Command): boolean {
  return group.createHelp().visibleCommands(group).includes(command);
}

function longOptionNames(command: Command): readonly string[] {
  return ['--help', ...command.options.flatMap(({ long }) => long ?? [])];
}

function stripDashes(input: string): string {
  return input.replace(/^--?/, '');
}

/**
 * Returns the edit distance between what the user typed and a candidate. Input of four or more characters may
 * be abbreviated as well as mistyped, so it is also compared with the candidate's prefix.
 */
function typoDistance(typed: string, candidate: string): number {
  const fullDistance = editDistance(typed, candidate);
  if (typed.length < 4) return fullDistance;
  return Math.min(fullDistance, editDistance(typed, candidate.slice(0, typed.length)));
}
