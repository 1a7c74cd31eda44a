// Generates a program's help texts in the layout of the v3 etcdctl.
import { etcdctl } from './command-set.js';
import type { CommandSet } from './command-set.js';
import type { Command } from './command-table.js';
import type { Flag } from './flags.js';

/** The etcd version whose commands and flags are implemented here. */
export const version = '3.6.14';

export function globalHelp({ program, description, ...commandSet }: CommandSet = etcdctl): string {
  const rows = Object.entries(commandSet.commands).map(
    ([name, { usage }]) => [name, usage] as const,
  );
  return [
    section('NAME', `\t${program} - ${description}\n`),
    section('USAGE', `\t${program} [flags]\n`),
    section('VERSION', `\t${version}\n`),
    section('COMMANDS', formatColumns(rows, '\t')),
    section('OPTIONS', formatOptions([...commandSet.globalFlags, createHelpFlag(program)])),
  ].join('\n');
}

export function helpText(name: string, commandSet: CommandSet = etcdctl): string {
  const { program, groups, globalFlags } = commandSet;
  const commands = new Map<string, Command>(Object.entries(commandSet.commands));
  const group = groups[name];
  const {
    argsUsage,
    usage,
    description,
    flags = [],
  } = commands.get(name) ?? {
    argsUsage: '<subcommand>',
    usage: group ?? '',
    description: undefined,
  };
  const subcommands = [...commands].flatMap(([command, { usage: summary }]) => {
    return command.startsWith(`${name} `)
      ? [[command.slice(name.length + 1), summary] as const]
      : [];
  });
  return [
    section('NAME', `\t${name} - ${usage}\n`),
    section(
      'USAGE',
      `\t${program} ${[name, argsUsage, '[flags]'].filter((part) => part !== '').join(' ')}\n`,
    ),
    ...(description === undefined ? [] : [section('DESCRIPTION', `\t${description}\n`)]),
    ...(subcommands.length === 0 ? [] : [section('COMMANDS', formatColumns(subcommands, '\t'))]),
    section('OPTIONS', formatOptions([...flags, createHelpFlag(name.split(' ').at(-1) ?? name)])),
    section('GLOBAL OPTIONS', formatOptions(globalFlags)),
  ].join('\n');
}

function section(title: string, text: string): string {
  return `${title}:\n${text}`;
}

function createHelpFlag(name: string): Flag {
  const usage = `help for ${name}`;
  return { name: 'help', short: 'h', kind: 'bool', defaultValue: 'false', usage };
}

function formatOptions(flags: readonly Flag[]): string {
  const sorted = [...flags].sort((a, b) => (a.name < b.name ? -1 : 1));
  const rows = sorted.map(({ name, short, kind, defaultValue, usage }) => {
    const shortForm = short === undefined ? '    ' : `-${short}, `;
    const value =
      kind === 'bool'
        ? `[=${defaultValue}]`
        : `=${kind === 'text' ? `"${defaultValue}"` : defaultValue}`;
    return [`${shortForm}--${name}${value}`, usage] as const;
  });
  return formatColumns(rows, '  ');
}

function formatColumns(rows: readonly (readonly [string, string])[], indent: string): string {
  const width = Math.max(...rows.map(([left]) => left.length)) + 2;
  return rows.map(([left, right]) => `${indent}${left.padEnd(width)}${right}\n`).join('');
}
