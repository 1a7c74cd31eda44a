// Detects a request for help, which needs no cluster, and selects the help text.
import { groups } from './command-table.js';
import { EtcdctlExitError } from './context.js';
import type { ParsedCommandLine } from './flags.js';
import { commandHelp, globalHelp } from './help.js';

/**
 * Returns the global or command help that `--help` or `help` requests, or undefined if the command
 * line requests none.
 */
export function requestedHelp({
  global,
  command,
  flags,
  args,
}: ParsedCommandLine): string | undefined {
  if (global.has('help') || command === '') return globalHelp();
  if (command === 'help' || command === 'h') {
    const [topic] = args;
    if (topic === undefined) return globalHelp();
    const text = commandHelp(topic);
    if (text === undefined) throw noSuchTopicError(topic);
    return text;
  }
  const [group = '', subcommand] = command.split(' ');
  if (
    groups[group] !== undefined &&
    (subcommand === undefined || subcommand === 'help' || subcommand === 'h')
  ) {
    return commandHelp(args[0] === undefined ? group : `${group} ${args[0]}`);
  }
  return flags.has('help') ? commandHelp(command) : undefined;
}

export function noSuchTopicError(command: string): EtcdctlExitError {
  return new EtcdctlExitError(3, `No help topic for '${command.split(' ').at(-1) ?? ''}'\n`);
}
