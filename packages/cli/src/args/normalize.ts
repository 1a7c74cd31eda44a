// Normalizes a command line into the order and spelling that the command tree expects.
import type { Command } from 'commander';

export function findSubcommand(group: Command, name: string): Command | undefined {
  return group.commands.find(
    (subcommand) => subcommand.name() === name || subcommand.aliases().includes(name),
  );
}

/**
 * Rewrites `-n second status` to `status -n second`, `nodes` to `node ls`, and `--version` or a
 * lone `-v` or `-V` to `version`. Other command lines are unchanged.
 */
export function normalizeArgs(program: Command, args: readonly string[]): readonly string[] {
  const [first = '', second = ''] = args;
  if (first === '--version' || (['-v', '-V'].includes(first) && args.length === 1)) {
    return ['version', ...args.slice(1)];
  }
  const optionCount = countLeadingOptionArgs(program, args);
  if (optionCount > 0 && optionCount < args.length) {
    const rest = args.slice(optionCount);
    const depth = Math.max(1, commandDepth(program, rest));
    return [...rest.slice(0, depth), ...args.slice(0, optionCount), ...rest.slice(depth)];
  }
  const group = program.commands.find((subcommand) => `${subcommand.name()}s` === first);
  const list = group && findSubcommand(group, 'ls');
  if (group === undefined || list === undefined) return args;
  const hasSubcommand = findSubcommand(group, second) !== undefined;
  return [group.name(), ...(hasSubcommand ? [] : [list.name()]), ...args.slice(1)];
}

/**
 * Counts the options and option values before the command name. Returns 0 if they include `-h`,
 * `--help` or `--`.
 */
function countLeadingOptionArgs(program: Command, args: readonly string[]): number {
  const valueOptions = new Set(
    program.commands
      .flatMap((subcommand) => [subcommand, ...subcommand.commands])
      .flatMap(({ options }) => options.filter((option) => option.required))
      .flatMap(({ short, long }) => [short, long]),
  );
  let i = 0;
  while (args[i]?.startsWith('-') === true) {
    if (['-h', '--help', '--'].includes(args[i] ?? '')) return 0;
    i += valueOptions.has(args[i]) ? 2 : 1;
  }
  return i;
}

/** Counts the leading arguments that name a command or subcommand, for example 2 for `check run`. */
function commandDepth(program: Command, args: readonly string[]): number {
  let command: Command | undefined = program;
  for (const [i, arg] of args.entries()) {
    command = findSubcommand(command, arg);
    if (command === undefined) return i;
  }
  return args.length;
}
