// Detects a request for help, which needs no cluster, and selects the help text.
import { groups } from './command-table.js';
import { EtcdctlExit } from './context.js';
import type { Parsed } from './flags.js';
import { commandHelp, globalHelp } from './help.js';

/**
 * Returns the global or command help that `--help` or `help` requests, or undefined if the command
 * line requests none.
 */
export function wantedHelp({ global, command, flags, words }: Parsed): string | undefined {
  if (global.has('help') || command === '') return globalHelp();
  if (command === 'help' || command === 'h') {
    const [topic] = words;
    if (topic === undefined) return globalHelp();
    const text = commandHelp(topic);
    if (text === undefined) throw noSuchTopic(topic);
    return text;
  }
  const [group = '', subcommand] = command.split(' ');
  if (
    groups[group] !== undefined &&
    (subcommand === undefined || subcommand === 'help' || subcommand === 'h')
  ) {
    return commandHelp(words[0] === undefined ? group : `${group} ${words[0]}`);
  }
  return flags.has('help') ? commandHelp(command) : undefined;
}

export function noSuchTopic(command: string): EtcdctlExit {
  return new EtcdctlExit(3, `No help topic for '${command.split(' ').at(-1) ?? ''}'\n`);
}
