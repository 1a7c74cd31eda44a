// Detects a request for help, which needs no cluster, and generates the help texts from the command
// table, in etcdctl's layout.
import { formatHelpColumns } from '@corral/kit';
import { commands, globalFlags, commandGroups } from './command-table.js';
import type { Command, Flag } from './command-table.js';
import { EtcdctlExitError } from './context.js';
import type { ParsedCommandLine } from './flags.js';

export const version = '2.3.8';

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
    commandGroups[group] !== undefined &&
    (subcommand === undefined || subcommand === 'help' || subcommand === 'h')
  ) {
    return commandHelp(args[0] === undefined ? group : `${group} ${args[0]}`);
  }
  return flags.has('help') ? commandHelp(command) : undefined;
}

export function noSuchTopicError(command: string): EtcdctlExitError {
  return new EtcdctlExitError(3, `No help topic for '${command.split(' ').at(-1) ?? ''}'\n`);
}

export function globalHelp(): string {
  const listedNames = new Set<string>();
  const rows = Object.entries(commands).flatMap(([name, { usage }]): [string, string][] => {
    const [first = name] = name.split(' ');
    if (listedNames.has(first)) return [];
    listedNames.add(first);
    return [[first, commandGroups[first] ?? usage]];
  });
  rows.push(['help, h', 'Shows a list of commands or help for one command']);
  return (
    'NAME:\n   etcdctl - A simple command line client for etcd.\n\n' +
    'USAGE:\n   etcdctl [global options] command [command options] [arguments...]\n\n' +
    `VERSION:\n   ${version}\n\nCOMMANDS:\n${formatHelpColumns('   ', rows)}\n` +
    `GLOBAL OPTIONS:\n${formatHelpColumns('   ', globalFlags.map(flagRow))}`
  );
}

/** The output of `etcdctl COMMAND --help` for a command or a group. Returns undefined if `name` is neither. */
export function commandHelp(name: string): string | undefined {
  const group = commandGroups[name];
  if (group !== undefined) return groupHelp(name, group);
  const command = commands[name];
  if (command === undefined) return undefined;
  const { usage, argsUsage, description, flags = [] } = command;
  const options = flags.length === 0 ? '' : ' [command options]';
  return (
    `NAME:\n   etcdctl ${name} - ${usage}\n\nUSAGE:\n   etcdctl ${name}${options} ${argsUsage}\n` +
    (description === undefined ? '' : `\nDESCRIPTION:\n   ${description}\n`) +
    (flags.length === 0 ? '' : `\nOPTIONS:\n${formatHelpColumns('   ', flags.map(flagRow))}   \n`)
  );
}

function groupHelp(name: string, usage: string): string {
  const rows = Object.entries(commands)
    .filter(([command]) => command.startsWith(`${name} `))
    .map(([command, { usage: text }]: [string, Command]): [string, string] => [
      command.slice(name.length + 1),
      text,
    ]);
  return (
    `NAME:\n   etcdctl ${name} - ${usage}\n\n` +
    `USAGE:\n   etcdctl ${name} command [command options] [arguments...]\n\n` +
    `COMMANDS:\n${formatHelpColumns('   ', rows)}\nOPTIONS:\n   --help, -h  show help\n   \n`
  );
}

function flagRow({ names, value, usage }: Flag): [string, string] {
  const argument = value === undefined ? '' : ` ${value.text}`;
  const forms = names.map((name) => `${name.length === 1 ? '-' : '--'}${name}${argument}`);
  const defaultText = value?.defaultValue === undefined ? '' : ` (default: ${value.defaultValue})`;
  return [forms.join(', '), `${usage}${defaultText}`];
}
