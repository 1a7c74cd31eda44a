// Finds where another program's arguments start on a command line, as in
// `exec NODE -n NAME -- CMD ARGS`.
import type { Command } from 'commander';

/**
 * Inserts `--` between Corral's arguments and those of the child program, unless there is one
 * already. The child's arguments start at the first positional that the command does not take
 * itself, so Corral's options may appear anywhere before that. Applies only to commands whose last
 * argument is `<command...>` or `[command...]`.
 */
export function delimitChildArgs(program: Command, args: readonly string[]): readonly string[] {
  const command = program.commands.find((candidate) => candidate.name() === args[0]);
  const lastArgument = command?.registeredArguments.at(-1);
  if (command === undefined || lastArgument?.name() !== 'command') return args;
  let remainingPositionals = command.registeredArguments.length - 1;
  for (let i = 1; i < args.length; i += 1) {
    const arg = args[i] ?? '';
    if (arg === '--') return args;
    if (arg.startsWith('-') && arg !== '-') {
      if (takesNextArg(command, arg)) i += 1;
    } else if (remainingPositionals > 0) remainingPositionals -= 1;
    else return [...args.slice(0, i), '--', ...args.slice(i)];
  }
  return args;
}

/**
 * Whether `arg` is an option whose value is the next argument. True for `-n NAME` and `--name NAME`. False
 * for `-nNAME`, `--name=NAME` and boolean flags.
 */
function takesNextArg(command: Command, arg: string): boolean {
  const option = command.options.find(
    (candidate) => candidate.short === arg || candidate.long === arg,
  );
  return option?.required === true;
}
